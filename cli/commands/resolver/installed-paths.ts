// The files of the resolver's service, which root reads and writes only through local-resolver/io/files-as-owner.ts.

import { existsSync, rmSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { settingsFolder } from '../../../base/io/environment-variables.ts'
import { desktopConfigurationFile } from './desktop-dns.ts'

/** As in deploy/systemd/inxt-resolver.service. */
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
 * otherwise the user's, which an installation takes over.
 */
export async function resolverConfigurationFile(): Promise<string> {
  const { unit, configuration } = servicePaths
  if (process.platform === 'linux' && process.getuid?.() === 0) {
    restoreStateLink()
    if ([unit, configuration].some(existsSync)) return configuration
  }
  return (await desktopConfigurationFile()) ?? ownConfigurationFile()
}

/** Restores the link to the state folder of a dynamic user. Without it, the settings would seem missing. */
export function restoreStateLink(): void {
  const { state } = servicePaths
  if (existsSync(state) || !existsSync(privateState)) return
  rmSync(state, { force: true })
  symlinkSync(stateTarget, state)
}
