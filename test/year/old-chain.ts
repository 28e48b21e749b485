// Lets anvil's chain grow by months of empty blocks at once, which would take hours to mine.
//
// Anvil loads one block with a far higher number, and mines on from there. So contracts, proofs and later blocks are
// real. The blocks in between are made up on request: each has a valid hash, but only the first has its true parent.

import { quantity } from '../../registry-contract/io/log-reader.ts'
import { encodeHeader, readHeader } from '../../registry-contract/proofs/block-header.ts'
import { blocksPerDay } from './endpoint-models.ts'

export interface Reply {
  readonly result?: unknown
  readonly error?: { readonly code: number; readonly message: string }
}

type Header = Readonly<Record<string, string>>

export const blockS = 86_400 / blocksPerDay
/** Edges follow the parents of the newest blocks. */
const minedAfterGap = 130

export class OldChain {
  readonly #url: string
  readonly #gaps: { readonly after: Header; readonly end: number }[] = []
  readonly #madeUp = new Map<unknown, Header>()

  constructor(url: string) {
    this.#url = url
  }

  async height(): Promise<number> {
    return Number(await this.#call('eth_blockNumber'))
  }

  async answer(method: string, params: readonly unknown[]): Promise<Reply> {
    const [first] = params
    if (method === 'eth_getBlockByNumber' && this.#gapAt(first))
      return { result: this.#emptyBlock(this.#gapAt(first)!.after, Number(first)) }
    if (method === 'eth_getBlockByHash' && this.#madeUp.has(first)) return { result: this.#madeUp.get(first) }
    if (method === 'eth_getLogs' && this.#madeUp.has((first as Header)['blockHash'])) return { result: [] }
    const withRealBlocks = params.map(param => this.#gapAt(param)?.after['number'] ?? param)
    return this.#send(method, withRealBlocks)
  }

  /** Nothing else may use the node meanwhile. */
  async passDays(days: number): Promise<void> {
    const after = (await this.#call('eth_getBlockByNumber', 'latest', false)) as Header
    const end = Number(after['number']) + days * blocksPerDay - minedAfterGap
    const header = this.#emptyBlock(after, end)
    const block = {
      number: header['number'],
      timestamp: header['timestamp'],
      beneficiary: header['miner'],
      gas_limit: Number(header['gasLimit']),
      basefee: Number(header['baseFeePerGas']),
      difficulty: '0x0',
      prevrandao: header['mixHash'],
      blob_excess_gas_and_price: { excess_blob_gas: 0, blob_gasprice: 1 },
      slot_num: 0,
    }
    const blocks = [{ header, transactions: [], ommers: [] }]
    const state = { block, blocks, best_block_number: end, accounts: {}, transactions: [] }
    await this.#call('anvil_loadState', `0x${Buffer.from(JSON.stringify(state)).toString('hex')}`)
    this.#gaps.push({ after, end })
    await this.#call('evm_setTime', Number(header['timestamp']))
    await this.#call('anvil_mine', minedAfterGap, blockS)
  }

  #gapAt(block: unknown) {
    const number = typeof block === 'string' && block.length <= 12 ? Number(block) : Number.NaN
    return this.#gaps.find(({ after, end }) => number > Number(after['number']) && number < end)
  }

  #emptyBlock(after: Header, number: number): Header {
    const timestamp = quantity(Number(after['timestamp']) + (number - Number(after['number'])) * blockS)
    const fields = { ...after, number: quantity(number), timestamp, parentHash: after['hash']! }
    const header = { ...fields, hash: readHeader(encodeHeader(fields)).hash }
    this.#madeUp.set(header.hash, header)
    return header
  }

  async #send(method: string, params: readonly unknown[]): Promise<Reply> {
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })
    const headers = { 'content-type': 'application/json' }
    return (await (await fetch(this.#url, { method: 'POST', headers, body })).json()) as Reply
  }

  async #call(method: string, ...params: unknown[]): Promise<unknown> {
    const { error, result } = await this.#send(method, params)
    if (error !== undefined) throw new Error(`${method}: ${error.message}`)
    return result
  }
}
