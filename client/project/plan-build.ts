// What must run to build a project: the installation of its packages, and its command with the address of the site.

import { existsSync } from 'node:fs'
import { basename, join, relative, resolve } from 'node:path'
import { Fault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import { printableLines } from '../../base/text/printable-text.ts'
import { realFolder } from './build-record.ts'
import type { Deployment } from './build-variables.ts'
import { builtFolders } from './find-output.ts'
import { findCall, runsOnly, withOptions } from './generators/scripts.ts'
import { lacksPackages, type PackageManager, packageManagerOf } from './package-manager.ts'
import type { BuildStep, Project } from './project.ts'
import { projectFileName } from './project-file.ts'
import { emptySubmodules, foldersUpToRepository } from './repository.ts'
import { pathWithin } from './site-draft.ts'

export interface BuildPlan extends BuildStep {
  /** Undefined unless the packages must be installed first. */
  readonly installer: PackageManager | undefined
  /** Files that exist only during the build, by their paths from the project's `base`. */
  readonly files: Readonly<Record<string, string>>
  readonly notes: readonly string[]
}

const submoduleHint = 'git submodule update --init --recursive'

/** Fault build/failed if a theme is missing. */
export async function planBuild(project: Project, command: string, at?: Deployment): Promise<BuildPlan> {
  requireThemes(project, command)
  const step = project.buildStep(command, at)
  const plan: BuildPlan = {
    ...step,
    toolFolders: [...step.toolFolders, ...pythonFolders(project)],
    installer: needsInstallation(project, command) ? packageManagerOf(project.base) : undefined,
    files: {},
    notes: [],
  }
  return at === undefined ? plan : await withAddress(plan, project, at.url)
}

async function withAddress(plan: BuildPlan, project: Project, origin: string): Promise<BuildPlan> {
  const generator = project.addressedGenerator
  if (generator === undefined) return plan
  const { name, address = '/' } = generator
  const { options, variables, files = {} } = await generator.override(origin, project.hasHost)
  if (options === undefined && variables === undefined) return plan
  const { scripts } = project.framework
  const command = options ? withOptions(plan.command, options, { generator, scripts }) : plan.command
  const differs = URL.parse(address, origin)?.href !== `${origin}/`
  if (command === undefined) {
    const note = `the build command cannot pass the site's address to ${name}, which builds for ${address}`
    return { ...plan, notes: differs ? [note] : [] }
  }
  const choice = generator.takesHost ? `; "url" in ${projectFileName} can name your own domain` : ''
  const note = `${name} builds for ${origin}/ instead of ${address}${choice}`
  const notes = differs && project.target.url === 'auto' ? [note] : []
  return { ...plan, command, variables: { ...plan.variables, ...variables }, files, notes }
}

/** Whether `folder`, a real path, is where the framework writes, or has a site under a name that only outputs have. */
export function isKnownOutput({ base, framework }: Project, folder: string): boolean {
  const sources = realFolder(resolve(base, framework.generator?.sources ?? ''))
  if (pathWithin(folder, sources) !== undefined) return false
  if (framework.folder !== undefined && folder === realFolder(resolve(base, framework.folder))) return true
  return [...builtFolders, '_site'].includes(basename(folder)) && existsSync(join(folder, 'index.html'))
}

/** Generators that leave what an earlier step has written into the output. The others delete it. */
const keepOtherFiles = ['hugo', 'eleventy', 'sphinx', 'pelican']

/** Whether the command ends with a generator that writes the whole site. A later step may be incremental. */
export function writesWholeOutput({ framework }: Project, command: string): boolean {
  const { generator, scripts, isSite, build } = framework
  const lastStep = (text: unknown): string =>
    `${text}`
      .replace(/[\s;]+$/, '')
      .split(/&&|[;\n]/)
      .at(-1)!
      .trim()
  if (generator === undefined) return isSite && lastStep(command) === build
  if (keepOtherFiles.includes(generator.id)) return runsOnly(command, generator, scripts)
  const lastSteps = Object.fromEntries(Object.entries(scripts).map(([name, text]) => [name, lastStep(text)]))
  return findCall(lastStep(command), generator, lastSteps) !== undefined
}

/** Hugo reports success with an empty theme, and writes no pages. */
function requireThemes({ base, framework }: Project, command: string): void {
  const { generator, scripts } = framework
  // Any other command may fetch the theme itself.
  if (generator === undefined || findCall(command, generator, scripts) === undefined) return
  if (JSON.stringify([command, scripts]).includes('submodule')) return
  const missing = emptySubmodules(base).find(path =>
    generator.themes?.some(theme => path === join(base, theme)),
  )
  if (missing === undefined) return
  throw new Fault('build/failed', printableLines(`the theme in ${relative('.', missing)} is missing`), {
    meaning: 'It is a git submodule that is not checked out.',
    hint: `Run: ${submoduleHint}`,
  })
}

function needsInstallation({ base, framework, build }: Project, command: string): boolean {
  if (framework.id === undefined || /\b(npm|pnpm|yarn|bun) (ci|i|install)\b/.test(command)) return false
  const { generator, scripts } = framework
  // The author's own command may build elsewhere, such as in a container.
  const runsFramework =
    command === build || (generator && findCall(command, generator, scripts)) !== undefined
  const usesPackages =
    (runsFramework && generator?.needsNodePackages !== false) || /\b(npm|npx|pnpm|yarn|bun)\b/.test(command)
  return usesPackages && lacksPackages(base, framework.packages)
}

/** Returns the programs of the project's virtual environment, unless another one is active. */
function pythonFolders({ base, framework: { id } }: Project): string[] {
  if (!['mkdocs', 'sphinx', 'pelican'].includes(id ?? '') || process.env['VIRTUAL_ENV']) return []
  const programs = process.platform === 'win32' ? 'Scripts' : 'bin'
  return foldersUpToRepository(base)
    .flatMap(folder => ['.venv', 'venv'].map(name => join(folder, name, programs)))
    .filter(existsSync)
}

/** Returns what a fresh checkout may still lack, for the error of a failed build. */
export function prerequisitesOf({ base, framework }: Project): string[] {
  const { generator, packages } = framework
  const submodules = emptySubmodules(base).map(path => printableLines(relative('.', path)))
  return [
    generator?.installHint ?? [],
    lacksPackages(base, packages) ? `Install the project's packages: ${packageManagerOf(base).install}` : [],
    submodules.length > 0 ? `Check out ${listed(submodules)}: ${submoduleHint}` : [],
  ].flat()
}
