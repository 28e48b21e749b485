// The key of the copies of an application's volumes. It is kept on the publisher's machine, and each machine that may
// run the application gets it encrypted.

import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { settingsFolder } from '../../../base/io/environment-variables.ts'
import { readJson, writeWhole } from '../../../base/io/file.ts'
import { sealBox } from '../../../overlay/io/sealed-box.ts'
import { publicKeyOf } from '../../../overlay/peer-id.ts'
import { volumePurpose } from '../../../services/hosting/application.ts'

/**
 * The key in encrypted form for each machine. `isNew` is false if there are copies that need the old key. Faults:
 * config/unreadable, state/broken.
 */
export async function sealVolumeKeys(
  name: string,
  suffix: string,
  machines: readonly string[],
  isNew: boolean,
): Promise<Readonly<Record<string, string>>> {
  const file = join(settingsFolder(), 'applications', `${name}.${suffix}.json`)
  const kept = (await readJson(file)) as { key?: string } | undefined
  if (kept === undefined && !isNew)
    throw new Fault('config/unreadable', `the key for the volumes of ${name} is not on this machine`, {
      hint:
        `Copy ${file} from the machine that deployed it first.` +
        ` If you bought the name without its data, run "inxt app remove ${name}" first.`,
    })
  const key = kept === undefined ? randomBytes(32) : Buffer.from(`${kept.key}`, 'base64url')
  if (key.length !== 32) throw new Fault('state/broken', `${file} contains no key`)
  if (kept === undefined) {
    const text = JSON.stringify({ version: 1, key: key.toString('base64url') })
    await writeWhole(file, `${text}\n`, { folder: 0o700, file: 0o600 })
  }
  return sealKey(key, machines, volumePurpose(name))
}

/** Returns the key in encrypted form for each machine. */
export function sealKey(
  key: Uint8Array,
  machines: readonly string[],
  purpose: string,
): Record<string, string> {
  const seal = (peer: string): string =>
    Buffer.from(sealBox(key, publicKeyOf(peer), purpose)).toString('base64url')
  return Object.fromEntries(machines.map(peer => [peer, seal(peer)]))
}
