// The files of the resolver's service, which root reads and writes only through base/io/guarded-files.ts.
//
// On Linux, systemd chooses the service's user at each start (DynamicUser), so only the owner of its folders names it.

import { existsSync, mkdirSync, rmSync, statSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { settingsFolder } from '../../../base/io/environment-variables.ts'
import { giveToOwner, touchGuarded } from '../../../base/io/guarded-files.ts'
import { desktopConfigurationFile } from './desktop-dns.ts'

/** As in deploy/systemd/inxt-resolver.service. The first two folders are links into a folder `private` beside them. */
export const servicePaths = {
  state: '/var/lib/inxt-resolver',
  cache: '/var/cache/inxt-resolver',
  profile: '/etc/inxt-resolver/network.json',
  configuration: '/var/lib/inxt-resolver/inxt/resolver.yaml',
  unit: '/etc/systemd/system/inxt-resolver.service',
} as const

const stateTarget = 'private/inxt-resolver'
const privateState = join(dirname(servicePaths.state), stateTarget)

export const ownConfigurationFile = (): string => join(settingsFolder(), 'resolver.yaml')

/**
 * Returns the file that a command should edit: the service's for root on a machine that has or had the service, and
 * otherwise the user's, which an installation takes over. Call `giveToResolver` after writing.
 */
export async function resolverConfigurationFile(): Promise<string> {
  const { unit, configuration } = servicePaths
  if (process.platform === 'linux' && process.getuid?.() === 0) {
    restoreStateLink()
    if ([unit, configuration].some(existsSync)) return configuration
  }
  return (await desktopConfigurationFile()) ?? ownConfigurationFile()
}

/** Creates the private state folder and its link as systemd does. With two real folders, the service cannot start. */
export function makeStateFolder(): void {
  const { state } = servicePaths
  if (existsSync(state)) return
  mkdirSync(privateState, { recursive: true, mode: 0o700 })
  rmSync(state, { force: true })
  symlinkSync(stateTarget, state)
}

/** Restores the link to the state folder. Without it, the settings would seem missing, and be overwritten. */
export function restoreStateLink(): void {
  if (existsSync(privateState)) makeStateFolder()
}

/**
 * Lets the service read and write all files of the folder that contains `path`, and makes it read its configuration
 * again. Does nothing for a path outside the service's folders. Returns whether the rights were wrong.
 */
export async function giveToResolver(path: string): Promise<boolean> {
  const folder = [servicePaths.state, servicePaths.cache].find(one => `${path}/`.startsWith(`${one}/`))
  if (folder === undefined || !existsSync(folder)) return false
  const isChanged = await giveToOwner(folder)
  if (isChanged) await touchGuarded(servicePaths.configuration)
  // systemd gives a folder of root to the service at its next start.
  return isChanged || statSync(folder).uid === 0
}
