// Watches the edges during a publication, so that an edge that fails neither stops nor delays it.
//
// An edge counts as failed when its port refuses connections twice in a row, when it has not answered for ten
// seconds, or when it cannot follow the chain.
// A failed edge stays out until the publication ends.

import { type EdgeStatus, edgeApi } from '../../base/api/edge.ts'
import { Fault } from '../../base/fault.ts'
import { delay } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { type EdgeReport, hasProblem, stalledHint } from '../edges/status.ts'
import type { NetworkEdge } from '../network/network-profile.ts'

export interface EdgeMonitor extends Disposable {
  /** Edges that have not failed. */
  live(): readonly NetworkEdge[]
  /** Returns false for an edge that is not watched because only other edges can reach it. */
  hasFailed(address: string): boolean
  /** Returns the edge's latest answer. */
  statusOf(edge: NetworkEdge): EdgeStatus | undefined
  /** Counts the edge as failed. */
  giveUp(edge: NetworkEdge): void
  /** Aborts when the edge fails. */
  signalOf(edge: NetworkEdge): AbortSignal
  /** Size of all content on the edges: it grows while they fetch a site from each other. */
  storedBytes(): number
  /** Throws Fault chain/unreachable if the endpoints of all live edges have stalled, so that waiting is pointless. */
  requireBlocks(): void
}

const intervalMs = 1000
const silenceMaxMs = 10_000
const refusalsMax = 2

/** `reports` has what the edges have just answered. */
export function monitorEdges(
  edges: readonly NetworkEdge[],
  reports: readonly EdgeReport[] = [],
): EdgeMonitor {
  const ended = new AbortController()
  const statuses = new Map(reports.map(({ edge, status }) => [edge, status]))
  const stalled = new Set<NetworkEdge>()
  const failures = new Map(edges.map(edge => [edge, new AbortController()]))
  for (const [edge, failure] of failures) {
    const onStatus = (status: EdgeStatus): void => {
      statuses.set(edge, status)
      if (hasProblem(status, 'stalled')) stalled.add(edge)
      else stalled.delete(edge)
    }
    void untilFailure(edge, ended.signal, onStatus).then(() => {
      if (!ended.signal.aborted) failure.abort(new Error('the edge does not answer any more'))
    })
  }
  const live = (): NetworkEdge[] => edges.filter(edge => !failures.get(edge)!.signal.aborted)
  return {
    live,
    requireBlocks() {
      if (stalled.size === 0 || !live().every(edge => stalled.has(edge))) return
      throw new Fault('chain/unreachable', 'the Ethereum endpoints of the edges deliver no new blocks', {
        meaning:
          'What was sent to the chain takes effect when they do. Until then, visitors get what they got before.',
        hint: stalledHint,
      })
    },
    hasFailed: address => edges.some(edge => edge.address === address && failures.get(edge)!.signal.aborted),
    storedBytes: () => edges.reduce((sum, edge) => sum + (statuses.get(edge)?.content.bytes ?? 0), 0),
    statusOf: edge => statuses.get(edge),
    giveUp: edge => failures.get(edge)!.abort(new Error('the edge is behind the others')),
    signalOf: edge => failures.get(edge)!.signal,
    [Symbol.dispose]: () => ended.abort(),
  }
}

async function untilFailure(
  edge: NetworkEdge,
  ended: AbortSignal,
  onStatus: (status: EdgeStatus) => void,
): Promise<void> {
  let answeredAt = performance.now()
  let refusals = 0
  while (!ended.aborted && refusals < refusalsMax && performance.now() < answeredAt + silenceMaxMs) {
    await delay(intervalMs, ended)
    try {
      const request = { timeoutMs: silenceMaxMs / 2, signal: ended }
      const status = await callEdge(edge, edgeApi.status, request)
      if (status.chain.isOld) return
      onStatus(status)
      answeredAt = performance.now()
      refusals = 0
    } catch (error) {
      refusals = wasRefused(error) ? refusals + 1 : 0
    }
  }
}

function wasRefused(error: unknown): boolean {
  const { cause } = error as Error
  return (cause as NodeJS.ErrnoException | undefined)?.code === 'ECONNREFUSED'
}
