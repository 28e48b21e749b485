// Converts a typed content identifier to the contenthash of the chain (EIP-1577).

import { toHex } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { encodeContenthash, parseCid } from '../../content/dag/cid.ts'

/** `none`, a CID, `/ipfs/…`, `ipfs://…`, or EIP-1577 as 0x and hexadecimal. Faults input/invalid, content/*. */
export function hashOf(text: string, flag: string): string {
  if (text === 'none') return '0x'
  if (/^0x([0-9a-fA-F]{2})+$/.test(text)) return text.toLowerCase()
  const [, cid = ''] = /^(?:\/ipfs\/|ipfs:\/\/)?([A-Za-z0-9]+)\/?$/.exec(text) ?? []
  try {
    return `0x${toHex(encodeContenthash(parseCid(cid)))}`
  } catch (cause) {
    if (!isFault(cause, 'bytes/malformed')) throw cause
    const what = `${flag}: ${JSON.stringify(text.slice(0, 80))} is not a content identifier`
    throw new Fault('input/invalid', what, { hint: 'Use a CID such as bafybei…, or none.', cause })
  }
}
