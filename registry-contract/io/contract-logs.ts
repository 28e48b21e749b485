// Reads the events of the network's contracts for commands. Free endpoints list few blocks at a time, refuse old ones,
// or silently leave them out (docs/open-networks/endpoints.md).

import { Fault, isFault } from '../../base/fault.ts'
import { historyVariable, wantsFullHistory } from '../../base/io/environment-variables.ts'
import { isEdgeUrls } from '../built-in/edge-urls.ts'
import type { Addresses } from '../deployment/contract-addresses.ts'
import { type MinedLog, parseLogs, parseQuantity } from '../sync/parse-answers.ts'
import type { Rpc } from './json-rpc.ts'
import { createLogReader, quantity, readNewest } from './log-reader.ts'

/** Twenty years of hourly changes. */
export const logsMax = 200_000
/** A command should not take more than about a minute. */
const scanRequestsMax = 1000
/** More than edges lag, and fewer than the 60 that the strictest known endpoint keeps. */
const recentBlocks = 50
const recentRequestsMax = 5

export const archiveHint = `Use an endpoint that keeps all events, and set ${historyVariable}=full.`

/** History that neither an edge nor the endpoint has. */
export class MissingHistory extends Fault {
  constructor(what: string) {
    const meaning = 'Edges keep only the present state, and the endpoint does not list these old events.'
    super('chain/unreachable', what, { meaning, hint: archiveHint })
  }
}

/** Returns the limit on requests for old events, which the user may have raised. */
export const requestsOr = (usual: number): number => (wantsFullHistory() ? scanRequestsMax : usual)

export const heightAt = async (rpc: Rpc): Promise<number> =>
  parseQuantity(await rpc.call('eth_blockNumber', []), 'block number')

/** Faults: `chain/unreachable`, `bytes/malformed`. */
export function logsBetween(rpc: Rpc, filter: object, from: number, to: number, requestsMax: number) {
  return createLogReader(rpc).read({ filter, from, to, logsMax, requestsMax })
}

/** Whether the endpoint lists the event of the NameRegistry's constructor. The first deployment had none. */
export async function keepsHistory(rpc: Rpc, { format, builtIn, contracts }: Addresses): Promise<boolean> {
  if (builtIn !== undefined || format !== 2) return true
  const { address, blockNumber } = contracts.NameRegistry
  return (
    (await readNewest(rpc, { filter: { address }, from: blockNumber, to: blockNumber, logsMax }, 1)).logs
      .length > 0
  )
}

/**
 * Returns all logs of a filter from this block on, oldest first. In an open network, the work grows with the age of the
 * chain, so this is for the time in which no edge answers. Faults: `chain/unreachable`, `bytes/malformed`.
 */
export async function logsSince(
  rpc: Rpc,
  addresses: Addresses,
  filter: object,
  requestsMax = scanRequestsMax,
): Promise<MinedLog[]> {
  const from = addresses.deployedAtBlock
  if (isEdgeUrls(rpc.url)) {
    // The built-in chain takes any range, and refuses only too many logs.
    const answer = await rpc.request('eth_getLogs', [
      { ...filter, fromBlock: quantity(from), toBlock: 'latest' },
    ])
    if ('result' in answer) return parseLogs(answer.result, logsMax)
  }
  const [height, isComplete] = await Promise.all([heightAt(rpc), keepsHistory(rpc, addresses)])
  const unlisted = (what: string): Fault =>
    new Fault('chain/unreachable', what, {
      meaning: 'Too few edges have supplied this list, so it must come from all events since the deployment.',
      hint: 'Check that this machine reaches the edges of the network, or use an endpoint that keeps all events.',
    })
  if (!isComplete) throw unlisted(`${rpc.host} does not list old events.`)
  return logsBetween(rpc, filter, Math.min(from, height), height, requestsMax).catch(error => {
    throw isFault(error, 'chain/unreachable') && !addresses.builtIn ? unlisted(error.message) : error
  })
}

/** Returns the newest logs that a fixed number of requests yields, and whether they reach back to `from`. */
export async function newestLogs(rpc: Rpc, filter: object, from: number, requestsMax: number) {
  const to = await heightAt(rpc)
  return readNewest(rpc, { filter, from: Math.min(from, to), to, logsMax }, requestsOr(requestsMax))
}

/** Returns the logs that edges may not have read yet, as far as the endpoint lists them. `from` extends the look. */
export async function recentLogs(rpc: Rpc, filter: object, from = Number.POSITIVE_INFINITY) {
  const to = await heightAt(rpc)
  const range = { filter, from: Math.max(0, Math.min(from, to - recentBlocks)), to, logsMax }
  return (await readNewest(rpc, range, recentRequestsMax)).logs
}

/** For `catch`, where another source can supply what an endpoint refuses. */
export function noLogs(error: unknown): MinedLog[] {
  if (isFault(error, 'chain/unreachable')) return []
  throw error
}
