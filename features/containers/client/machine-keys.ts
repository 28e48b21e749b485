// The keys of an application, encrypted for each machine that may run it.

import { sealBox } from '../../../overlay/io/sealed-box.ts'
import { publicKeyOf } from '../../../overlay/peer-id.ts'

export function sealKey(
  key: Uint8Array,
  machines: readonly string[],
  purpose: string,
): Record<string, string> {
  const seal = (peer: string): string =>
    Buffer.from(sealBox(key, publicKeyOf(peer), purpose)).toString('base64url')
  return Object.fromEntries(machines.map(peer => [peer, seal(peer)]))
}
