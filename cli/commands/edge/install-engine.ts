// Installs what functions and the stores of sites need: bubblewrap, the permission to use it, and Valkey or Redis.
//
// The running edge reports whether they work (check-sandbox.ts).

import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { withoutFault } from '../../../base/fault.ts'
import { readOptionalText, readTextFile, writeWhole } from '../../../base/io/file.ts'
import { retry } from '../../../base/io/poll.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { restrictsNamespaces, tryNamespaces } from '../../../services/io/bubblewrap.ts'
import { findEngine } from '../../../services/key-value/io/engine-process.ts'
import { tryEngine } from '../../../services/key-value/io/try-engine.ts'
import { printWarning } from '../../terminal.ts'

/**
 * Unlike the packages of the servers, these start no service. The first is that of the Ansible role and the container
 * image, because Valkey cannot load the snapshots of Redis 7.4 or later.
 */
const engines = ['redis-tools', 'valkey-tools']
// Test inputs: deploy/apparmor
/** Candidate paths: from a checkout, then from the built program. */
const shippedProfiles = ['../../../deploy/apparmor/inxt-edge', '../../../../deploy/apparmor/inxt-edge']

const run = (program: string, ...args: string[]) =>
  promisify(execFile)(program, args, {
    // A slow server needs minutes for Podman, and an interrupted apt must be repaired by hand.
    timeout: 1_800_000,
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive', LC_ALL: 'C' },
  })

const succeeds = (attempt: Promise<unknown>): Promise<boolean> =>
  attempt.then(
    () => true,
    () => false,
  )

const lockWaitMinutes = 10

/** Waits for the updates of a new server. DPkg::Lock::Timeout would not cover the locks of lists and archives. */
function apt(...args: string[]): Promise<unknown> {
  let hasWarned = false
  const mayPass = (error: unknown): boolean => {
    const lock = /Could not get lock .*/.exec((error as { stderr?: string }).stderr ?? '')
    // In a script of a package, the holder of the lock waits for this command.
    if (lock === null || process.env['DPKG_MAINTSCRIPT_PACKAGE']) return false
    if (!hasWarned) printWarning(`waiting up to ${lockWaitMinutes} minutes for apt: ${lock[0]}`)
    hasWarned = true
    return true
  }
  const rules = { withinMs: lockWaitMinutes * 60_000, pauseMs: 200, pauseMsMax: 5000 }
  return retry(rules, () => run('apt-get', ...args), mayPass)
}

let updating: Promise<boolean> | undefined

/** Installs packages of Debian or Ubuntu. Returns the last line of apt's error, or undefined. */
export async function installPackages(names: readonly string[]): Promise<string | undefined> {
  await (updating ??= succeeds(apt('update')))
  return apt('install', '-y', '--no-install-recommends', ...names).then(
    () => undefined,
    ({ stderr = '' }: { stderr?: string }) => stderr.trim().split('\n').at(-1) || 'apt-get failed',
  )
}

/** Returns true if something was installed, which a running edge uses only after a restart. */
export async function installSandbox(settings: Settings): Promise<boolean> {
  if (settings['functions.run'] === 'off' && settings['redis.engine'] === 'off') return false
  let isChanged = false
  const install = async (name: string): Promise<void> => {
    if (await succeeds(run('dpkg', '--status', name))) return
    if ((await installPackages([name])) === undefined) isChanged = true
  }
  if (!(await succeeds(run('bwrap', '--version')))) await install('bubblewrap')
  for (const name of settings['redis.engine'] === 'auto' ? engines : [])
    if (await lacksEngine()) await install(name)
  return (restrictsNamespaces() && (await loadProfile())) || isChanged
}

/** Whether installing an engine would help: none is installed, or it fails although sandboxes work. */
async function lacksEngine(): Promise<boolean> {
  if ((await findEngine('auto').catch(() => undefined)) === undefined) return true
  const path = await tryEngine('auto').catch(withoutFault)
  return path === undefined && succeeds(tryNamespaces('tool/missing'))
}

/** Returns true if the kernel has a profile now that it lacked. AppArmor loads the file again at each boot. */
export async function loadProfile(
  file = '/etc/apparmor.d/inxt-edge',
  loadedFile = '/sys/kernel/security/apparmor/profiles',
): Promise<boolean> {
  const shipped = shippedProfiles.map(path => fileURLToPath(new URL(path, import.meta.url))).find(existsSync)!
  const text = await readTextFile(shipped)
  try {
    const isLoaded = /^inxt-edge /m.test(await readFile(loadedFile, 'utf8').catch(() => ''))
    if (isLoaded && text === (await readOptionalText(file))) return false
    await writeWhole(file, text, { file: 0o644 })
    await run('apparmor_parser', '--replace', file)
    return true
  } catch (error) {
    printWarning(`the AppArmor profile ${file} is not loaded: ${(error as Error).message.trim()}`)
    return false
  }
}
