// The project in the working folder: its file `inxt.json`, and its build command.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { realpathSync } from 'node:fs'
import { delimiter } from 'node:path'
import { Fault } from '../base/fault.ts'
import { keyVariable } from '../base/io/environment-variables.ts'
import { readOptionalText } from '../base/io/file.ts'
import type { Deployment } from '../client/project/build-variables.ts'
import type { BuildStep, BuildTarget, Project } from '../client/project/project.ts'
import { type ProjectFile, parseProject, projectFileName } from '../client/project/project-file.ts'
import { requireNotReserved } from '../client/publish/reserved-labels.ts'
import { normalizeLabel } from '../registry-contract/names/normalize-label.ts'

/** Returns an empty project if there is no file. Faults: config/invalid, config/unreadable. */
export async function readProject(): Promise<ProjectFile> {
  const text = await readOptionalText(projectFileName)
  return text === undefined ? {} : parseProject(text, projectFileName)
}

/** The label of a site that was typed, or that of the project. Faults: name/*, input/invalid. */
export async function siteLabel(typed: string | undefined): Promise<string> {
  const name = typed ?? (await readProject()).name
  if (name === undefined) {
    throw new Fault('input/invalid', 'the name of the site is missing', {
      hint: `Specify it, or write it into ${projectFileName} with \`inxt init\`.`,
    })
  }
  const { label } = await normalizeLabel(name)
  requireNotReserved(label)
  return label
}

export interface OpenedProject {
  readonly file: ProjectFile
  /** Undefined for a folder of prebuilt pages. */
  readonly project: Project | undefined
  /** Undefined if only known after the build. */
  readonly folder: string | undefined
  /** Undefined if there is nothing to build. Fault build/failed. */
  readonly build: ((deployment?: Deployment) => Promise<void>) | undefined
}

/** Uses an explicitly given folder as is, without a build. Faults: input/invalid with `hint`, config/*. */
export async function openProject(
  typed: string | undefined,
  hint: string,
  wanted: BuildTarget = {},
): Promise<OpenedProject> {
  const [file, { Project }] = await Promise.all([readProject(), import('../client/project/project.ts')])
  const target = { ...wanted, liveEnv: file.env, toolsOf: realpathSync('.') }
  if (typed !== undefined)
    return {
      file,
      project: withEnvironment(await Project.around(typed, target), wanted),
      folder: typed,
      build: undefined,
    }
  const project = withEnvironment(await Project.open('.', target), wanted)
  if (file.folder === undefined && file.name === undefined && project.kind === undefined)
    throw new Fault('input/invalid', 'the folder of the site is missing', {
      hint: `${hint}. Or describe the project once: inxt init`,
    })
  const found = file.folder === undefined ? project.build : undefined
  const command = file.build === undefined ? found : await project.commandFor(file.build)
  const build =
    command === undefined ? undefined : (at?: Deployment) => runBuild(project.buildStep(command, at))
  return { file, project, folder: file.folder, build }
}

/** Fault input/invalid if `--env` would have no effect. */
function withEnvironment<Found extends Project | undefined>(project: Found, { env }: BuildTarget): Found {
  if (env === undefined || project?.hasHost) return project
  throw new Fault('input/invalid', '--env is only for projects of Cloudflare, Netlify and Vercel')
}

/** The output goes to standard error, because standard output may be JSON. */
async function runBuild({ command, variables, toolFolders }: BuildStep): Promise<void> {
  process.stderr.write(`\n  $ ${command}\n`)
  // Variable names are case-insensitive on Windows.
  const path = Object.keys(process.env).find(name => name.toUpperCase() === 'PATH') ?? 'PATH'
  const env = {
    ...variables,
    ...process.env,
    // A bundler could copy the key into the site.
    [keyVariable]: undefined,
    [path]: [...toolFolders, process.env[path]].join(delimiter),
  }
  const child = spawn(command, { shell: true, env, stdio: ['ignore', process.stderr, process.stderr] })
  const [code, signal] = await once(child, 'exit')
  if (code !== 0)
    throw new Fault('build/failed', `\`${command}\` ended with ${signal ?? `exit code ${code}`}`)
}
