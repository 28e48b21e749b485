// Runs the build of a project. Its output goes to standard error, because standard output may be JSON.

import { type StdioOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { delimiter, join, relative, resolve } from 'node:path'
import { Fault } from '../base/fault.ts'
import { keyVariable } from '../base/io/environment-variables.ts'
import { printableLines } from '../base/text/printable-text.ts'
import { BuildOutput } from '../client/project/build-output.ts'
import { realFolder } from '../client/project/build-record.ts'
import type { Deployment } from '../client/project/build-variables.ts'
import { environmentOf as buildEnvironmentOf } from '../client/project/folder-request.ts'
import { lockOutput } from '../client/project/output-lock.ts'
import { packageManagerOf } from '../client/project/package-manager.ts'
import {
  type BuildPlan,
  isKnownOutput,
  planBuild,
  prerequisitesOf,
  writesWholeOutput,
} from '../client/project/plan-build.ts'
import type { Project } from '../client/project/project.ts'
import { type ProjectFile, projectFileName } from '../client/project/project-file.ts'
import { pathWithin } from '../client/project/site-draft.ts'
import { unbuiltPackages } from '../client/project/workspace-packages.ts'
import { printBuildNote } from './build-note.ts'
import { PendingBuild } from './pending-build.ts'

/** Exit code of a POSIX shell for a program that it cannot find. */
const notFound = 127

/** File times come from a clock that lags by up to one tick of the kernel. */
const tickMs = 10

interface BuildOptions extends Pick<ProjectFile, 'folder' | 'keepOutput'> {
  readonly at?: Deployment | undefined
  /** Lets the caller undo a successful build. Without it, such a build is kept at once. */
  readonly pending?: PendingBuild | undefined
}

/** Fault build/failed. */
export async function runBuild(project: Project, command: string, options: BuildOptions = {}): Promise<void> {
  const plan = await planBuild(project, command, options.at)
  for (const note of plan.notes) printBuildNote(note)
  if (plan.installer !== undefined) {
    // With NODE_ENV=production, the generator would be left out as a development dependency.
    const env = { ...environmentOf(plan), NODE_ENV: undefined }
    await run(plan.installer.install, plan.installer.folder, { env }, () => [
      'Install the packages yourself, and run this command again.',
    ])
  }
  const output = outputOf(project, command, options)
  const unlock = output && (await lockOutput(output.folder, printBuildNote))
  using stack = new DisposableStack()
  // A publication still has to read the output.
  if (unlock && project.target.isWatched) stack.defer(unlock)
  await using own = new PendingBuild()
  const { pending = own } = options
  if (output) await pending.begin(output, !project.target.isWatched)
  const startedAt = Date.now() - tickMs
  await runPlan(project, command, plan, output && !project.target.isWatched ? pending : undefined)
  project.isFresh = true
  const actual = outputOf(project, command, options)
  if (actual?.folder !== output?.folder) {
    await actual?.adopt(startedAt)
    await pending.settle('release')
  } else if (output) await pending.during(output.finish())
  await own.settle('keep')
}

function outputOf(project: Project, command: string, options: BuildOptions): BuildOutput | undefined {
  const named = project.outputFolder(options.folder)
  if (named === undefined) return undefined
  const folder = realFolder(named)
  const base = realFolder(project.base)
  const { folder: usual } = project.framework
  return new BuildOutput(folder, {
    base,
    isOutput: isKnownOutput(project, folder),
    // The target of a link must stay, and a folder outside the project may have its own owner.
    isRemovable: usual !== undefined && pathWithin(base, folder) === usual,
    isKept: Boolean(project.target.isWatched || options.keepOutput),
    mayBeIncremental: options.keepOutput === undefined && !writesWholeOutput(project, command),
    env: project.target.env ?? (project.target.isPreview ? buildEnvironmentOf(project) : undefined),
    onNote: printBuildNote,
  })
}

async function runPlan(
  project: Project,
  command: string,
  plan: BuildPlan,
  pending?: PendingBuild,
): Promise<void> {
  await using stack = new AsyncDisposableStack()
  for (const [name, text] of Object.entries(plan.files)) {
    const path = resolve(project.base, name)
    // A killed build leaves the file behind, and a link in its place must not be followed.
    await rm(path, { force: true })
    await writeFile(path, text, { flag: 'wx' })
    pending?.temporaryFiles.add(path)
    stack.defer(() => rm(path, { force: true }))
  }
  const setting = { env: environmentOf(plan), pending }
  const build = () =>
    run(plan.command, project.root, setting, () => [
      ...prerequisitesOf(project),
      `For another command, set "build" in ${projectFileName}, which \`inxt init\` writes.`,
    ])
  try {
    await build()
  } catch (error) {
    // Workspace packages are built only after a failure, because many sites import their sources directly.
    const unbuilt = command === project.build ? await unbuiltPackages(project.base) : []
    if (unbuilt.length === 0) throw error
    printBuildNote('the site depends on unbuilt packages of its workspace: building them, and trying again')
    const script = `${packageManagerOf(project.base).name} run build`
    for (const folder of unbuilt)
      await run(script, folder, setting, () => [
        'Build the packages of the workspace yourself, and run this command again.',
      ])
    await build()
  }
}

/** Variable names are case-insensitive on Windows. */
const pathVariable = (): string =>
  Object.keys(process.env).find(name => name.toUpperCase() === 'PATH') ?? 'PATH'

function environmentOf({ variables, toolFolders }: BuildPlan): NodeJS.ProcessEnv {
  const path = pathVariable()
  return {
    ...variables,
    ...process.env,
    // A bundler could copy the key into the site.
    [keyVariable]: undefined,
    [path]: [...toolFolders, process.env[path]].join(delimiter),
  }
}

async function run(
  command: string,
  cwd: string,
  { env, pending }: { env: NodeJS.ProcessEnv; pending?: PendingBuild | undefined },
  hints: () => string[],
): Promise<void> {
  const prompt = `${relative('.', cwd)} $`.trim()
  process.stderr.write(`\n  ${printableLines(`${prompt} ${command}`)}\n`)
  const stdio: StdioOptions = ['ignore', process.stderr, process.stderr, pending ? 'pipe' : 'ignore']
  const start = () => spawn(command, { shell: true, cwd, env, stdio })
  const [code, signal] = await (pending?.runCommand(start) ?? once(start(), 'exit'))
  if (code === 0) return
  const missing = code === notFound ? missingProgram(command, env) : undefined
  if (missing === undefined) {
    throw new Fault('build/failed', `\`${command}\` ended with ${signal ?? `exit code ${code}`}`, {
      hint: ['Read its output above. One of these steps may help:', ...hints()].join('\n'),
    })
  }
  const isManager = ['pnpm', 'yarn', 'bun'].includes(missing)
  throw new Fault('build/failed', `${missing} is not installed`, {
    meaning: 'The project is built with it, so nothing was published.',
    hint: isManager ? `Install it: npm install --global ${missing}` : hints().join('\n'),
  })
}

/** Returns the first program of a command, if it is not in the search path. */
function missingProgram(command: string, env: NodeJS.ProcessEnv): string | undefined {
  const program = /^(?:cd "[^"]*" && )?(?!cd |export |set |if |for )([\w-]+)( |$)/.exec(command)?.[1]
  const folders = env[pathVariable()]!.split(delimiter)
  return program === undefined || folders.some(one => existsSync(join(one, program))) ? undefined : program
}
