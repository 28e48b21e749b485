// The history of one name, from the events of the registry, oldest first.
//
// An edge stores only the present state, so the history comes from an endpoint. If that lists the events of few blocks
// at a time, edges say which blocks to ask for.

import { type Fault, isFault } from '../../base/fault.ts'
import { isEdgeUrls } from '../built-in/edge-urls.ts'
import type { Addresses } from '../deployment/contract-addresses.ts'
import { decodeEvent, type LabelEvent, type NameEvent } from '../names/decode-events.ts'
import { type MinedLog, parseData, parseLogs, parseQuantity } from '../sync/parse-answers.ts'
import type { Rpc } from './json-rpc.ts'
import { createLogReader, quantity } from './log-reader.ts'

export type NameChange = (NameEvent | LabelEvent) & {
  readonly blockNumber: number
  /** 0 if the endpoint does not return the block's timestamp. */
  readonly blockAt: number
}

/** Twenty years of hourly changes. */
const changesMax = 200_000
/** A command should not take more than about a minute. */
const requestsMax = 1000

/** Low, because looking up a sender takes two requests. */
const sendersMax = 4

function logsOf(rpc: Rpc, filter: object, from: number, to: number): Promise<MinedLog[]> {
  return createLogReader(rpc).read({ filter, from, to, logsMax: changesMax, requestsMax })
}

/** Returns all logs of a filter from this block on, oldest first. Faults: `chain/unreachable`, `bytes/malformed`. */
export async function logsSince(rpc: Rpc, filter: object, from: number): Promise<MinedLog[]> {
  if (isEdgeUrls(rpc.url)) {
    // The built-in chain takes any range, and refuses only too many logs.
    const answer = await rpc.request('eth_getLogs', [
      { ...filter, fromBlock: quantity(from), toBlock: 'latest' },
    ])
    if ('result' in answer) return parseLogs(answer.result, changesMax)
  }
  const height = parseQuantity(await rpc.call('eth_blockNumber', []), 'block number')
  return logsOf(rpc, filter, Math.min(from, height), height)
}

/** The newest blocks with events of a name. Called if the endpoint cannot list all events: `why`. */
export type BlocksOf = (why: Fault) => Promise<readonly number[]>

/** All changes of a node, oldest first; times only for the newest `timesMax`. Faults as above, and of `blocksOf`. */
export async function nameHistory(
  rpc: Rpc,
  addresses: Addresses,
  node: string,
  timesMax: number,
  blocksOf?: BlocksOf,
): Promise<NameChange[]> {
  const { address } = addresses.contracts.NameRegistry
  const filter = { address, topics: [null, node] }
  const logs = await logsSince(rpc, filter, addresses.deployedAtBlock).catch(async error => {
    if (!isFault(error, 'chain/unreachable') || blocksOf === undefined) throw error
    const blocks = [...(await blocksOf(error))].sort((a, b) => a - b)
    return (await Promise.all(blocks.map(block => logsOf(rpc, filter, block, block)))).flat()
  })
  const changes = logs.flatMap(log => {
    const event = log.address === address ? decodeEvent('NameRegistry', log) : undefined
    return event === undefined || !('node' in event) || event.node !== node
      ? []
      : [{ ...(event as NameEvent | LabelEvent), blockNumber: log.blockNumber }]
  })
  const timeless = changes.length - timesMax
  const times = new Map<number, Promise<number>>()
  const timeOf = (block: number): Promise<number> => {
    if (!times.has(block)) times.set(block, blockTime(rpc, block))
    return times.get(block)!
  }
  return Promise.all(
    changes.map(async (change, i) => {
      return { ...change, blockAt: i < timeless ? 0 : await timeOf(change.blockNumber) }
    }),
  )
}

export interface ContentChange {
  /** EIP-1577 format; `0x` if the change left the name without content. */
  readonly contenthash: string
  readonly blockNumber: number
  readonly blockAt: number
  readonly sender: string
}

