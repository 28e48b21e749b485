// The parts of `inxt init` for a git repository: the production branch and the CI workflow.

import { Fault } from '../../../base/fault.ts'
import { readOptionalText, readTextFile, writeWhole } from '../../../base/io/file.ts'
import { defaultBranch, listBranches } from '../../../client/project/git-checkout.ts'
import { Project } from '../../../client/project/project.ts'
import {
  isBranchName,
  type ProjectFile,
  parseProject,
  projectFileName,
  withEntry,
} from '../../../client/project/project-file.ts'
import { siteLabel } from '../../../client/project/read-project.ts'
import { planWorkflow, type Workflow } from '../../../client/workflows/plan-workflow.ts'
import { noticeTerminal, printJson, printWarning } from '../../terminal.ts'

export interface GitOptions {
  productionBranch?: string
  workflow?: string
  force: boolean
  json: boolean
}

/** Returns undefined outside a repository, unless the option names a branch. Fault input/invalid. */
export async function productionBranchFor(
  { productionBranch }: GitOptions,
  present?: string,
): Promise<string | undefined> {
  if (productionBranch === undefined) return present ?? defaultBranch('.')
  if (!isBranchName(productionBranch))
    throw new Fault('input/invalid', `${JSON.stringify(productionBranch)} is not the name of a git branch`)
  const branches = await listBranches('.')
  if (branches.length > 0 && !branches.includes(productionBranch))
    printWarning(`This repository has no branch ${productionBranch} yet.`)
  return productionBranch
}

/** Adds the branch and the workflow to a project, and keeps the rest of its `inxt.json`. */
export async function extendProject(options: GitOptions): Promise<void> {
  const before = await readTextFile(projectFileName)
  const present = parseProject(before, projectFileName).productionBranch
  const branch = await productionBranchFor(options, present)
  const text = branch === undefined ? before : withEntry(before, 'productionBranch', branch)
  const file = parseProject(text, projectFileName)
  const workflow = await writeWorkflow(await Project.open(file.root ?? '.', { env: file.env }), file, options)
  if (text !== before) await writeWhole(projectFileName, text)
  noticeTerminal(options).line(`\n  The branch ${branch} goes live, and others become previews.\n`)
  if (present !== undefined && present !== branch && workflow === undefined)
    printWarning(`A CI workflow may still publish ${present}: change it too.`)
  printWorkflow(workflow, options)
  if (options.json) printJson(file)
}

/** Does nothing without --workflow. Fault input/invalid. */
export async function writeWorkflow(
  project: Project,
  file: ProjectFile,
  options: GitOptions,
): Promise<Workflow | undefined> {
  if (options.workflow === undefined) return undefined
  const workflow = await planWorkflow(options.workflow, project, file, await siteLabel(file.name))
  const { path, text } = workflow
  const present = await readOptionalText(path)
  if (present !== undefined && present !== text && !options.force)
    throw new Fault('input/invalid', `${path} exists already`, {
      hint: 'Edit the file, or replace it with --force.',
    })
  await writeWhole(path, text, { folder: 0o755 })
  return workflow
}

export function printWorkflow(workflow: Workflow | undefined, options: GitOptions): void {
  if (workflow === undefined) return
  const { line } = noticeTerminal(options)
  line(`  ${workflow.path} is written. Before its first run:`)
  for (const [i, step] of workflow.steps.entries()) line(`  ${i + 1}. ${step.replaceAll('\n', '\n     ')}`)
  line('\n  Everybody who can read a private repository gets the links of its previews.')
  line('  Other repositories get only the address, unless the variable INXT_PUBLIC_LINKS is true.\n')
  for (const note of workflow.notes) printWarning(note)
}
