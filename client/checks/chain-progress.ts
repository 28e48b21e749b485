// Finds out whether a change on a public chain would reach the edges, for `inxt doctor` and before a publication.

import type { EdgeStatus } from '../../base/api/edge.ts'
import { Fault } from '../../base/fault.ts'
import { poll } from '../../base/io/poll.ts'
import { listed } from '../../base/text/counted.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { knownChain } from '../../registry-contract/deployment/known-chains.ts'
import { createChain } from '../../registry-contract/io/chain-endpoint.ts'
import { minesOnDemand } from '../../registry-contract/io/mines-on-demand.ts'
import { blockAgeLimits } from '../../registry-contract/sync/chain-pace.ts'
import { hasProblem, stalledHint } from '../edges/status.ts'
import { durationText } from '../operations/duration-text.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

export interface Obstacle {
  readonly what: string
  readonly hint: string
}

type Chain = Pick<OpenChain, 'rpc' | 'addresses'>

/** Returns an obstacle if so many edges have old or incomplete chain data that fewer than `copies` are left. */
export function laggingEdges(statuses: readonly EdgeStatus[], copies: number): Obstacle | undefined {
  const lagging = statuses.filter(status => hasProblem(status, 'stalled') || hasProblem(status, 'endpoint'))
  if (lagging.length === 0) return undefined
  const addresses = lagging.map(({ address }) => address)
  // Edges also copy to those that this machine cannot reach.
  const others = statuses.flatMap(status =>
    lagging.includes(status) ? [] : [status.address, ...status.serving],
  )
  const left = new Set(others).difference(new Set(addresses)).size
  if (left >= copies) return undefined
  const cause = lagging.every(status => hasProblem(status, 'stalled'))
    ? 'deliver no new blocks'
    : 'fail, lag or omit events'
  const [verb, their] = lagging.length === 1 ? ['has', 'its'] : ['have', 'their']
  const who = `${printableText(listed(addresses))} ${verb} not caught up with the chain`
  const need = left === 0 ? '' : `, and a publication needs ${copies} edges that have`
  return {
    what: `${who}, because ${their} Ethereum endpoints ${cause}${need}`,
    hint: left === 0 ? stalledHint : `${stalledHint} To publish anyway, add --copies ${left}.`,
  }
}

/**
 * Returns an obstacle if the endpoint that this command uses has stopped following the chain. Read `statuses` first.
 * Faults: chain/*.
 */
export async function frozenEndpoint(
  { rpc, addresses }: Chain,
  statuses: readonly EdgeStatus[],
  timing = { date: Date.now, poll },
): Promise<Obstacle | undefined> {
  if (addresses.builtIn !== undefined) return undefined
  const { name, blockMs } = knownChain(addresses.chainId)
  const { lateMs, stalledMs } = blockAgeLimits(name === undefined ? 0 : blockMs)
  const newest = () => createChain(rpc).block('latest')
  const block = await newest()
  if (block === undefined || timing.date() - block.minedAt < stalledMs) return undefined
  const isSaidByHalf = (says: (status: EdgeStatus) => boolean): boolean =>
    statuses.length > 0 && 2 * statuses.filter(says).length >= statuses.length
  if (!isSaidByHalf(status => hasProblem(status, 'stalled') && status.chain.height >= block.number)) {
    const isRegular = name !== undefined && !(await minesOnDemand([rpc]))
    if (!isRegular && !isSaidByHalf(({ chain }) => chain.height > block.number)) return undefined
    // The clock of this machine may be wrong.
    const hasMoved = async (): Promise<boolean> => (await newest())?.number !== block.number
    if (await timing.poll({ withinMs: lateMs, pauseMs: 1000, pauseMsMax: 4000 }, hasMoved)) return undefined
  }
  return {
    what: `the newest block at ${rpc.host}, ${block.number}, is ${durationText(timing.date() - block.minedAt)} old`,
    hint: 'Unless the chain itself has stopped, use another endpoint: --rpc URL for a command, chain.rpc for an edge.',
  }
}

/** Faults: chain/*. */
export async function requireProgress(
  chain: Chain,
  statuses: readonly EdgeStatus[],
  copies: number,
): Promise<void> {
  const obstacle = laggingEdges(statuses, copies) ?? (await frozenEndpoint(chain, statuses))
  if (obstacle === undefined) return
  throw new Fault('chain/unreachable', obstacle.what, {
    meaning: 'A new version could not be confirmed. Nothing was sent, and the site is unchanged.',
    hint: obstacle.hint,
  })
}