/** The changes of a name's content since its last registration, newest first, at most `countMax`. Faults as above. */
export async function contentHistory(
  rpc: Rpc,
  addresses: Addresses,
  node: string,
  countMax: number,
  blocksOf?: BlocksOf,
): Promise<ContentChange[]> {
  const own = await contentChanges(rpc, addresses, node, blocksOf)
  return Promise.all(
    own
      .slice(-countMax)
      .reverse()
      .map(async ({ contenthash, sequence, blockNumber }) => {
        const [blockAt, sender] = await Promise.all([
          blockTime(rpc, blockNumber),
          senderOf(rpc, addresses, node, { blockNumber, sequence }),
        ])
        return { contenthash, blockNumber, blockAt, sender }
      }),
  )
}

/** Returns the accounts that last gave a name a wanted content since its last registration. Faults as above. */
export async function contentSenders(
  rpc: Rpc,
  addresses: Addresses,
  node: string,
  isWanted: (contenthash: string) => boolean,
  blocksOf?: BlocksOf,
): Promise<string[]> {
  const changes = await contentChanges(rpc, addresses, node, blocksOf)
  const wanted = changes.filter(({ contenthash }) => isWanted(contenthash)).slice(-sendersMax)
  return Promise.all(wanted.map(change => senderOf(rpc, addresses, node, change)))
}

/** Returns the contents of a name since its last registration, oldest first, and the time of the last change. */
export async function contenthashHistory(
  rpc: Rpc,
  addresses: Addresses,
  node: string,
  blocksOf?: BlocksOf,
): Promise<{ contenthashes: string[]; changedAt: number }> {
  const changes = await contentChanges(rpc, addresses, node, blocksOf)
  const last = changes.at(-1)
  return {
    contenthashes: changes.map(({ contenthash }) => contenthash),
    changedAt: last === undefined ? 0 : await blockTime(rpc, last.blockNumber),
  }
}

async function contentChanges(rpc: Rpc, addresses: Addresses, node: string, blocksOf: BlocksOf | undefined) {
  const changes = await nameHistory(rpc, addresses, node, 0, blocksOf)
  const registered = changes.findLastIndex(({ event }) => /^Name(Registered|Assigned)$/.test(event))
  return changes.slice(registered + 1).filter(change => change.event === 'ContenthashChanged')
}

/** The account that sent the transaction with this change. */
async function senderOf(
  rpc: Rpc,
  { contracts }: Addresses,
  node: string,
  change: { readonly blockNumber: number; readonly sequence: number },
): Promise<string> {
  const { address } = contracts.NameRegistry
  const [fromBlock, toBlock] = [quantity(change.blockNumber), quantity(change.blockNumber)]
  const raw = await rpc.call('eth_getLogs', [{ address, topics: [null, node], fromBlock, toBlock }])
  const index = parseLogs(raw, changesMax).findIndex(log => {
    const event = decodeEvent('NameRegistry', log)
    return event !== undefined && 'sequence' in event && event.sequence === change.sequence
  })
  const { transactionHash } = ((raw as unknown[])[index] ?? {}) as { transactionHash?: unknown }
  const hash = parseData(transactionHash, 'transaction hash', { bytes: 32 })
  const sent = (await rpc.call('eth_getTransactionByHash', [hash])) as { from?: unknown } | null
  return parseData(sent?.from, 'sender', { bytes: 20 })
}

/** Returns undefined for a block that the endpoint does not have. */
export async function blockHash(rpc: Rpc, number: number): Promise<string | undefined> {
  const block = await rpc.call('eth_getBlockByNumber', [quantity(number), false])
  const { hash } = (block ?? {}) as { hash?: unknown }
  return hash === undefined ? undefined : parseData(hash, 'block hash', { bytes: 32 })
}

/** Returns ms since the epoch, or 0 if the endpoint does not report the time. */
export async function blockTime(rpc: Rpc, number: number): Promise<number> {
  const block = await rpc.call('eth_getBlockByNumber', [quantity(number), false])
  const { timestamp } = (block ?? {}) as { timestamp?: unknown }
  return timestamp === undefined ? 0 : parseQuantity(timestamp, 'time') * 1000
}
