// Repeats a request that needs a registered name until the edge has read the block with the registration.

import { edgeApi } from '../../base/api/edge.ts'
import { isFault, withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { poll, retry } from '../../base/io/poll.ts'
import type { EdgeMonitor } from '../io/edge-monitor.ts'

const rules = { withinMs: 60_000, pauseMs: 50, pauseMsMax: 1000 }
const askMs = 1000
const askedMax = 7
/** Time after which an edge that lacks a name is faulty if most have it. A healthy one follows within two polls. */
const graceMs = 4000

export function whenRegistered<T>(ask: () => Promise<T>, isWorthWaiting = (): boolean => true): Promise<T> {
  return retry(rules, ask, error => isFault(error, 'name/invalid') && isWorthWaiting())
}

/**
 * Returns a `whenRegistered` for the edges of one publication, which does not wait for an edge that lags behind most
 * others. It also throws the Fault of `monitor.requireBlocks`.
 */
export function registrationWaiter(
  monitor: EdgeMonitor,
  name: string,
): <T>(ask: () => Promise<T>) => Promise<T> {
  let askedAt: number | undefined
  let knownAt = Number.POSITIVE_INFINITY
  const askEdges = async (): Promise<void> => {
    const edges = monitor.live().slice(0, askedMax)
    const call = { query: { site: name }, timeoutMs: askMs }
    const answers = await Promise.all(
      edges.map(edge => callEdge(edge, edgeApi.probe, call).catch(withoutFault)),
    )
    const knowing = answers.filter(answer => answer !== undefined && answer.state !== 'unknown')
    if (2 * knowing.length > edges.length) knownAt = Math.min(knownAt, performance.now())
  }
  const isWorthWaiting = (): boolean => {
    monitor.requireBlocks()
    return performance.now() < knownAt + graceMs
  }
  return ask =>
    whenRegistered(async () => {
      askedAt ??= performance.now()
      if (knownAt === Number.POSITIVE_INFINITY && performance.now() >= askedAt + askMs) {
        askedAt = performance.now()
        await askEdges()
      }
      return ask()
    }, isWorthWaiting)
}

/** Gives the edges time to read the registration. One that fails or stays behind is left to the later steps. */
export async function awaitRegistration(monitor: EdgeMonitor, name: string): Promise<void> {
  const call = { query: { site: name }, timeoutMs: askMs }
  const waiting = monitor.live().map(edge => {
    const knowsName = async () => (await callEdge(edge, edgeApi.probe, call)).state !== 'unknown'
    return poll({ ...rules, withinMs: graceMs }, knowsName).catch(withoutFault)
  })
  await Promise.all(waiting)
}
