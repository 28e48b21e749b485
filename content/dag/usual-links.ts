// Decodes the links that publications write, for which @ipld/dag-pb creates a dozen arrays each. Such a link has a
// SHA-256 CID of version 1, a name and a size, and fewer than 128 bytes. All else is left to the library.

import { cidOfDigest, dagPbCodec, rawCodec } from './cid.ts'
import type { EncodedLink as Link } from './encode-node.ts'
import { sha256Code } from './hash-functions.ts'

/** Protobuf tags of PBNode.Links, and of the fields of PBLink. */
const tags = { link: 0x12, hash: 0x0a, name: 0x12, size: 0x18 }
/** Offsets from the tag of a link. */
const [digestAt, nameAt] = [8, 42]
/** Seven bits each, so the size is a safe integer. */
const sizeBytesMax = 7

const decoder = new TextDecoder()

/** Returns the usual links with which a node begins, and the offset after them. */
export function usualLinks(bytes: Uint8Array): { links: Link[]; end: number } {
  const links: Link[] = []
  for (let end = 0; ; end += 2 + bytes[end + 1]!) {
    const link = usualLink(bytes, end)
    if (link === undefined) return { links, end }
    links.push(link)
  }
}

export function usualLink(bytes: Uint8Array, at: number): Link | undefined {
  if (at + nameAt > bytes.length || bytes[at] !== tags.link || bytes[at + 1]! >= 0x80) return undefined
  const end = at + 2 + bytes[at + 1]!
  const codec = bytes[at + 5]
  const nameEnd = at + nameAt + bytes[at + nameAt - 1]!
  const hasCid = bytes[at + 2] === tags.hash && bytes[at + 3] === 36 && bytes[at + 4] === 1
  const hasDigest = bytes[at + 6] === sha256Code && bytes[at + 7] === 32
  const hasFields = bytes[at + nameAt - 2] === tags.name && bytes[nameEnd] === tags.size
  const sizeBytes = end - nameEnd - 1
  if (!hasCid || !hasDigest || !hasFields || (codec !== rawCodec && codec !== dagPbCodec)) return undefined
  if (end > bytes.length || sizeBytes < 1 || sizeBytes > sizeBytesMax) return undefined
  let totalBytes = 0
  for (let i = end - 1; i > nameEnd; i--) {
    // Only the last byte of a varint lacks the high bit.
    if (bytes[i]! < 0x80 !== (i === end - 1)) return undefined
    totalBytes = 0x80 * totalBytes + (bytes[i]! & 0x7f)
  }
  const name = decoder.decode(bytes.subarray(at + nameAt, nameEnd))
  return { name, cid: cidOfDigest(codec, bytes.subarray(at + digestAt, at + digestAt + 32)), totalBytes }
}
