// The project in the working folder: its file `inxt.json`, and its build command.

import { existsSync, realpathSync } from 'node:fs'
import { homedir } from 'node:os'
import { join, relative, sep } from 'node:path'
import { Fault } from '../base/fault.ts'
import { realFolder } from '../client/project/build-record.ts'
import type { Deployment } from '../client/project/build-variables.ts'
import { vercelFiles } from '../client/project/host-files.ts'
import type { BuildTarget, Project } from '../client/project/project.ts'
import { type ProjectFile, projectFileName } from '../client/project/project-file.ts'
import { readProject } from '../client/project/read-project.ts'
import { printBuildNote } from './build-note.ts'
import type { PendingBuild } from './pending-build.ts'

export interface OpenedProject {
  readonly file: ProjectFile
  /** Undefined for a folder of prebuilt pages. */
  readonly project: Project | undefined
  /** Undefined if only known after the build. */
  readonly folder: string | undefined
  /** Whether neither an argument nor `inxt.json` describes the project. */
  readonly isGuessed?: boolean
  /** Undefined if there is nothing to build. Fault build/failed. */
  readonly build: ((deployment?: Deployment, pending?: PendingBuild) => Promise<void>) | undefined
}

/** Uses an explicitly given folder as is, without a build. Faults: input/invalid with `hint`, config/*. */
export async function openProject(
  typed: string | undefined,
  hint: string,
  wanted: BuildTarget = {},
): Promise<OpenedProject> {
  const [file, { Project }] = await Promise.all([readProject(), import('../client/project/project.ts')])
  const target = { ...wanted, liveEnv: file.env, url: file.url, toolsOf: realpathSync('.') }
  if (typed !== undefined)
    return {
      file,
      project: withEnvironment(await Project.around(typed, target), wanted),
      folder: typed,
      build: undefined,
    }
  const isGuessed = !existsSync(projectFileName)
  const project = withEnvironment(
    isGuessed ? await guessProject(target) : await Project.open(file.root ?? '.', target),
    wanted,
  )
  if (
    file.folder === undefined &&
    file.name === undefined &&
    project.kind === undefined &&
    !isPlainSite(project)
  )
    throw new Fault('input/invalid', 'the folder of the site is missing', {
      hint: `${hint}. Or describe the project once: inxt init`,
    })
  const found = file.folder === undefined ? project.build : undefined
  const command = file.build === undefined ? found : await project.commandFor(file.build)
  if (command === undefined) return { file, project, folder: file.folder, isGuessed, build: undefined }
  const { runBuild } = await import('./run-build.ts')
  return {
    file,
    project,
    folder: file.folder,
    isGuessed,
    build: (at, pending) => runBuild(project, command, { ...file, at, pending }),
  }
}

/** A page that was saved in the home folder does not make that folder a site. */
function isPlainSite({ root }: Project): boolean {
  return existsSync(join(root, 'index.html')) && root !== realFolder(homedir())
}

/** Finds the site of the repository, and says what it has found. Faults: input/invalid, config/*. */
export async function guessProject(target: BuildTarget): Promise<Project> {
  const { findProject } = await import('../client/project/find-project.ts')
  const project = await findProject('.', { ...target, url: 'auto' })
  const evidence = project.evidence.map(fromHere).join(' and ')
  if (project.kind !== undefined) printBuildNote(`${project.kind}, recognised by ${evidence || 'its files'}`)
  else if (isPlainSite(project)) printBuildNote('plain HTML, recognised by index.html')
  const unread = fromHere(project.root) === '.' ? [] : ['netlify.toml', ...vercelFiles].filter(existsSync)
  for (const file of unread) printBuildNote(`${file} is outside that project: its rules have no effect`)
  return project
}

/** Returns a path as `inxt.json` has it. */
export function fromHere(path: string): string {
  return relative(realpathSync('.'), path).replaceAll(sep, '/') || '.'
}

/** Returns the keys of a new `inxt.json` that say where the project is, and for which address it is built. */
export function placeOf(project: Project): Pick<ProjectFile, 'root' | 'url'> {
  const root = fromHere(project.root)
  return { ...(root !== '.' && { root }), ...(project.addressedGenerator !== undefined && { url: 'auto' }) }
}

/** Says so if a project has a build that does not run, because its folder was named. */
export async function noteSkippedBuild(
  { file, project, folder, build }: OpenedProject,
  isTyped: boolean,
): Promise<void> {
  if (build !== undefined || folder === undefined) return
  const skipped = `no build runs, and ${folder} is published as it is`
  if (!isTyped) {
    if (project?.build !== undefined)
      printBuildNote(
        `${skipped}. To build it, add "build": ${JSON.stringify(project.build)} to ${projectFileName}`,
      )
    return
  }
  const { generatorAround } = await import('../client/project/generators/find-generator.ts')
  const isOutput = file.folder !== undefined && relative(file.folder, folder) === ''
  if ((isOutput && file.build) || project?.build || (await generatorAround(realpathSync(folder))))
    printBuildNote(`${skipped}. Without a folder, \`inxt publish\` builds the project first`)
}

/** Fault input/invalid if `--env` would have no effect. */
function withEnvironment<Found extends Project | undefined>(project: Found, { env }: BuildTarget): Found {
  if (env === undefined || project?.hasHost) return project
  throw new Fault('input/invalid', 'only projects of Cloudflare, Netlify and Vercel have environments', {
    hint: 'Leave out --env, and unset CLOUDFLARE_ENV.',
  })
}
