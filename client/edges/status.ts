// The state of a network as its edges report it.

import { type EdgeStatus, edgeApi, type ProblemKind } from '../../base/api/edge.ts'
import { TooOldFault } from '../../base/api/release.ts'
import { Fault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { isLeftOut } from '../checks/named-edges.ts'
import type { Network, NetworkEdge } from '../network/network-profile.ts'

export interface EdgeReport {
  readonly edge: NetworkEdge
  /** Undefined if the edge did not answer. */
  readonly status: EdgeStatus | undefined
  /** Set if the answer was refused because of the edge's release. */
  readonly tooOld?: Fault | undefined
}

const timeoutMs = 3000
/** Lets an edge answer that only gossip cannot reach. */
const deadMsMin = 500

export const stalledHint =
  'Unless the chain itself has stopped, their operators must add working endpoints to chain.rpc. `inxt doctor` shows ' +
  'the problem of each edge.'

export function hasProblem({ problems }: Pick<EdgeStatus, 'problems'>, kind: ProblemKind): boolean {
  return problems.some(problem => problem.kind === kind)
}

type Statuses = readonly (EdgeStatus | undefined)[]

const standingAt = ({ members }: EdgeStatus, address: string): string[] =>
  members.flatMap(({ host, standing }) => (host === address ? standing : []))

/**
 * Whether the gossip of an open network has given up an edge: all that answered have declared it dead, or forgotten it.
 * An edge that answered is not dead.
 */
export function isDead(address: string, statuses: Statuses): boolean {
  const answers = statuses.filter(status => status !== undefined)
  const hasGivenUp = (status: EdgeStatus): boolean =>
    status.chain.sequencer === undefined &&
    status.address !== address &&
    standingAt(status, address).every(standing => standing === 'dead')
  return answers.length > 0 && answers.every(hasGivenUp)
}

/** Requests the status of every edge at the same time. Dead edges get only a little longer than the others took. */
export async function edgeReports<Edge extends EdgeEndpoint = NetworkEdge>({
  edges,
}: {
  readonly edges: readonly Edge[]
}): Promise<(Omit<EdgeReport, 'edge'> & { readonly edge: Edge })[]> {
  const beganAt = realClock.now()
  const pending = new Map(edges.map(edge => [edge, new AbortController()]))
  const answers: EdgeStatus[] = []
  // An edge that has just started knows no other, so one that merely lacks an edge proves nothing.
  const isHopeless = ({ address }: Edge): boolean =>
    isDead(address, answers) && (answers.length > 1 || standingAt(answers[0]!, address).length > 0)
  let cancel = (): void => {}
  const ask = async ([edge, { signal }]: [Edge, AbortController]) => {
    let tooOld: Fault | undefined
    const status = await callEdge(edge, edgeApi.status, { timeoutMs, signal }).catch(error => {
      if (error instanceof TooOldFault) tooOld = error
      return undefined
    })
    pending.delete(edge)
    if (status !== undefined) answers.push(status)
    cancel()
    if (pending.size > 0 && [...pending.keys()].every(isHopeless))
      cancel = realClock.after(Math.max(deadMsMin, realClock.now() - beganAt), () => {
        for (const request of pending.values()) request.abort()
      })
    return { edge, status, ...(tooOld && { tooOld }) }
  }
  return await Promise.all([...pending].map(ask))
}

/** An edge that does not answer is not counted. Fault edge/failed. */
export async function refuseTooOld(edges: readonly EdgeEndpoint[]): Promise<void> {
  for (const { tooOld } of await edgeReports({ edges })) if (tooOld) throw tooOld
}

/** Returns the edge that reports its status first, or undefined if none does. */
export async function quickestEdge(edges: readonly NetworkEdge[]): Promise<NetworkEdge | undefined> {
  const others = new AbortController()
  const request = { timeoutMs, signal: others.signal }
  const asked = edges.map(edge => callEdge(edge, edgeApi.status, request).then(() => edge))
  const quickest = await Promise.any(asked).catch(() => undefined)
  others.abort()
  return quickest
}

/** The fault of a request that is not sent to a dead edge. */
export const deadFault = (): Fault =>
  new Fault('net/unreachable', 'the other edges have lost contact with it')

/** The edges that answer now. Fault net/unreachable if none does. */
export async function liveEdges(network: Pick<Network, 'edges'>): Promise<readonly NetworkEdge[]> {
  return requireLive(await edgeReports(network)).map(({ edge }) => edge)
}

/**
 * Returns the edges that answered, without those that have a wrong clock or an old chain. Those that refuse uploads
 * come last, after those that are slow or out of DNS. Faults: net/unreachable, edge/failed.
 */
export function requireLive(
  reports: readonly EdgeReport[],
): (EdgeReport & { readonly status: EdgeStatus })[] {
  const live = reports.flatMap(({ edge, status }) => (status === undefined ? [] : [{ edge, status }]))
  const tooOld = reports.find(report => report.tooOld)?.tooOld
  // On an open network, one operator must not stop all others.
  if (tooOld && live.every(({ status }) => status.chain.sequencer !== undefined)) throw tooOld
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
      : 'Check that they are running, and that this machine can reach them. Their operator finds the cause ' +
        'with `inxt doctor` on a server.',
  })
}
