// Executes the transactions and calls of the built-in chain, with EthereumJS and the rules of the Cancun fork.
//
// These rules decide the hashes of all blocks, so a change here would make existing chains unreadable. Gas has no
// price, and no account has a balance. Each operation gets a new VM, so that no cache of a call can change the gas of a
// transaction.

import { createBlock, genTransactionsTrieRoot } from '@ethereumjs/block'
import { type Common, createCustomCommon, Hardfork, Mainnet } from '@ethereumjs/common'
import { MerklePatriciaTrie } from '@ethereumjs/mpt'
import { RLP } from '@ethereumjs/rlp'
import { Caches, getMerkleStateProof, MerkleStateManager } from '@ethereumjs/statemanager'
import { createFeeMarket1559TxFromRLP, type FeeMarket1559Tx } from '@ethereumjs/tx'
import {
  Account,
  createAddressFromString,
  type DB,
  KECCAK256_RLP_ARRAY_S,
  KECCAK256_RLP_S,
  ValueEncoding,
} from '@ethereumjs/util'
import { createVM, encodeReceipt, type RunTxOpts, type RunTxResult, runTx, type VM } from '@ethereumjs/vm'
import { keccak_256 } from '@noble/hashes/sha3.js'
import { LRUCache } from 'lru-cache'
import { fromHex, toHex } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { addressText } from '../../base/ip-address.ts'
import { encodeHeader } from '../proofs/block-header.ts'
import type { ChainEdge, SealedBlock } from './blocks.ts'
import { selector } from './call-data.ts'

/** A transaction or a call that the chain rejects, as a JSON-RPC error. */
export class Refusal extends Error {
  readonly code: number
  readonly data: string

  constructor(message: string, code = -32000, data = '0x') {
    super(message)
    this.code = code
    this.data = data
  }
}

/** Fields as in `eth_getBlockByNumber`. */
export type Header = Readonly<Record<'hash' | 'stateRoot' | 'miner' | 'number' | 'timestamp', string>>

export interface ExecutedTransaction {
  readonly hash: string
  readonly from: string
  readonly to: string | null
  readonly nonce: string
  readonly input: string
  readonly gasUsed: string
  readonly contractAddress: string | null
  readonly logs: readonly { readonly address: string; readonly topics: string[]; readonly data: string }[]
}

export interface ExecutedBlock {
  readonly header: Header
  readonly transactions: readonly ExecutedTransaction[]
  /** Registered edges after the block. */
  readonly edges: readonly ChainEdge[]
}

export type ParentBlock = Pick<ExecutedBlock, 'header' | 'edges'>
export type Draft = Pick<SealedBlock, 'number' | 'term' | 'time' | 'transactions' | 'actor'>

export interface MessageCall {
  readonly from: string
  readonly to: string
  readonly data: string
}

type CallResult = { readonly data: string; readonly gas: number }

export const gasMax = 10_000_000
/** The longest call of a command has a text record, or a name with its content hash. */
export const dataBytesMax = 8192
const blockGas = 30_000_000

const hex = (bytes: Uint8Array): string => `0x${toHex(bytes)}`
const quantity = (value: number | bigint): string => `0x${value.toString(16)}`
const word = (digits: string): string => digits.padStart(64, '0')

/** The nodes of the state tries. New ones stay in memory until the caller saves them. */
export class Nodes implements DB<string, Uint8Array> {
  /** By hexadecimal key. */
  readonly unsaved = new Map<string, Uint8Array>()
  readonly #read: (key: string) => Uint8Array | undefined

  constructor(read: (key: string) => Uint8Array | undefined) {
    this.#read = read
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    return this.unsaved.get(key) ?? this.#read(key)
  }

  async put(key: string, value: Uint8Array): Promise<void> {
    this.unsaved.set(key, value)
  }

  /** Old states stay readable, so nothing is deleted. */
  async del(): Promise<void> {}

