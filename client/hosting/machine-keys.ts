// The keys of an application, encrypted for each machine that may run it.

import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { withoutFault } from '../../base/fault.ts'
import { settingsFolder } from '../../base/io/environment-variables.ts'
import { readJson, writeWhole } from '../../base/io/file.ts'
import { sealBox } from '../../overlay/io/sealed-box.ts'
import { publicKeyOf } from '../../overlay/peer-id.ts'
import { volumePurpose } from '../../services/hosting/application.ts'

/**
 * A machine may still have an archive of release 0.2.0 to open, so it keeps its key. The others get an unused one,
 * because each listed machine passes a key on to standby machines.
 */
export function keepVolumeKeys(
  name: string,
  machines: readonly string[],
  before: Readonly<Record<string, string>>,
): Record<string, string> {
  const unused = sealKey(randomBytes(32), machines, volumePurpose(name))
  return Object.fromEntries(machines.map(peer => [peer, before[peer] ?? unused[peer]!]))
}

/**
 * Writes the file without which the command of release 0.3.0 refuses to update an application with volumes. No data
 * depends on a new key, so a read-only home folder is no error.
 */
export async function saveVolumeKey(host: string, folder = settingsFolder()): Promise<void> {
  const file = join(folder, 'applications', `${host}.json`)
  const text = JSON.stringify({ version: 1, key: randomBytes(32).toString('base64url') })
  await readJson(file)
    .then(saved => saved ?? writeWhole(file, `${text}\n`, { folder: 0o700, file: 0o600 }))
    .catch(withoutFault)
}

export function sealKey(
  key: Uint8Array,
  machines: readonly string[],
  purpose: string,
): Record<string, string> {
  const seal = (peer: string): string =>
    Buffer.from(sealBox(key, publicKeyOf(peer), purpose)).toString('base64url')
  return Object.fromEntries(machines.map(peer => [peer, seal(peer)]))
}
