// Encodes a block header to the bytes that its hash is computed from.
//
// Endpoints return headers as JSON, but the hash of a block is keccak256 of the header's RLP. So the JSON is encoded
// again, and only these bytes are used afterwards: their hash identifies the block, and storage proofs are checked
// against the state root in them. If a later fork adds a field that is missing in the list below, the hash differs
// and the header is rejected. Yellow Paper section 4.4.3; EIP-1559, 4895, 4844, 4788, 7685, 7928 and 7843 for the
// fields after the nonce. `debug_getRawHeader` would avoid this, but few public endpoints offer it.

import { RLP } from '@ethereumjs/rlp'
import { keccak_256 } from '@noble/hashes/sha3.js'
import { fromHex, toHex } from '../../base/bytes.ts'
import { Fault, malformed } from '../../base/fault.ts'
import { parseData } from '../sync/parse-answers.ts'

export interface BlockHeader {
  /** keccak256 of the bytes. All hashes here are 0x and 64 lower-case hexadecimal digits. */
  readonly hash: string
  readonly parentHash: string
  readonly stateRoot: string
  readonly number: number
  readonly minedAt: number
}

/** Present headers have 640 bytes. 2 KiB leaves room for test networks that list signers in the extra data. */
export const headerBytesMax = 2048

const extraBytesMax = 1024

/** Length in bytes, or `integer` (big-endian without leading zeros), or `bytes` (as they are). */
type Kind = number | 'integer' | 'bytes'

const fields: readonly (readonly [name: string, kind: Kind])[] = [
  ['parentHash', 32],
  ['sha3Uncles', 32],
  ['miner', 20],
  ['stateRoot', 32],
  ['transactionsRoot', 32],
  ['receiptsRoot', 32],
  ['logsBloom', 256],
  ['difficulty', 'integer'],
  ['number', 'integer'],
  ['gasLimit', 'integer'],
  ['gasUsed', 'integer'],
  ['timestamp', 'integer'],
  ['extraData', 'bytes'],
  ['mixHash', 32],
  ['nonce', 8],
]

/** Fields added by forks, in order. A header has the first n of them. */
const laterFields: typeof fields = [
  ['baseFeePerGas', 'integer'],
  ['withdrawalsRoot', 32],
  ['blobGasUsed', 'integer'],
  ['excessBlobGas', 'integer'],
  ['parentBeaconBlockRoot', 32],
  ['requestsHash', 32],
  ['blockAccessListHash', 32],
  ['slotNumber', 'integer'],
]

const position = new Map(fields.map(([name], i) => [name, i]))

function integerBytes(value: unknown, name: string): Uint8Array {
  if (typeof value !== 'string' || !/^0x[0-9a-fA-F]{1,64}$/.test(value))
    malformed(`The endpoint answered with an invalid ${name}.`)
  const digits = value.slice(2).replace(/^0+/, '')
  return fromHex(digits.padStart(digits.length + (digits.length % 2), '0'))!
}

function fieldBytes(value: unknown, name: string, kind: Kind): Uint8Array {
  if (kind === 'integer') return integerBytes(value, name)
  const size = kind === 'bytes' ? { bytesMax: extraBytesMax } : { bytes: kind }
  return fromHex(parseData(value, name, size))!
}

/**
 * Encodes the header in an answer to `eth_getBlockBy…`. Fault `bytes/malformed` for a missing or malformed field. The
 * caller compares the hash with the expected one.
 */
export function encodeHeader(answer: unknown): Uint8Array {
  if (typeof answer !== 'object' || answer === null) malformed('The endpoint did not answer with a block.')
  const block = answer as Record<string, unknown>
  const present = laterFields.filter(([name]) => block[name] !== undefined && block[name] !== null)
  return RLP.encode([...fields, ...present].map(([name, kind]) => fieldBytes(block[name], name, kind)))
}

function integerOf(bytes: Uint8Array, name: string): number {
  // 6 bytes: block numbers and seconds stay below 2^48, and a double holds 2^53.
  if (bytes.length > 6 || bytes[0] === 0) malformed(`The header's ${name} is not an integer in range.`)
  return bytes.reduce((sum, byte) => sum * 256 + byte, 0)
}

function itemsOf(bytes: Uint8Array): Uint8Array[] {
  if (bytes.length > headerBytesMax) throw new Fault('bytes/too-large', 'The header is too long.')
  let items: unknown
  try {
    items = RLP.decode(bytes)
  } catch {
    malformed('The header is not RLP.')
  }
  const all = fields.length + laterFields.length
  if (!Array.isArray(items) || items.length < fields.length || items.length > all)
    malformed('The header has missing or additional fields.')
  if (!items.every(item => item instanceof Uint8Array)) malformed('The header has a list instead of a value.')
  return items as Uint8Array[]
}

/**
 * Reads a header and computes its hash. Does not check whether the block is part of a chain. Faults:
 * `bytes/malformed`, `bytes/too-large`.
 */
export function readHeader(bytes: Uint8Array): BlockHeader {
  const items = itemsOf(bytes)
  for (const [i, [name, kind]] of [...fields, ...laterFields].entries()) {
    if (typeof kind === 'number' && items[i] && items[i].length !== kind)
      malformed(`The header's ${name} has a wrong length.`)
  }
  const field = (name: string): Uint8Array => items[position.get(name)!]!
  return {
    hash: `0x${toHex(keccak_256(bytes))}`,
    parentHash: `0x${toHex(field('parentHash'))}`,
    stateRoot: `0x${toHex(field('stateRoot'))}`,
    number: integerOf(field('number'), 'number'),
    minedAt: integerOf(field('timestamp'), 'timestamp') * 1000,
  }
}
