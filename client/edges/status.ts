// The state of a network as its edges report it.

import { type EdgeStatus, edgeApi, type ProblemKind } from '../../base/api/edge.ts'
import { Fault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { isLeftOut } from '../checks/named-edges.ts'
import type { Network, NetworkEdge } from '../network/network-profile.ts'

export interface EdgeReport {
  readonly edge: NetworkEdge
  /** Undefined if the edge did not answer. */
  readonly status: EdgeStatus | undefined
}

const timeoutMs = 3000

export const stalledHint =
  'Unless the chain itself has stopped, their operators must add working endpoints to chain.rpc. `inxt doctor` shows ' +
  'the problem of each edge.'

export function hasProblem({ problems }: Pick<EdgeStatus, 'problems'>, kind: ProblemKind): boolean {
  return problems?.some(problem => problem.kind === kind) ?? false
}

/** Requests the status of every edge of the network, all at the same time. */
export function edgeReports({ edges }: Pick<Network, 'edges'>): Promise<EdgeReport[]> {
  return Promise.all(
    edges.map(async edge => ({
      edge,
      status: await callEdge(edge, edgeApi.status, { timeoutMs }).catch(() => undefined),
    })),
  )
}

/** The edges that answer now. Fault net/unreachable if none does. */
export async function liveEdges(network: Pick<Network, 'edges'>): Promise<readonly NetworkEdge[]> {
  return requireLive(await edgeReports(network)).map(({ edge }) => edge)
}

/**
 * Returns the edges that answered, without those that have a wrong clock or an old chain. Those that refuse uploads
 * come last, after those that are slow or out of DNS. Throws Fault net/unreachable if none answered.
 */
export function requireLive(
  reports: readonly EdgeReport[],
): (EdgeReport & { readonly status: EdgeStatus })[] {
  const live = reports.flatMap(({ edge, status }) => (status === undefined ? [] : [{ edge, status }]))
  const has = (kind: ProblemKind, { status }: (typeof live)[number]): boolean => hasProblem(status, kind)
  const fit = live.filter(report => !has('clock', report) && !report.status.chain.isOld)
  const refusesUploads = (report: (typeof live)[number]) =>
    has('disk', report) || has('endpoint', report) || has('stalled', report)
  const statuses = live.map(({ status }) => status)
  const ranks = new Map(
    fit.map(one => [
      one,
      refusesUploads(one) ? 2 : Number(has('slow', one) || isLeftOut(one.edge.address, statuses)),
    ]),
  )
  if (fit.length > 0) return fit.sort((a, b) => ranks.get(a)! - ranks.get(b)!)
  if (live.length > 0) return live
  throw noEdgeAnswers(reports.map(({ edge }) => edge))
}

export function noEdgeAnswers(edges: readonly NetworkEdge[]): Fault {
  const count = edges.length
  const what = count === 1 ? 'the only edge does not answer' : `none of the ${count} edges answers`
  return new Fault('net/unreachable', what, {
    hint: edges.some(({ pid }) => pid !== 0)
      ? '`inxt devnet` starts them again.'
      : 'Check that they are running, and that this machine can reach them. `sudo inxt doctor` on a server ' +
        'finds the cause.',
  })
}
