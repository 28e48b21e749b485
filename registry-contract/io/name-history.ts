// The history of one name, from the events of the registry, oldest first.
//
// An edge stores only the present state, so the history comes from an endpoint. If that cannot list all blocks at once,
// edges say which ones to ask for. The changes of a name are numbered, so its record tells whether any is missing.

import { keccak_256 } from '@noble/hashes/sha3.js'
import { toHex, utf8 } from '../../base/bytes.ts'
import type { Fault } from '../../base/fault.ts'
import type { Addresses } from '../deployment/contract-addresses.ts'
import { decodeEvent, type LabelEvent, type NameEvent } from '../names/decode-events.ts'
import { type MinedLog, parseData, parseLogs, parseQuantity } from '../sync/parse-answers.ts'
import {
  logsBetween,
  logsMax,
  logsSince,
  MissingHistory,
  newestLogs,
  noLogs,
  recentLogs,
} from './contract-logs.ts'
import type { Rpc } from './json-rpc.ts'
import { quantity } from './log-reader.ts'

export type NameChange = (NameEvent | LabelEvent) & {
  readonly blockNumber: number
  /** 0 if the endpoint does not return the block's timestamp. */
  readonly blockAt: number
}

/** Low, because looking up a sender takes two requests. */
const sendersMax = 4

export interface HistoryHelp {
  /** Returns the newest blocks with events of the name, as far as an edge knows them. */
  readonly blocks: () => Promise<readonly number[]>
  /** Called if the oldest changes are left out. */
  readonly onMissing?: ((fault: Fault, count: number) => void) | undefined
}

/** Edges never load ethers, so the call is encoded here. */
async function changeCount(rpc: Rpc, { format, contracts }: Addresses, node: string): Promise<number> {
  const data = `0x${toHex(keccak_256(utf8('record(bytes32)')).subarray(0, 4))}${node.slice(2)}`
  const answer = await rpc.call('eth_call', [{ to: contracts.NameRegistry.address, data }, 'latest'])
  const at = 2 + 64 * (format === 1 ? 3 : 4)
  return parseQuantity(
    `0x${parseData(answer, 'record', { bytesMax: 65_536 }).slice(at + 52, at + 64)}`,
    'record',
  )
}

/** Returns the newest changes that have no gap between them. */
async function readChanges(rpc: Rpc, addresses: Addresses, node: string, help: HistoryHelp | undefined) {
  const { address } = addresses.contracts.NameRegistry
  const filter = { address, topics: [null, node] }
  const changesIn = (logs: readonly MinedLog[]) =>
    logs.flatMap(log => {
      const event = log.address === address ? decodeEvent('NameRegistry', log) : undefined
      return event === undefined || !('node' in event) || event.node !== node
        ? []
        : [{ ...(event as NameEvent | LabelEvent), blockNumber: log.blockNumber }]
    })
  if (addresses.builtIn || help === undefined) return changesIn(await logsSince(rpc, addresses, filter))
  const count = await changeCount(rpc, addresses, node)
  let { logs } = await newestLogs(rpc, filter, addresses.deployedAtBlock, 1)
  if (changesIn(logs).length >= count) return changesIn(logs)
  const blocks = await help.blocks()
  const parts = blocks.map(block => logsBetween(rpc, filter, block, block, 1))
  parts.push(blocks.length > 0 ? recentLogs(rpc, filter) : logsSince(rpc, addresses, filter))
  logs = logs.concat(...(await Promise.all(parts.map(part => part.catch(noLogs)))))
  const numbered = new Map(changesIn(logs).map(change => ['sequence' in change && change.sequence, change]))
  const changes = []
  for (let number = count; numbered.has(number); number--) changes.unshift(numbered.get(number)!)
  if (changes.length === count) return changes
  const what = `${count - changes.length} of the name's ${count} changes are missing from its history`
  const message = `${what}: neither ${rpc.host} nor an edge lists them.`
  help.onMissing?.(new MissingHistory(message), count - changes.length)
  return changes
}

/** The changes of a node, oldest first; times only for the newest `timesMax`. Faults: `chain/*`, `bytes/malformed`. */
export async function nameHistory(
  rpc: Rpc,
  addresses: Addresses,
  node: string,
  timesMax: number,
  help?: HistoryHelp,
): Promise<NameChange[]> {
  const changes = await readChanges(rpc, addresses, node, help)
  const timeless = changes.length - timesMax
  const times = new Map<number, Promise<number>>()
  const timeOf = (block: number): Promise<number> =>
    times.getOrInsertComputed(block, () => blockTime(rpc, block))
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
  help?: HistoryHelp,
): Promise<ContentChange[]> {
  const own = await contentChanges(rpc, addresses, node, help)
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
  help?: HistoryHelp,
): Promise<string[]> {
  const changes = await contentChanges(rpc, addresses, node, help)
  const wanted = changes.filter(({ contenthash }) => isWanted(contenthash)).slice(-sendersMax)
  return Promise.all(wanted.map(change => senderOf(rpc, addresses, node, change)))
}

/** Returns the contents of a name since its last registration, oldest first, and the time of the last change. */
export async function contenthashHistory(
  rpc: Rpc,
  addresses: Addresses,
  node: string,
  help?: HistoryHelp,
): Promise<{ contenthashes: string[]; changedAt: number }> {
  const changes = await contentChanges(rpc, addresses, node, help)
  const last = changes.at(-1)
  return {
    contenthashes: changes.map(({ contenthash }) => contenthash),
    changedAt: last === undefined ? 0 : await blockTime(rpc, last.blockNumber),
  }
}

async function contentChanges(rpc: Rpc, addresses: Addresses, node: string, help: HistoryHelp | undefined) {
  let missing: [Fault, number] | undefined
  // The first change of a name is its registration.
  const onMissing = (fault: Fault, count: number): void =>
    void (missing = count > 1 ? [fault, count] : undefined)
  const changes = await readChanges(rpc, addresses, node, help && { ...help, onMissing })
  const registered = changes.findLastIndex(({ event }) => /^Name(Registered|Assigned)$/.test(event))
  const own = changes.slice(registered + 1).filter(change => change.event === 'ContenthashChanged')
  if (missing === undefined || registered >= 0) return own
  if (own.length === 0) throw missing[0]
  help?.onMissing?.(...missing)
  return own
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
  const index = parseLogs(raw, logsMax).findIndex(log => {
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
