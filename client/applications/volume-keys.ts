// The key of the archives by which machines of release 42b76520 copy volumes. It is kept on the machine of the first
// publisher, and each machine that may run the application gets it encrypted. Later releases copy over the channel.

import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { Fault } from '../../base/fault.ts'
import { settingsFolder } from '../../base/io/environment-variables.ts'
import { readJson, writeWhole } from '../../base/io/file.ts'
import { sealBox } from '../../overlay/io/sealed-box.ts'
import { publicKeyOf } from '../../overlay/peer-id.ts'
import { volumePurpose } from '../../services/hosting/application.ts'

export interface VolumeMachines {
  readonly peers: readonly string[]
  /** The published version has these encrypted keys. It is undefined if no copy needs the former key. */
  readonly before: Readonly<Record<string, string>> | undefined
  /** The addresses of the machines that did not state their engine. */
  readonly silent: readonly string[]
}

/** Returns the key in encrypted form for each machine. Faults: net/unreachable, config/unreadable, state/broken. */
export async function sealVolumeKeys(
  name: string,
  suffix: string,
  { peers, before, silent }: VolumeMachines,
): Promise<Readonly<Record<string, string>>> {
  const file = join(settingsFolder(), 'applications', `${name}.${suffix}.json`)
  const kept = (await readJson(file)) as { key?: string } | undefined
  if (kept === undefined && before !== undefined) {
    if (silent.length > 0)
      throw new Fault('net/unreachable', `a machine of ${name} does not answer: ${silent.join(', ')}`, {
        meaning: 'It may have a copy of the volumes. The application is unchanged.',
        hint: 'Deploy again when it is back. If it runs a release before 0.3.0, upgrade it to 0.3.0 first.',
      })
    // A machine that was upgraded may still have an archive to open, so each one keeps its key.
    const unused = sealKey(randomBytes(32), peers, volumePurpose(name))
    return Object.fromEntries(peers.map(peer => [peer, before[peer] ?? unused[peer]!]))
  }
  const key = kept === undefined ? randomBytes(32) : Buffer.from(`${kept.key}`, 'base64url')
  if (key.length !== 32) throw new Fault('state/broken', `${file} contains no key`)
  if (kept === undefined) {
    const text = JSON.stringify({ version: 1, key: key.toString('base64url') })
    await writeWhole(file, `${text}\n`, { folder: 0o700, file: 0o600 })
  }
  return sealKey(key, peers, volumePurpose(name))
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
