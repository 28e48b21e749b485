// The package manager of a project or of its workspace, and the command that installs its packages.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { firstExisting } from './config-files.ts'
import { textOf } from './generators/settings.ts'
import { foldersUpFrom, foldersUpToRepository } from './repository.ts'

const lockFiles: Readonly<Record<string, string>> = {
  'yarn.lock': 'yarn',
  'pnpm-lock.yaml': 'pnpm',
  'package-lock.json': 'npm',
  'bun.lock': 'bun',
  'bun.lockb': 'bun',
}

export interface PackageManager {
  readonly name: string
  /** Installs the locked versions, and changes no lock file. */
  readonly install: string
  /** Where `install` runs. */
  readonly folder: string
}

const packageText = (folder: string): string => textOf(join(folder, 'package.json'))

function isWorkspace(folder: string): boolean {
  return existsSync(join(folder, 'pnpm-workspace.yaml')) || packageText(folder).includes('"workspaces"')
}

export function packageManagerOf(project: string): PackageManager {
  const [own = project, ...above] = foldersUpToRepository(project).filter(one => packageText(one) !== '')
  const hasOwnLock = firstExisting(own, Object.keys(lockFiles)) !== undefined
  const folder = hasOwnLock ? own : (above.find(isWorkspace) ?? own)
  const locked = Object.entries(lockFiles).flatMap(([file, name]) =>
    existsSync(join(folder, file)) ? name : [],
  )
  const declared = /"packageManager"\s*:\s*"(npm|pnpm|yarn|bun)@/.exec(packageText(folder))?.[1]
  const name = declared ?? locked[0] ?? 'npm'
  if (!locked.includes(name)) return { name, folder, install: `${name} install` }
  if (name === 'npm') return { name, folder, install: 'npm ci' }
  const isModernYarn = name === 'yarn' && existsSync(join(folder, '.yarnrc.yml'))
  return { name, folder, install: `${name} install ${isModernYarn ? '--immutable' : '--frozen-lockfile'}` }
}

/** Whether the packages of a project were never installed. An incomplete installation is left to its owner. */
export function lacksPackages(project: string, packages: ReadonlySet<string>): boolean {
  const { folder } = packageManagerOf(project)
  if ([project, folder].some(one => firstExisting(one, ['node_modules', '.pnp.cjs']))) return false
  const isInstalled = (name: string): boolean =>
    foldersUpFrom(project).some(one => existsSync(join(one, 'node_modules', name)))
  return ![...packages].every(isInstalled)
}
