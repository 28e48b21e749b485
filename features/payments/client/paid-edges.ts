// What an owner can know about the edges that may be paid: their entries, their prices, and what others report of them.

import { edgeApi, type RegisteredEdge } from '../../../base/api/edge.ts'
import { withoutFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { inBatches } from '../../../client/edges/in-batches.ts'
import { listEdges } from '../../../client/edges/registry-from-edges.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import type { Candidate } from '../../../registry-contract/payments/choose-edges.ts'
import type { EntryOnChain, PaymentContracts } from '../../../registry-contract/payments/io/read-payments.ts'
import { type Prices, pricesFromJson } from '../../../registry-contract/payments/prices.ts'
import { checkReport } from '../../../registry-contract/payments/usage-report.ts'
import { paymentApi } from '../api.ts'

export interface PaidEdge extends RegisteredEdge, EntryOnChain {
  readonly address: string
}

const timeoutMs = 5000
/** One of three edges may lie about another one. */
const peerCount = 3
/** Score of an unknown edge. */
const neutralScore = 0.6

/** Returns all registered edges, oldest first. Faults of the chain. */
export async function paidEdges(chain: OpenChain, contracts: PaymentContracts): Promise<PaidEdge[]> {
  const edges = await inBatches(await listEdges(chain), async edge => ({
    ...edge,
    ...(await contracts.entryOf(edge.peerKey, edge.owner)),
    address: edge.addresses[0] ?? '',
  }))
  return edges.filter(({ entry }) => entry !== 0).sort((a, b) => a.entry - b.entry)
}

/** An edge that does not answer has no prices. */
async function pricesOf(edge: PaidEdge, periodS: number): Promise<Prices> {
  const query = {
    from: Math.floor(Date.now() / 1000) - 3 * periodS,
    until: Number.MAX_SAFE_INTEGER,
  }
  try {
    const { reports } = await callEdge(edge, paymentApi.reports, { query, timeoutMs })
    const own = reports.findLast(report => (report as Partial<PaidEdge> | null)?.peerKey === edge.peerKey)
    return own === undefined ? {} : pricesFromJson(checkReport(own).prices)
  } catch (error) {
    return withoutFault(error) ?? {}
  }
}

/** Returns the median of what the oldest other edges say about this one. It is 0 if the edge fails their audits. */
export async function scoreOf(edge: PaidEdge, all: readonly PaidEdge[], suffix: string): Promise<number> {
  // The suffix is a name that always exists. Its explanation lists the edges near the client, and those left out.
  const call = { query: { name: `${suffix}.`, client: edge.address }, timeoutMs }
  const peers = all
    .filter(({ owner }) => owner !== edge.owner)
    .sort((a, b) => Number(a.isLapsed ?? false) - Number(b.isLapsed ?? false))
    .slice(0, peerCount)
  const answers = await Promise.all(
    peers.map(other => callEdge(other, edgeApi.why, call).catch(withoutFault)),
  )
  const scores = answers
    .flatMap(answer => answer?.candidates.find(({ address }) => address === edge.address) ?? [])
    .map(({ reputation }) => (reputation.excluded ? 0 : reputation.score))
    .sort((a, b) => a - b)
  return scores[scores.length >> 1] ?? neutralScore
}

export async function examine(
  edge: PaidEdge,
  all: readonly PaidEdge[],
  periodS: number,
  suffix: string,
): Promise<PaidEdge & Candidate> {
  const prices = await pricesOf(edge, periodS)
  return { ...edge, prices, score: Object.keys(prices).length === 0 ? 0 : await scoreOf(edge, all, suffix) }
}
