// Validates EIP-1577 content hashes, and recognises the two forms that nearly all of them have.
//
// A content hash consists of a namespace (a varint of the multicodec table, two bytes for all in use) and its value.
// For IPFS the value is a CIDv1: version, codec, multihash, every number as the shortest varint. The contract stores
// any bytes up to 128, but a site must have one spelling, so only the canonical encoding is accepted here. Values of
// other namespaces (IPNS, Swarm, …) are not checked, since this network does not serve them. CID specification,
// section "Decoding Algorithm"; multiformats unsigned-varint.

/** HASH_LENGTH_MAX of NameRegistry.sol. */
export const hashBytesMax = 128

/** IPFS, CIDv1, dag-pb or raw, SHA-256. A digest of 32 bytes follows. */
export const commonPrefixes = ['0xe30101701220', '0xe30101551220'] as const
const commonLength = commonPrefixes[0].length + 64

/** The namespace `ipfs-ns` as a varint. */
const ipfs = 0xe3

/**
 * The reason why these are not the canonical bytes of a content hash; undefined if they are. `0x` means "no content".
 */
export function hashFlaw(hex: string): string | undefined {
  if (hex === '0x' || commonKind(hex) !== 0) return undefined
  const bytes = Buffer.from(hex.slice(2, 2 + 2 * (hashBytesMax + 1)), 'hex')
  if (bytes.length > hashBytesMax)
    return `it has ${hex.length / 2 - 1} bytes, ${hashBytesMax} at most are allowed`
  const namespace = readVarint(bytes, 0)
  if (!namespace) return 'its namespace is not a varint'
  return namespace.value === ipfs ? cidFlaw(bytes, namespace.next) : undefined
}

/** 1 or 2 for the two common forms, as in NameRegistry.sol; 0 for others. */
export function commonKind(hex: string): 0 | 1 | 2 {
  if (hex.length !== commonLength) return 0
  return hex.startsWith(commonPrefixes[0]) ? 1 : hex.startsWith(commonPrefixes[1]) ? 2 : 0
}

function cidFlaw(bytes: Uint8Array, start: number): string | undefined {
  const version = readVarint(bytes, start)
  if (version?.value !== 1) return 'its CID is not of version 1'
  let last = version
  for (const what of ['codec', 'hash function', 'digest length']) {
    const number = readVarint(bytes, last.next)
    if (!number) return `the ${what} of its CID is not a varint`
    last = number
  }
  const left = bytes.length - last.next
  return last.value === left ? undefined : `its digest should have ${last.value} bytes and has ${left}`
}

/** Reads up to four bytes, which is enough for all codes in use. Accepts only the shortest encoding. */
function readVarint(bytes: Uint8Array, start: number): { value: number; next: number } | undefined {
  let value = 0
  for (let i = 0; i < 4; i++) {
    const byte = bytes[start + i]
    if (byte === undefined) return undefined
    value += (byte & 0x7f) * 2 ** (7 * i)
    if (byte < 0x80) return byte === 0 && i > 0 ? undefined : { value, next: start + i + 1 }
  }
  return undefined
}
