// The JSON-RPC methods that read the built-in chain. daemon/chain/ adds a few, and decides who may call them.

import { createAddressFromString } from '@ethereumjs/util'
import * as v from 'valibot'
import { toHex } from '../../../base/bytes.ts'
import { latestLogsMethod, subjectsMax } from '../../io/read-names.ts'
import { teamMethod } from '../../io/read-team.ts'
import { eventsAboutDomain } from '../../names/events-about-domain.ts'
import { dataBytesMax, type Evm, gasMax, type Header, Nodes, Refusal } from '../evm.ts'
import {
  logBytesMax,
  type NewestFilter,
  newestFilterSchema,
  newestMethod,
  type PastTransaction,
} from '../newest-transactions.ts'
import type { ChainTeam } from './chain-team.ts'
import type { MinedTransaction, StateDatabase } from './state-database.ts'

const logsMax = 5000
/** A proof of 50 names needs fewer. */
const slotsMax = 1024

const digits = (pattern: string) =>
  v.pipe(v.string(), v.regex(new RegExp(`^0x${pattern}$`, 'i')), v.toLowerCase())
const address = digits('[0-9a-f]{40}')
const hash = digits('[0-9a-f]{64}')
const data = v.pipe(
  digits(`[0-9a-f]{0,${2 * dataBytesMax}}`),
  v.check(text => text.length % 2 === 0),
)
const tag = v.optional(
  v.union([v.picklist(['latest', 'safe', 'finalized', 'pending', 'earliest']), digits('[0-9a-f]{1,12}')]),
  'latest',
)
const oneOrMore = (item: typeof address) =>
  v.nullish(
    v.union([
      v.pipe(
        item,
        v.transform(one => [one]),
      ),
      v.pipe(v.array(item), v.maxLength(100)),
    ]),
    [],
  )
const nobody = `0x${'00'.repeat(20)}`
const call = v.object({
  from: v.optional(address, nobody),
  to: address,
  data: v.optional(data),
  input: v.optional(data),
})
const filter = v.object({
  fromBlock: tag,
  toBlock: tag,
  blockHash: v.optional(hash),
  address: oneOrMore(address),
  topics: v.optional(v.pipe(v.array(oneOrMore(hash)), v.maxLength(4)), []),
})

const quantity = (value: number | bigint): string => `0x${value.toString(16)}`

function paramsOf<const Items extends v.TupleItems>(params: readonly unknown[], ...items: Items) {
  const result = v.safeParse(v.tuple(items), params, { abortEarly: true })
  if (result.success) return result.output
  throw new Refusal(`the parameter ${v.getDotPath(result.issues[0])} is not valid`, -32602)
}

export interface ChainView {
  readonly chainId: number
  readonly team: ChainTeam
  readonly evm: Evm
  readonly database: StateDatabase
  /** Last confirmed block. Later ones are visible only in the `pending` state. */
  readonly height: number
  /** In seconds since the epoch. */
  readonly time: number
}

export class ReadMethods {
  readonly #view: ChainView
  readonly #database: StateDatabase
  readonly #nodes: Nodes

  constructor(view: ChainView) {
    this.#view = view
    this.#database = view.database
    this.#nodes = new Nodes(view.database.node)
  }

