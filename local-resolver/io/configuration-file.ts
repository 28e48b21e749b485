// The configuration file of the local resolver, in YAML. People edit it, and so does the page, which keeps their
// comments.

import { hash } from 'node:crypto'
import { existsSync, type Stats } from 'node:fs'
import { realpath, stat } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { Fault } from '../../base/fault.ts'
import { isUrl } from '../../base/io/download-lists.ts'
import { type Modes, readOptionalText, writeWhole } from '../../base/io/file.ts'
import { checkSettings, type GivenSettings } from '../resolver-settings.ts'
import type { OnDoubt } from '../yaml-settings.ts'

/** Returns undefined if there is no file. Faults: config/unreadable, config/invalid. */
export async function readConfiguration(file: string, onDoubt?: OnDoubt): Promise<GivenSettings | undefined> {
  // A service may not even enter the home folder in which the file would be.
  const text = existsSync(file) ? await readOptionalText(file) : undefined
  return text === undefined ? undefined : parseConfiguration(text, file, onDoubt)
}

/** Fault config/invalid. */
export async function parseConfiguration(
  text: string,
  file: string,
  onDoubt?: OnDoubt,
): Promise<GivenSettings> {
  // A resolver without a file need not load the parser.
  const { parseYaml } = await import('../yaml-settings.ts')
  return checkSettings(parseYaml(text, file, onDoubt), file)
}

/** The usual hint for a denied file advises sudo, which does not help a resolver that runs as another user. */
export function withAccessHint(fault: Fault, configurationFile: string): Fault {
  const { code, message, cause } = fault
  if (code !== 'config/unreadable' || (cause as NodeJS.ErrnoException | undefined)?.code !== 'EACCES')
    return fault
  const hint =
    `Keep the file in ${dirname(configurationFile)}, readable for the resolver's user. ` +
    'The service cannot read home folders. `sudo inxt resolver install --service` gives it the files in its own.'
  return new Fault(code, message, { hint, cause })
}

export function digestOf(settings: GivenSettings): string {
  return hash('sha256', JSON.stringify(settings))
}

/** Relative paths begin at the folder of the file. */
export function withFullPaths(settings: GivenSettings, file: string): GivenSettings {
  const full = (path: string): string => (isUrl(path) ? path : resolve(dirname(file), path))
  const { hosts = [], block = [], unblock = [], records = [], clients = [], tlsCert, tlsKey } = settings
  return {
    ...settings,
    hosts: hosts.map(full),
    block: block.map(full),
    unblock: unblock.map(full),
    records: records.map(full),
    leases: (settings.leases ?? []).map(full),
    clients: clients.map(client => ({
      ...client,
      block: client.block.map(full),
      unblock: client.unblock?.map(full),
    })),
    disabledLists: (settings.disabledLists ?? []).map(full),
    ...(settings.serviceList && { serviceList: full(settings.serviceList) }),
    ...(tlsCert && { tlsCert: full(tlsCert) }),
    ...(tlsKey && { tlsKey: full(tlsKey) }),
  }
}

/** Returns the new text. Faults: as `readConfiguration`, and state/unwritten. */
export async function writeConfiguration(file: string, changes: GivenSettings): Promise<string> {
  const { changedYaml } = await import('../yaml-settings.ts')
  const text = changedYaml((await readOptionalText(file)) ?? '', changes, file)
  await saveConfiguration(file, text, Boolean(changes.passwordHash))
  return text
}

/** Fault state/unwritten. */
export async function saveConfiguration(file: string, text: string, hasNewSecret = false): Promise<void> {
  const target = await realpath(file).catch(() => file)
  const access = accessOf(await stat(target).catch(() => undefined))
  await writeWhole(target, text, { ...access, file: hasNewSecret ? access.file & 0o660 : access.file })
}

/** Returns the mode of the file, and for root its owner, so that the resolver can still read what replaces it. */
export function accessOf(stats: Stats | undefined): Modes & { readonly file: number } {
  if (stats === undefined) return { file: 0o600 }
  return { file: stats.mode & 0o777, isExact: true, ...(process.getuid?.() === 0 && { owner: stats }) }
}
