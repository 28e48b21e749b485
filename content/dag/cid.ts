// Content identifiers (CIDs): the name of content is its hash, so its bytes can be verified, and their sender need not
// be trusted.
//
// CIDs allow dozens of hash functions, codecs and bases. Every edge must be able to verify what it accepts, so the
// accepted set is small: raw bytes or dag-pb nodes, with a hash of hash-functions.ts or an identity hash of up to 128
// bytes, which contains its content. Version 0 is accepted and version 1 in base32 is written, so each block has one
// spelling and one place in every map. (multiformats/cid specification; EIP-1577 for the contenthash.)

import { hash } from 'node:crypto'
import { CID } from 'multiformats/cid'
import * as digest from 'multiformats/hashes/digest'
import { equalBytes } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { hashFunctions, sha256, sha256Code } from './hash-functions.ts'

export const rawCodec = 0x55
export const dagPbCodec = 0x70
export type Codec = typeof rawCodec | typeof dagPbCodec

const identityCode = 0x00
const sha256Bytes = 32
/** Limit of kubo for inlined content. */
const identityBytesMax = 128

/**
 * "b" and the base32 text of version, codec, hash code (1 byte each), length (2 bytes) and 128 bytes: 1 + 213
 * characters.
 */
const textMax = 256
/** Version, codec, hash code and a length of two bytes, then the longest digest. */
const binaryMax = identityBytesMax + 5

/** Prefix of a contenthash (EIP-1577): the multicodec `ipfs-ns` (0xe3) as a varint. */
const ipfsNamespace = [0xe3, 0x01] as const

/** Returns the CID in version 1. Throws `bytes/malformed`, `content/unsupported`. */
export function parseCid(text: string): CID {
  const canonical = parseCanonical(text)
  if (canonical !== undefined) return canonical
  if (text.length > textMax) throw new Fault('bytes/malformed', `a CID of ${text.length} characters`)
  let cid: CID
  try {
    cid = CID.parse(text)
  } catch (cause) {
    throw new Fault('bytes/malformed', `not a CID: "${text.slice(0, 80)}"`, { cause })
  }
  return supportedCid(cid)
}

/** Decodes a binary CID without trailing bytes. Throws `bytes/malformed`, `content/unsupported`. */
export function decodeCid(bytes: Uint8Array): CID {
  if (bytes.length > binaryMax) throw new Fault('bytes/malformed', `a binary CID of ${bytes.length} bytes`)
  let cid: CID
  try {
    cid = CID.decode(bytes)
  } catch (cause) {
    throw new Fault('bytes/malformed', 'not a binary CID', { cause })
  }
  return supportedCid(cid)
}

/** Returns the CID in version 1. Throws `content/unsupported` if edges cannot verify its bytes. */
export function supportedCid(cid: CID): CID {
  const { code, digest: hashed } = cid.multihash
  const isVerifiable =
    code === identityCode
      ? hashed.length <= identityBytesMax
      : hashed.length === hashFunctions.get(code)?.digestBytes
  if (!isVerifiable || (cid.code !== rawCodec && cid.code !== dagPbCodec)) {
    throw new Fault(
      'content/unsupported',
      `a CID with the codec 0x${cid.code.toString(16)} and the hash 0x${code.toString(16)} of ${hashed.length} bytes`,
    )
  }
  return cid.version === 1 ? cid : cid.toV1()
}

const base32 = Buffer.from('abcdefghijklmnopqrstuvwxyz234567')
const texts = new WeakMap<CID, string>()

/** What the canonical texts of SHA-256 CIDs begin with: version, codec, hash code and length. */
const canonicalStarts = new Map<string, Codec>([
  ['bafkrei', rawCodec],
  ['bafybei', dagPbCodec],
])
const canonicalLength = 59
const canonicalBytes = 4 + sha256Bytes
/** The value of each character of base32, by its code. */
const base32Values = new Int8Array(128).fill(-1)
for (const [value, code] of base32.entries()) base32Values[code] = value

/** Decodes the usual spelling, for which the library takes ten times as long. Undefined for all others. */
function parseCanonical(text: string): CID | undefined {
  const codec = decodeCanonical(text)
  if (codec === undefined) return undefined
  const cid = canonicalCid(codec, decoded.slice())
  texts.set(cid, text)
  return cid
}

/** Whether `text` is the usual spelling of a SHA-256 CID. Creates no CID object. */
export const isCanonicalCid = (text: string): boolean => decodeCanonical(text) !== undefined

const decoded = new Uint8Array(canonicalBytes)
const decodedDigest = Buffer.from(decoded.buffer, 4)

