// Runs a sample of the requests for functions again at another edge, and compares the responses.
//
// Only requests count whose response depends on nothing but the code and the path. The function sent no request of its
// own, and this edge gets the same response before and after the other edge, for another visitor as well. A difference
// must be there twice, because edges learn of a new version or secret some seconds apart. Then a third edge decides who
// is wrong: a function may have chosen something once for each process.

import type { Clock } from '../../base/io/clock.ts'
import type { Field } from '../../edge/semantics/message.ts'

export interface ResultCheckOptions<Edge> {
  readonly clock: Clock
  /** Returns two other edges of the site, chosen at random. */
  readonly otherEdges: (label: string) => readonly Edge[]
  /** Returns the digest of a response, or undefined if it cannot be compared. */
  readonly runHere: (label: string, path: string, client: string) => Promise<string | undefined>
  readonly runThere: (edge: Edge, label: string, path: string) => Promise<string | undefined>
  /** Counts the requests that the functions of a site have sent at this edge, to their store or to other servers. */
  readonly sentBy: (label: string) => number
  readonly onDifference: (edge: Edge, label: string, path: string) => void
  readonly onBug: (error: unknown) => void
}

/** Functions may continue after their response. */
const settledMs = 1000
/** Longer than a new version or secret takes to reach all edges. */
const confirmedMs = 60_000
/** Addresses for documentation (RFC 5737), which belong to nobody. */
const clients = ['192.0.2.1', '198.51.100.2'] as const

/** Share of responses to check. Each check costs the site three more requests. */
export const sampledShare = 0.01
/** Minimum mean interval between an edge's samples, because the main thread runs the checks. */
export const sampleIntervalMs = 10_000

/** A request that was answered with status 200. */
export interface Sample {
  readonly label: string
  readonly path: string
  /** Result of `sentBy` before the request. */
  readonly sent: number
}

/** The request of a visitor who has signed in stays at this edge. */
export function isComparable({ method, fields }: { method: string; fields: readonly Field[] }): boolean {
  return method === 'GET' && !fields.some(([name]) => /^(cookie|authorization)$/i.test(name))
}

export function createResultCheck<Edge>(options: ResultCheckOptions<Edge>): (sample: Sample) => void {
  const { clock, otherEdges, runHere, runThere, sentBy, onDifference, onBug } = options
  /** Only one check runs at a time, so that checks cost little. */
  let isChecking = false
  /** Returns undefined if the responses cannot be compared. */
  const isSame = async (edge: Edge, label: string, path: string): Promise<boolean | undefined> => {
    const sent = sentBy(label)
    const first = await runHere(label, path, clients[0])
    const theirs = first && (await runThere(edge, label, path))
    const last = theirs && (await runHere(label, path, clients[1]))
    return !last || first !== last || sentBy(label) !== sent ? undefined : first === theirs
  }
  const pause = (ms: number) => new Promise<void>(resolve => void clock.after(ms, resolve))
  const check = async ({ label, path, sent }: Sample): Promise<void> => {
    await pause(settledMs)
    const [edge, secondPeer] = otherEdges(label)
    if (
      edge === undefined ||
      secondPeer === undefined ||
      sentBy(label) !== sent ||
      (await isSame(edge, label, path)) !== false
    )
      return
    await pause(confirmedMs)
    const isProved = (await isSame(secondPeer, label, path)) && (await isSame(edge, label, path)) === false
    if (isProved) onDifference(edge, label, path)
  }
  return sample => {
    if (isChecking) return
    isChecking = true
    check(sample)
      .catch(onBug)
      .finally(() => {
        isChecking = false
      })
  }
}
