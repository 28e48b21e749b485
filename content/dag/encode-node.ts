// Encodes dag-pb nodes (https://ipld.io/specs/codecs/dag-pb/spec/). The library gives the same bytes and takes five
// times as long, which publishers of thousands of files notice.

import { varint as varints } from 'multiformats'
import type { CID } from 'multiformats/cid'

export type EncodedLink = { readonly name: string; readonly cid: CID; readonly totalBytes: number }

/** A protobuf tag is `field << 3 | wire type`; these are fields with a length, unless another type is named. */
const [linkTag, dataTag, hashTag, nameTag, sizeVarintTag] = [0x12, 0x0a, 0x0a, 0x12, 0x18]
const varintBytesMax = 10
const varintBytes = varints.encodingLength

/** `links` must have the order of dag-pb. They precede the data, as the specification requires. */
export function encodeDagPb(data: Uint8Array, links: readonly EncodedLink[]): Uint8Array {
  const sizes = links.map(linkBytes)
  const bytesMax = sizes.reduce((sum, size) => sum + size + varintBytesMax, data.length + varintBytesMax)
  const out = Buffer.allocUnsafeSlow(bytesMax)
  let at = 0
  const varint = (value: number): void => {
    for (; value >= 0x80; value = Math.floor(value / 0x80)) out[at++] = (value % 0x80) | 0x80
    out[at++] = value
  }
  const field = (tag: number, bytes: Uint8Array): void => {
    out[at++] = tag
    varint(bytes.length)
    out.set(bytes, at)
    at += bytes.length
  }
  for (const [i, { name, cid, totalBytes }] of links.entries()) {
    out[at++] = linkTag
    varint(sizes[i]!)
    field(hashTag, cid.bytes)
    out[at++] = nameTag
    varint(Buffer.byteLength(name))
    at += out.write(name, at)
    out[at++] = sizeVarintTag
    varint(totalBytes)
  }
  field(dataTag, data)
  // A copy of its own size: blocks of folders stay in memory.
  return new Uint8Array(out.subarray(0, at))
}

function linkBytes({ name, cid, totalBytes }: EncodedLink): number {
  const nameBytes = Buffer.byteLength(name)
  const hashBytes = cid.bytes.length
  const tags = 3
  return (
    tags + varintBytes(hashBytes) + hashBytes + varintBytes(nameBytes) + nameBytes + varintBytes(totalBytes)
  )
}