  async batch(changes: Parameters<DB<string, Uint8Array>['batch']>[0]): Promise<void> {
    for (const change of changes) if (change.type === 'put') this.unsaved.set(change.key, change.value)
  }

  shallowCopy(): this {
    return this
  }

  async open(): Promise<void> {}
}

/** Chain id and the addresses of two contracts. */
export interface ChainRules {
  readonly chainId: number
  readonly members: string
  readonly edgeRegistry: string
}

export class Evm {
  readonly #common: Common
  readonly #members: string
  readonly #edgeRegistry: string
  /** A sequencer decodes a transaction four times in a row, and finding its sender takes milliseconds. */
  #decoded: { readonly raw: string; readonly tx: FeeMarket1559Tx } | undefined
  /** A command reads the same values several times, and the edge's own parts read them too. */
  readonly #results = new LRUCache<string, CallResult>({
    maxSize: 256 * 1024,
    sizeCalculation: ({ data }, key) => data.length + key.length,
  })

  constructor({ chainId, members, edgeRegistry }: ChainRules) {
    this.#common = createCustomCommon({ chainId }, Mainnet, { hardfork: Hardfork.Cancun })
    this.#members = members
    this.#edgeRegistry = edgeRegistry
  }

  state(nodes: Nodes, root: string): MerkleStateManager {
    const trie = new MerklePatriciaTrie({
      db: nodes,
      root: fromHex(root)!,
      useKeyHashing: true,
      valueEncoding: ValueEncoding.Bytes,
    })
    return new MerkleStateManager({ trie, common: this.#common, caches: new Caches() })
  }

  proof(nodes: Nodes, root: string, contract: string, slots: readonly string[]): Promise<object> {
    const keys = slots.map(slot => fromHex(word(slot.slice(2)))!)
    return getMerkleStateProof(this.state(nodes, root), createAddressFromString(contract), keys)
  }

  /** Throws a Refusal. */
  callIn(raw: string): MessageCall {
    const tx = this.#decode(raw)
    return { from: tx.getSenderAddress().toString(), to: tx.to?.toString() ?? '', data: hex(tx.data) }
  }

  /** Changes nothing. Throws a Refusal if the call fails. */
  async call(nodes: Nodes, header: Omit<Header, 'hash'>, call: MessageCall): Promise<CallResult> {
    const key = [
      header.stateRoot,
      header.miner,
      header.number,
      header.timestamp,
      call.from,
      call.to,
      call.data,
    ].join()
    const known = this.#results.get(key)
    if (known !== undefined) return known
    const stateManager = this.state(nodes, header.stateRoot)
    const { evm } = await this.#newVm(stateManager)
    // The checkpoint is never committed, so the call writes no node.
    await stateManager.checkpoint()
    const caller = createAddressFromString(call.from)
    const { execResult } = await evm.runCall({
      block: this.#blockOf(header),
      caller,
      origin: caller,
      to: createAddressFromString(call.to),
      data: fromHex(call.data)!,
      gasLimit: BigInt(gasMax),
    })
    requireSuccess(execResult)
    const result = { data: hex(execResult.returnValue), gas: Number(execResult.executionGasUsed) }
    this.#results.set(key, result)
    return result
  }

  /**
   * Executes a block on its parent, which block 0 lacks. Throws a Refusal for a transaction that fails, and Fault
   * access/denied for one of a non-member.
   */
  async execute(nodes: Nodes, parent: ParentBlock | undefined, draft: Draft): Promise<ExecutedBlock> {
    const transactions = draft.transactions.map(raw => this.#decode(raw))
    const miner =
      parent === undefined
        ? transactions[0]?.getSenderAddress().toString()
        : parent.edges.find(({ peerKey }) => peerKey === draft.term.sequencer)?.account
    if (miner === undefined) throw new Refusal('its sequencer is not an edge of the network')
    const { actor } = draft
    if (actor !== undefined && transactions.length !== 1) throw new Refusal('an actor needs one transaction')
    const context = { miner, number: quantity(draft.number), timestamp: quantity(draft.time) }
    let stateRoot = parent?.header.stateRoot ?? KECCAK256_RLP_S
    const results: RunTxResult[] = []
    for (const tx of transactions) {
      if (parent !== undefined) requireCall(tx)
      if (parent !== undefined && actor === undefined)
        await this.#requireAllowed(nodes, { ...context, stateRoot }, tx)
      const stateManager = this.state(nodes, stateRoot)
      const vm = await this.#newVm(stateManager)
      const { nonce = 0n } = (await stateManager.getAccount(tx.getSenderAddress())) ?? {}
      if (tx.nonce !== nonce) throw new Refusal(`the nonce is ${tx.nonce}, and must be ${nonce}`)
      const blockGasUsed = results.at(-1)?.receipt.cumulativeBlockGasUsed ?? 0n
      const options = { tx, block: this.#blockOf(context), blockGasUsed }
      const result = await (actor === undefined ? runTx(vm, options) : runAs(vm, options, actor))
      requireSuccess(result.execResult)
      results.push(result)
      stateRoot = hex(await stateManager.getStateRoot())
    }
    const fields = {
      ...context,
      ...(await rootsOf(transactions, results)),
      stateRoot,
      parentHash: parent?.header.hash ?? `0x${word('')}`,
      sha3Uncles: KECCAK256_RLP_ARRAY_S,
      difficulty: '0x0',
      gasLimit: quantity(blockGas),
      extraData: `${draft.term.sequencer}${word(draft.term.number.toString(16))}${actor?.slice(2) ?? ''}`,
      mixHash: `0x${word('')}`,
      nonce: '0x0000000000000000',
      baseFeePerGas: '0x0',
    }
    const header = { ...fields, hash: hex(keccak_256(encodeHeader(fields))) }
    const executed = transactions.map((tx, i) => describe(tx, results[i]!))
    const mayChangeEdges = executed.some(({ logs }) => logs.some(log => log.address === this.#edgeRegistry))
    const edges = parent === undefined || mayChangeEdges ? await this.#edgesAt(nodes, header) : parent.edges
    return { header, transactions: executed, edges }
  }

  /** A VM adds a listener to its `Common` and never removes it, so a shared one would keep every VM in memory. */
  #newVm(stateManager: MerkleStateManager): Promise<VM> {
    return createVM({ common: this.#common.copy(), stateManager })
  }

  #decode(raw: string): FeeMarket1559Tx {
    if (this.#decoded?.raw === raw) return this.#decoded.tx
    let tx: FeeMarket1559Tx
    try {
      tx = createFeeMarket1559TxFromRLP(fromHex(raw)!, { common: this.#common })
      tx.getSenderAddress()
    } catch {
      throw new Refusal('this is not a signed transaction of type 2 for this chain', -32602)
    }
    if (tx.value !== 0n || tx.maxFeePerGas !== 0n || tx.accessList.length > 0)
      throw new Refusal('a transaction on this chain has no value, fee or access list')
    if (tx.gasLimit > gasMax || tx.gasLimit < tx.getIntrinsicGas())
      throw new Refusal(`the gas must be from ${tx.getIntrinsicGas()} to ${gasMax}`)
    this.#decoded = { raw, tx }
    return tx
  }

  async #requireAllowed(nodes: Nodes, header: Omit<Header, 'hash'>, tx: FeeMarket1559Tx): Promise<void> {
    const from = tx.getSenderAddress().toString()
    const head = [from.slice(2), toHex(tx.to!.bytes), '60', tx.data.length.toString(16)].map(word).join('')
    const tail = toHex(tx.data).padEnd(64 * Math.ceil(tx.data.length / 32), '0')
    const data = selector('mayTransact(address,address,bytes)') + head + tail
    if (BigInt((await this.call(nodes, header, { from, to: this.#members, data })).data) === 1n) return
    throw new Fault('access/denied', `the key ${from} may not make this change`, {
      meaning: 'Only the members of this private network and their deploy keys can change names and edges.',
      hint: 'Ask an administrator for an invitation, and run `inxt network join INVITATION`.',
    })
  }

  async #edgesAt(nodes: Nodes, header: Header): Promise<ChainEdge[]> {
    const call = { from: header.miner, to: this.#members, data: selector('edges()') }
    const bytes = Buffer.from(fromHex((await this.call(nodes, header, call)).data)!)
    // An offset and the length come first. Each edge is four words.
    return Array.from({ length: (bytes.length - 64) / 128 }, (_, i) => {
      const edge = bytes.subarray(64 + 128 * i, 192 + 128 * i)
      return {
        peerKey: hex(edge.subarray(0, 32)),
        account: hex(edge.subarray(44, 64)),
        address: addressText(edge.subarray(64, 68)),
        httpPort: edge.readUInt16BE(126),
      }
    })
  }

  #blockOf({ miner, number, timestamp }: Pick<Header, 'miner' | 'number' | 'timestamp'>) {
    const header = {
      coinbase: createAddressFromString(miner),
      number: BigInt(number),
      timestamp: BigInt(timestamp),
      gasLimit: blockGas,
      baseFeePerGas: 0n,
    }
    return createBlock({ header }, { common: this.#common, skipConsensusFormatValidation: true })
  }
}

function requireCall({ to, data }: FeeMarket1559Tx): void {
  if (to === undefined) throw new Refusal('nobody can create contracts on this chain')
  if (data.length > dataBytesMax) throw new Refusal(`the data has more than ${dataBytesMax} bytes`)
}

/** Contracts see the actor as the sender. The nonce that is used up stays that of the signer. */
async function runAs(vm: VM, options: RunTxOpts, actor: string): Promise<RunTxResult> {
  const signer = options.tx.getSenderAddress()
  const caller = createAddressFromString(actor)
  const tx = Object.create(options.tx, { getSenderAddress: { value: () => caller } })
  const result = await runTx(vm, { ...options, tx, skipNonce: true })
  for (const [address, step] of [
    [caller, -1n],
    [signer, 1n],
  ] as const) {
    const account = (await vm.stateManager.getAccount(address)) ?? new Account()
    account.nonce += step
    await vm.stateManager.putAccount(address, account)
  }
  return result
}

function requireSuccess({ exceptionError, returnValue }: RunTxResult['execResult']): void {
  if (exceptionError === undefined) return
  if (exceptionError.error === 'revert') throw new Refusal('execution reverted', 3, hex(returnValue))
  throw new Refusal(`execution failed: ${exceptionError.error}`)
}

async function rootsOf(transactions: FeeMarket1559Tx[], results: readonly RunTxResult[]) {
  const receipts = new MerklePatriciaTrie()
  const bloom = new Uint8Array(256)
  for (const [i, { receipt }] of results.entries()) {
    await receipts.put(RLP.encode(i), encodeReceipt(receipt, transactions[i]!.type))
    for (const [at, bits] of receipt.bitvector.entries()) bloom[at]! |= bits
  }
  return {
    transactionsRoot: hex(await genTransactionsTrieRoot(transactions)),
    receiptsRoot: hex(receipts.root()),
    logsBloom: hex(bloom),
    gasUsed: quantity(results.at(-1)?.receipt.cumulativeBlockGasUsed ?? 0n),
  }
}

function describe(tx: FeeMarket1559Tx, result: RunTxResult): ExecutedTransaction {
  return {
    hash: hex(tx.hash()),
    from: tx.getSenderAddress().toString(),
    to: tx.to?.toString() ?? null,
    nonce: quantity(tx.nonce),
    input: hex(tx.data),
    gasUsed: quantity(result.totalGasSpent),
    contractAddress: result.createdAddress?.toString() ?? null,
    logs: result.receipt.logs.map(([address, topics, data]) => {
      return { address: hex(address), topics: topics.map(hex), data: hex(data) }
    }),
  }
}
