// The keys of an application, encrypted for each machine that may run it.

import { randomBytes } from 'node:crypto'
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

export function sealKey(
  key: Uint8Array,
  machines: readonly string[],
  purpose: string,
): Record<string, string> {
  const seal = (peer: string): string =>
    Buffer.from(sealBox(key, publicKeyOf(peer), purpose)).toString('base64url')
  return Object.fromEntries(machines.map(peer => [peer, seal(peer)]))
}