/** Writes the binary CID to `decoded`. */
function decodeCanonical(text: string): Codec | undefined {
  const codec = text.length === canonicalLength ? canonicalStarts.get(text.slice(0, 7)) : undefined
  if (codec === undefined) return undefined
  let length = 0
  let bits = 0
  let rest = 0
  for (let i = 1; i < canonicalLength; i++) {
    const value = base32Values[text.charCodeAt(i)] ?? -1
    if (value < 0) return undefined
    rest = ((rest << 5) | value) & 0xfff
    bits += 5
    if (bits < 8) continue
    bits -= 8
    decoded[length++] = rest >>> bits
  }
  // Two bits are left over, which must be zero: otherwise one CID would have four spellings.
  return decoded[3] === sha256Bytes && (rest & ((1 << bits) - 1)) === 0 ? codec : undefined
}

/** The canonical spelling, used in maps, URLs and records: version 1 in base32. */
export function formatCid(cid: CID): string {
  let text = texts.get(cid)
  if (text === undefined)
    texts.set(cid, (text = encodeBase32(cid.version === 1 ? cid.bytes : cid.toV1().bytes)))
  return text
}

const encoded = Buffer.alloc(textMax, 'b')

/**
 * Encodes into one buffer. The library concatenates single characters, which takes 1.6 kB of memory for 60 bytes of
 * text.
 */
function encodeBase32(bytes: Uint8Array): string {
  const lengthMax = 1 + Math.ceil((bytes.length * 8) / 5)
  const text = lengthMax <= encoded.length ? encoded : Buffer.alloc(lengthMax, 'b')
  let length = 1
  let bits = 0
  let rest = 0
  for (const byte of bytes) {
    rest = ((rest << 8) | byte) & 0xfff
    for (bits += 8; bits >= 5; bits -= 5) text[length++] = base32[(rest >>> (bits - 5)) & 31]!
  }
  if (bits > 0) text[length] = base32[(rest << (5 - bits)) & 31]!
  return text.toString('latin1', 0, lengthMax)
}

/** The SHA-256 CID of `bytes`. */
export function cidOf(codec: Codec, bytes: Uint8Array): CID {
  return cidOfDigest(codec, sha256(bytes))
}

/** Returns the CID with this SHA-256 digest. */
export function cidOfDigest(codec: Codec, hashed: Uint8Array): CID {
  const bytes = new Uint8Array(canonicalBytes)
  bytes.set([1, codec, sha256Code, sha256Bytes])
  bytes.set(hashed, 4)
  return canonicalCid(codec, bytes)
}

function canonicalCid(codec: Codec, bytes: Uint8Array<ArrayBuffer>): CID {
  const multihash = new digest.Digest(sha256Code, sha256Bytes, bytes.subarray(4), bytes.subarray(2))
  return new CID(1, codec, multihash, bytes)
}

/** Whether `bytes` have the hash of `cid`. False for a hash function that is not supported. */
export function verifies(cid: CID, bytes: Uint8Array): boolean {
  const { code, digest: expected } = cid.multihash
  const found = code === identityCode ? bytes : hashFunctions.get(code)?.digestOf(bytes)
  return found !== undefined && equalBytes(expected, found)
}

/** `verifies` for a CID string, without the cost of creating a CID object. Throws as `parseCid`. */
export function verifiesText(text: string, bytes: Uint8Array): boolean {
  if (decodeCanonical(text) === undefined) return verifies(parseCid(text), bytes)
  // Allocating a buffer for the digest would take longer than hashing a small block.
  return hash('sha256', bytes, 'hex') === decodedDigest.toString('hex')
}

/** The content of an identity CID; undefined for all others. */
export function inlineBytes(cid: CID): Uint8Array | undefined {
  return cid.multihash.code === identityCode ? cid.multihash.digest : undefined
}

/** The contenthash of an IPFS root (EIP-1577): `0xe301` and the binary CID. */
export function encodeContenthash(cid: CID): Uint8Array {
  return Uint8Array.from([...ipfsNamespace, ...supportedCid(cid).bytes])
}

/** Throws `content/unsupported` for other namespaces (ipns, swarm, onion …), otherwise `bytes/malformed`. */
export function decodeContenthash(bytes: Uint8Array): CID {
  if (bytes.length < ipfsNamespace.length + 1) throw new Fault('bytes/malformed', 'a truncated contenthash')
  if (bytes[0] !== ipfsNamespace[0] || bytes[1] !== ipfsNamespace[1]) {
    throw new Fault('content/unsupported', 'the content hash does not point to IPFS content')
  }
  return decodeCid(bytes.subarray(ipfsNamespace.length))
}

/** Whether a CID as `formatCid` writes it names a raw block, whose bytes are a whole file. */
export function isRawCid(text: string): boolean {
  return text.startsWith('bafk')
}
