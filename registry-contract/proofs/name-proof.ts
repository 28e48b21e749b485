// Verifies the record of a name (owner, content, zone), starting from a trusted block hash.
//
// There are four steps: the header's bytes have the trusted hash; the header contains the state root; the state root
// proves the contract's account, which contains its storage root; the storage root proves the slots of the name,
// including empty ones. So neither the endpoint that created the proof nor the peer that sent it has to be trusted.
// storage-layout.ts says which slots a name has. EIP-1186 (`eth_getProof`).
//
// `eth_call` would need a thousand lines less, but its answer is only as trustworthy as the endpoint.

import { RLP } from '@ethereumjs/rlp'
import { fromHex, toHex } from '../../base/bytes.ts'
import { assert, Fault } from '../../base/fault.ts'
import { type BlockHeader, readHeader } from './block-header.ts'
import { requireExact, type TrieWalk, walkTrie } from './merkle-trie.ts'
import type { ProofAnswer } from './proof-answers.ts'
import { accountNodesMax, type NameProof, storageNodesMax } from './proof-codec.ts'
import { commonSlotsOf, type NameRecord, recordOf, slotsOf, type Words } from './storage-layout.ts'

/** The verifier determines what must be proven. The sender of a proof never does. */
export interface ProofTarget {
  /** Address of the NameRegistry, as 0x and 40 hexadecimal digits. */
  readonly registry: string
  /** keccak256 of the contract's code; checked only if given. */
  readonly codeHash?: string
  /** `childNode(suffixNode, label)`. */
  readonly node: string
}

/** A record at the end of `block`. */
export interface ProvenName extends NameRecord {
  readonly block: BlockHeader
}

function invalid(what: string): never {
  throw new Fault('proof/invalid', what)
}

function bytesOf(hex: string, length: number, what: string): Uint8Array {
  const bytes = fromHex(hex)
  assert(bytes?.length === length, `${what} ${hex}`)
  return bytes
}

function decoded(bytes: Uint8Array, what: string): unknown {
  try {
    return RLP.decode(bytes)
  } catch {
    return invalid(`${what} is not RLP.`)
  }
}

/** The 32 bytes of a slot. The trie stores them without leading zeros, and omits empty slots. */
function wordOf(value: Uint8Array | undefined): Uint8Array {
  const word = new Uint8Array(32)
  if (!value) return word
  const digits = decoded(value, 'Storage: a slot')
  if (!(digits instanceof Uint8Array) || digits.length === 0 || digits.length > 32 || digits[0] === 0)
    invalid('Storage: a slot has an invalid value.')
  word.set(digits, 32 - digits.length)
  return word
}

/** Verifies the account of the contract, and returns the walks through the state trie and through its storage. */
async function openStorage(
  { stateRoot }: BlockHeader,
  target: Omit<ProofTarget, 'node'>,
  nodes: ProofAnswer,
): Promise<{ accounts: TrieWalk; slots: TrieWalk }> {
  const accounts = walkTrie('Account', stateRoot)
  accounts.add(nodes.account)
  const entry = await accounts.get(bytesOf(target.registry, 20, 'address'))
  if (!entry) invalid('Account: the contract does not exist in that block.')
  const fields = decoded(entry, 'Account: the entry')
  const [, , storageRoot, codeHash] = Array.isArray(fields) && fields.length === 4 ? fields : []
  const whole = [storageRoot, codeHash].every(hash => hash instanceof Uint8Array && hash.length === 32)
  if (!whole) invalid('Account: the entry is not an account.')
  if (target.codeHash !== undefined && `0x${toHex(codeHash)}` !== target.codeHash.toLowerCase())
    invalid('Account: the contract has different code than the registry.')
  const slots = walkTrie('Storage', `0x${toHex(storageRoot)}`)
  slots.add(nodes.storage)
  return { accounts, slots }
}

/** Reads the words of the records. The first ones of each determine which slots follow. */
async function readWords(
  walk: TrieWalk,
  nodes: readonly Uint8Array[],
  before: (missing: readonly Uint8Array[]) => Promise<void>,
): Promise<Words> {
  const known = new Map<string, Uint8Array>()
  for (;;) {
    const missing = nodes.flatMap(node => slotsOf(node, known)).filter(slot => !known.has(toHex(slot)))
    if (missing.length === 0) return known
    await before(missing)
    for (const slot of missing) known.set(toHex(slot), wordOf(await walk.get(slot)))
  }
}

/**
 * The record that `proof` contains, or Fault `proof/invalid` whose text begins with the failed step: Header, Account,
 * Storage or Record. `trustedHash` is a block hash from a HeaderSource. For a name that was never registered, the
 * result has sequence 0. The caller checks the expiry and the age of the block.
 */
export async function verifyProof(
  proof: NameProof,
  target: ProofTarget,
  trustedHash: string,
): Promise<ProvenName> {
  const block = readHeader(proof.header)
  if (block.hash !== trustedHash.toLowerCase()) invalid('Header: its hash is not the trusted one.')
  if (proof.account.length > accountNodesMax || proof.storage.length > storageNodesMax)
    throw new Fault('bytes/too-large', 'The proof has more nodes than a path can have.')
  const { accounts, slots } = await openStorage(block, target, proof)
  requireExact('Account', accounts, proof.account)
  const node = bytesOf(target.node, 32, 'node')
  const words = await readWords(slots, [node], async () => {})
  requireExact('Storage', slots, proof.storage)
  return { ...recordOf(node, words), block }
}

/** One request of `eth_getProof`: the nodes of every path, in any order, possibly too many or too few. */
export type NodesOf = (slots: readonly Uint8Array[]) => Promise<ProofAnswer>

/**
 * Creates the proof of a record from answers of an endpoint, with only the necessary nodes. Faults: as `verifyProof`,
 * and those of `nodesOf`.
 */
export async function createProof(
  header: Uint8Array,
  target: ProofTarget,
  nodesOf: NodesOf,
): Promise<NameProof> {
  const node = bytesOf(target.node, 32, 'node')
  const common = commonSlotsOf(node)
  const { accounts, slots } = await openStorage(readHeader(header), target, await nodesOf(common))
  const requested = new Set(common.map(toHex))
  await readWords(slots, [node], async missing => {
    const others = missing.filter(slot => !requested.has(toHex(slot)))
    if (others.length > 0) slots.add((await nodesOf(others)).storage)
  })
  return { header, account: accounts.used(), storage: slots.used() }
}

/**
 * The records of several names at the end of the block of `header`, whose hash the caller trusts, from few requests.
 * Faults: `proof/invalid`, and those of `nodesOf`.
 */
export async function readRecords(
  header: Uint8Array,
  target: Omit<ProofTarget, 'node'>,
  names: readonly string[],
  nodesOf: NodesOf,
): Promise<NameRecord[]> {
  const nodes = names.map(name => bytesOf(name, 32, 'node'))
  const first = await nodesOf(nodes.flatMap(node => slotsOf(node, new Map())))
  const { slots } = await openStorage(readHeader(header), target, first)
  let rounds = 0
  const words = await readWords(slots, nodes, async missing => {
    if (rounds++ > 0) slots.add((await nodesOf(missing)).storage)
  })
  return nodes.map(node => recordOf(node, words))
}