  /** Throws a Refusal. */
  async answer(method: string, params: readonly unknown[]): Promise<unknown> {
    const { chainId, evm, height, team } = this.#view
    switch (method) {
      case 'eth_chainId':
        return quantity(chainId)
      case 'eth_blockNumber':
        return quantity(height)
      case 'eth_coinbase':
        return this.#headerAt('pending').miner
      case 'eth_gasPrice':
      case 'eth_maxPriorityFeePerGas':
      case 'eth_getBalance':
        return '0x0'
      case 'eth_getBlockByNumber': {
        const [at, isFull] = paramsOf(params, tag, v.optional(v.boolean()))
        return this.#block(this.#numberOf(at), isFull)
      }
      case 'eth_getBlockByHash': {
        const [wanted, isFull] = paramsOf(params, hash, v.optional(v.boolean()))
        return this.#block(this.#database.numberOf(wanted), isFull)
      }
      case 'eth_getTransactionByHash':
      case 'eth_getTransactionReceipt': {
        const found = this.#database.transaction(paramsOf(params, hash)[0])
        if (found === undefined || found.number > height) return null
        return method === 'eth_getTransactionByHash' ? this.#transaction(found) : this.#receipt(found)
      }
      case 'eth_getLogs':
        return this.#logs(paramsOf(params, filter)[0])
      case teamMethod: {
        const [at, known, domain] = paramsOf(params, tag, v.nullish(hash), v.nullish(v.string()))
        const all = await team.eventsAfter(
          known ?? undefined,
          at === 'pending' ? this.#database.height() : height,
        )
        return domain && all.from === 0 ? { ...all, events: eventsAboutDomain(all.events, domain) } : all
      }
      case latestLogsMethod: {
        const [contract, subjects] = paramsOf(
          params,
          address,
          v.pipe(v.array(hash), v.maxLength(subjectsMax)),
        )
        return this.#database.latestLogs(contract, subjects, height)
      }
      case newestMethod:
        return this.#newest(paramsOf(params, newestFilterSchema)[0])
      case 'eth_getCode':
      case 'eth_getTransactionCount': {
        const [account, at] = paramsOf(params, address, tag)
        const state = evm.state(this.#nodes, this.#headerAt(at).stateRoot)
        const key = createAddressFromString(account)
        if (method === 'eth_getCode') return `0x${toHex(await state.getCode(key))}`
        return quantity((await state.getAccount(key))?.nonce ?? 0n)
      }
      case 'eth_getProof': {
        const slots = v.pipe(v.array(digits('[0-9a-f]{1,64}')), v.maxLength(slotsMax))
        const [contract, wanted, at] = paramsOf(params, address, slots, tag)
        return evm.proof(this.#nodes, this.#headerAt(at).stateRoot, contract, wanted)
      }
      case 'eth_call':
      case 'eth_estimateGas': {
        const [{ from, to, input = '0x', data = input }, at] = paramsOf(params, call, tag)
        // A dry run asks for an estimate without a sender.
        const actor = method === 'eth_call' || from === nobody ? from : await team.actorOf({ from, to, data })
        const result = await evm.call(this.#nodes, this.#headerAt(at), { from: actor ?? from, to, data })
        if (method === 'eth_call') return result.data
        // Gas is free, so the estimate is generous. Wallets add a fifth to it.
        return quantity(Math.min(Math.ceil(1.25 * result.gas) + 50_000 + 8 * data.length, 0.8 * gasMax))
      }
      default:
        throw new Refusal('the built-in chain has no such method', -32601)
    }
  }

  #newest(filter: NewestFilter): PastTransaction[] {
    const database = this.#database
    const before = Math.min(filter.before, this.#view.height + 1)
    return database.newestBlocks({ ...filter, before }).flatMap(block => {
      const at = 1000 * Number(database.header(block)!.timestamp)
      const logs = database.logs({ from: block, to: block, addresses: [], topics: [] }, logsMax)
      return database
        .transactionsIn(block)
        .toReversed()
        .map(({ hash, from, to, input }) => ({
          block,
          at,
          from,
          to,
          input: input.slice(0, 10 + 2 * 64),
          logs: logs.flatMap(({ transactionHash, address, topics, data }) =>
            transactionHash === hash ? { address, topics, data: data.slice(0, 2 + 2 * logBytesMax) } : [],
          ),
        }))
    })
  }

  #numberOf(at: string): number {
    if (at.startsWith('0x')) return Number(at)
    return at === 'earliest' ? 0 : this.#view.height
  }

  #headerAt(at: string): Header {
    const { height, time } = this.#view
    if (at === 'pending')
      return { ...this.#database.header(this.#database.height())!, timestamp: quantity(time) }
    const number = this.#numberOf(at)
    const header = number <= height ? this.#database.header(number) : undefined
    if (header === undefined) throw new Refusal('unknown block')
    return header
  }

  #block(number: number | undefined, isFull = false): object | null {
    const header = number !== undefined && number <= this.#view.height && this.#database.header(number)
    if (!header) return null
    const mined = this.#database.transactionsIn(number)
    return {
      ...header,
      uncles: [],
      transactions: mined.map(one => (isFull ? this.#transaction(one) : one.hash)),
    }
  }

  #placeOf({ number, position }: MinedTransaction) {
    const blockHash = this.#database.header(number)!.hash
    return { blockHash, blockNumber: quantity(number), transactionIndex: quantity(position), type: '0x2' }
  }

  #transaction(mined: MinedTransaction): object {
    const { hash, from, to, nonce, input } = mined
    return { hash, from, to, nonce, input, value: '0x0', ...this.#placeOf(mined) }
  }

  /** A transaction that fails is in no block. */
  #receipt(mined: MinedTransaction): object {
    const { hash, number, from, to, gasUsed, contractAddress } = mined
    const all = this.#database.logs({ from: number, to: number, addresses: [], topics: [] }, logsMax)
    const logs = all.filter(({ transactionHash }) => transactionHash === hash)
    const outcome = { status: '0x1', gasUsed, effectiveGasPrice: '0x0', contractAddress, logs }
    return { transactionHash: hash, from, to, ...outcome, ...this.#placeOf(mined) }
  }

  #logs({ fromBlock, toBlock, blockHash, address, topics }: v.InferOutput<typeof filter>): object[] {
    const { height } = this.#view
    const only = blockHash === undefined ? undefined : (this.#database.numberOf(blockHash) ?? height + 1)
    if (only !== undefined && only > height) throw new Refusal('unknown block')
    const [from, to] = [only ?? this.#numberOf(fromBlock), only ?? Math.min(this.#numberOf(toBlock), height)]
    const logs = this.#database.logs({ from, to, addresses: address, topics }, logsMax + 1)
    if (logs.length > logsMax) throw new Refusal(`the query has more than ${logsMax} results`, -32005)
    return logs
  }
}
