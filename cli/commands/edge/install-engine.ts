// Installs what the stores of sites need: Valkey or Redis, and bubblewrap to confine it.

import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { findEngine } from '../../../services/cache/io/engine-process.ts'

/**
 * Unlike the packages of the servers, these start no service. The first is that of the Ansible role and the container
 * image, because Valkey cannot load the snapshots of Redis 7.4 or later.
 */
const engines = ['redis-tools', 'valkey-tools']

const succeeds = (program: string, ...words: string[]): Promise<boolean> =>
  promisify(execFile)(program, words, {
    timeout: 300_000,
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
  }).then(
    () => true,
    () => false,
  )

/** Returns false if they are missing and apt cannot install them. */
export async function installEngine(): Promise<boolean> {
  const hasEngine = await findEngine('auto').catch(() => undefined)
  if (hasEngine && (await succeeds('bwrap', '--version'))) return true
  await succeeds('apt-get', 'update')
  for (const names of hasEngine ? [[]] : engines.map(name => [name]))
    if (await succeeds('apt-get', 'install', '-y', '--no-install-recommends', 'bubblewrap', ...names))
      return true
  return false
}
