// What an edge signs about a block that it served, and the evidence that convicts it if the bytes are not the block
// (contracts/SlashPolicy.sol).
//
// The bytes are cut into parts of 1,024. The statement contains a Merkle root over the SHA-256 state after each part
// and the hash of the part. Edge and reader both compute the root from the bytes, so a reader accepts no root over
// other bytes. The last state is the hash of the bytes: if it is not the requested one, the last part is the evidence.

import { secp256k1 } from '@noble/curves/secp256k1.js'
import { _SHA256 } from '@noble/hashes/sha2.js'
import { keccak_256 } from '@noble/hashes/sha3.js'
import { concatBytes, fromHex, toHex, utf8 } from '../../base/bytes.ts'
import { signerOfHash } from '../signed/signed-text.ts'

export interface Statement {
  /** 0x and 64 hexadecimal digits, like all words here. */
  readonly peerKey: string
  /** Number of the edge's entry in the EdgeRegistry. */
  readonly entry: number
  /** SHA-256 of the requested block. */
  readonly digest: string
  /** Bytes served. */
  readonly length: number
  readonly root: string
  /** In seconds since the epoch. */
  readonly servedAt: number
}

/** The chain and contract that a statement is bound to. */
export interface StatementDomain {
  readonly chainId: number
  /** Address of the SlashPolicy. */
  readonly policy: string
}

/** The struct `Part` of SlashPolicy.sol. */
export type EvidencePart = readonly [
  index: number,
  data: string,
  state: string,
  proof: readonly string[],
  stateBefore: string,
  hashBefore: string,
  proofBefore: readonly string[],
]

const partBytes = 1024
const noWord = `0x${'00'.repeat(32)}`

/** Shows the state between two parts, which the class hides. */
class Sha256State extends _SHA256 {
  state(): Uint8Array {
    const bytes = new Uint8Array(32)
    const view = new DataView(bytes.buffer)
    for (const [i, word] of this.get().entries()) view.setUint32(4 * i, word)
    return bytes
  }
}

interface Part {
  readonly data: Uint8Array
  readonly state: Uint8Array
  readonly hash: Uint8Array
}

function partsOf(bytes: Uint8Array): Part[] {
  const sha256 = new Sha256State()
  const parts: Part[] = []
  for (let start = 0; start === 0 || start < bytes.length; start += partBytes) {
    const data = bytes.subarray(start, start + partBytes)
    sha256.update(data)
    const isLast = start + partBytes >= bytes.length
    parts.push({ data, state: isLast ? sha256.digest() : sha256.state(), hash: keccak_256(data) })
  }
  return parts
}

function word(value: number | string | Uint8Array): Uint8Array {
  if (value instanceof Uint8Array) return value
  const digits = typeof value === 'number' ? value.toString(16) : value.replace(/^0x/, '')
  return fromHex(digits.padStart(64, '0'))!
}

function hashWords(...words: readonly (number | string | Uint8Array)[]): Uint8Array {
  return keccak_256(concatBytes(words.map(word)))
}

/** Rows of the Merkle tree, from the leaves to the root. A node without a sibling moves up unchanged. */
function treeOf(parts: readonly Part[]): Uint8Array[][] {
  const rows = [parts.map(({ state, hash }, index) => hashWords(index, state, hash))]
  for (let row = rows[0]!; row.length > 1; rows.push(row)) {
    const next: Uint8Array[] = []
    for (let i = 0; i < row.length; i += 2) {
      const pair = row.slice(i, i + 2).sort(Buffer.compare)
      next.push(pair.length === 1 ? pair[0]! : hashWords(...pair))
    }
    row = next
  }
  return rows
}

function proofOf(rows: readonly Uint8Array[][], index: number): string[] {
  return rows.slice(0, -1).flatMap((row, depth) => {
    const sibling = row[(index >> depth) ^ 1]
    return sibling === undefined ? [] : [`0x${toHex(sibling)}`]
  })
}

/** Root over the bytes, and their SHA-256. */
export function servedRoot(bytes: Uint8Array): { readonly root: string; readonly digest: string } {
  const parts = partsOf(bytes)
  return { root: `0x${toHex(treeOf(parts).at(-1)![0]!)}`, digest: `0x${toHex(parts.at(-1)!.state)}` }
}

/** The last part, which shows that the bytes have another hash than the requested one. */
export function evidencePart(bytes: Uint8Array): EvidencePart {
  const parts = partsOf(bytes)
  const rows = treeOf(parts)
  const index = parts.length - 1
  const { data, state } = parts[index]!
  const before = parts[index - 1]
  return [
    index,
    `0x${toHex(data)}`,
    `0x${toHex(state)}`,
    proofOf(rows, index),
    before === undefined ? noWord : `0x${toHex(before.state)}`,
    before === undefined ? noWord : `0x${toHex(before.hash)}`,
    before === undefined ? [] : proofOf(rows, index - 1),
  ]
}

const textHash = (text: string): Uint8Array => keccak_256(utf8(text))

/** Returns the hash that the operator key signs (EIP-712). */
function signedHash(statement: Statement, { chainId, policy }: StatementDomain): Uint8Array {
  const { peerKey, entry, digest, length, root, servedAt } = statement
  const domain = hashWords(
    textHash('EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)'),
    textHash('INXT SlashPolicy'),
    textHash('2'),
    chainId,
    policy,
  )
  const message = hashWords(
    textHash(
      'Statement(bytes32 peerKey,uint48 entry,bytes32 digest,uint64 length,bytes32 root,uint64 servedAt)',
    ),
    peerKey,
    entry,
    digest,
    length,
    root,
    servedAt,
  )
  return keccak_256(concatBytes([Uint8Array.of(0x19, 0x01), domain, message]))
}

/** 65 bytes as contracts expect them: 0x and 130 hexadecimal digits. */
export function signStatement(statement: Statement, domain: StatementDomain, key: Uint8Array): string {
  const signature = secp256k1.sign(signedHash(statement, domain), key, {
    prehash: false,
    format: 'recovered',
  })
  return `0x${toHex(signature.subarray(1))}${(27 + signature[0]!).toString(16)}`
}

/** The address that signed, in lower case; undefined for an invalid signature. */
export function statementSigner(
  statement: Statement,
  domain: StatementDomain,
  signature: string,
): string | undefined {
  if (!/^0x[0-9a-f]{128}1[bc]$/.test(signature)) return undefined
  return signerOfHash(signedHash(statement, domain), signature)
}
