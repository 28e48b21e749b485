// `inxt init`: writes `inxt.json` for the project in the working folder.

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { projectOfOutput } from '../../../client/project/find-project.ts'
import { guessName, labelFor } from '../../../client/project/guess-name.ts'
import { Project } from '../../../client/project/project.ts'
import { type ProjectFile, projectFileName } from '../../../client/project/project-file.ts'
import { siteLabel } from '../../../client/project/read-project.ts'
import { fromHere, guessProject, placeOf } from '../../project.ts'
import { createTerminal, noticeTerminal, printJson, printNote } from '../../terminal.ts'
import {
  extendProject,
  type GitOptions,
  printWorkflow,
  productionBranchFor,
  writeWorkflow,
} from './init-git.ts'

interface InitOptions extends GitOptions {
  folder?: string
  build?: string
  env?: string
  network?: string
}

export async function init(typed: string | undefined, options: InitOptions): Promise<void> {
  const describesSite =
    (typed ?? options.folder ?? options.build ?? options.env ?? options.network) !== undefined
  const isForGit = (options.workflow ?? options.productionBranch) !== undefined
  if (existsSync(projectFileName) && isForGit && !describesSite) return extendProject(options)
  if (existsSync(projectFileName) && !options.force) {
    throw new Fault('input/invalid', `${projectFileName} exists already`, {
      hint: isForGit
        ? 'To keep the file, give only --workflow or --production-branch.'
        : 'Edit the file, or replace it with --force.',
    })
  }
  const found = await projectFor(options)
  // A missing set-up step will change the build command and its folder, so neither is saved.
  const step = options.folder === undefined ? found.missingStep : undefined
  const fixed = step === undefined ? found.fixedFolder() : undefined
  const folder = options.folder ?? (fixed && fromHere(resolve(found.root, fixed)))
  if (folder === undefined && found.kind === undefined && found.build === undefined) {
    throw new Fault('input/invalid', 'this folder contains neither a site nor a known generator', {
      hint: 'Specify the folder of the site, and its build if it has one: inxt init --folder PATH --build COMMAND',
    })
  }
  const build = options.build ?? (step === undefined ? found.build : undefined)
  const place = placeOf(found)
  const guessed = place.root === undefined ? labelFor(found.name) : guessName(found, resolve())
  const name = typed === undefined ? guessed : await siteLabel(typed)
  const productionBranch = await productionBranchFor(options)
  const project: ProjectFile = {
    name,
    ...place,
    ...(folder !== undefined && { folder }),
    ...(build !== undefined && { build }),
    ...(options.env !== undefined && { env: options.env }),
    ...(folder === '.' && { ignore: [projectFileName] }),
    ...(options.network !== undefined && { network: options.network }),
    ...(productionBranch !== undefined && { productionBranch }),
  }
  const workflow = await writeWorkflow(found, project, options)
  await writeWhole(projectFileName, `${JSON.stringify(project, null, 2)}\n`)
  if (step !== undefined) printNote(noticeTerminal(options), step)
  if (options.json) printJson(project)
  else printProject(found, project)
  printWorkflow(workflow, options)
}

function printProject(found: Project, { productionBranch, ...project }: ProjectFile): void {
  const terminal = createTerminal()
  terminal.line(`\n  ${found.kind ?? 'Static site'}: ${projectFileName} is written`)
  for (const [key, value] of Object.entries(project)) terminal.line(`  ${key.padEnd(8)} ${value}`)
  if (project.build === undefined && project.folder !== undefined)
    terminal.line('  build    none: the folder is published as it is')
  if (productionBranch !== undefined)
    terminal.line(`  branch   ${productionBranch} goes live, and others become previews`)
  terminal.line('\n  inxt dev        shows the site on this machine')
  terminal.line('  inxt publish    publishes it\n')
}

/** A typed command runs in the working folder, so no other project is looked for. */
function projectFor({ folder, build, env }: InitOptions): Promise<Project> {
  const target = { env, url: 'auto' }
  if (build !== undefined) return Project.open('.', target)
  return folder === undefined ? guessProject(target) : projectOfOutput('.', folder, target)
}
