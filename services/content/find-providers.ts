// The providers of a root: combines provider records with the live edges and their distances.

import { edgeApi } from '../../base/api/edge.ts'
import { isFault, withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { dayMs } from '../../base/time-units.ts'
import type { Provider, Providers } from '../../content/fetch/provider-lookup.ts'
import {
  type Coordinate,
  decodeCoordinate,
  distanceMs,
  encodeCoordinate,
} from '../../overlay/coordinates/coordinate.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { decodeProvider, encodeProvider } from '../../overlay/records/value-formats.ts'
import { neutralScore } from '../../overlay/reputation/combine-reports.ts'
import { spareShare } from '../../resolver/selection/edge-capacity.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { LiveEdge } from '../live-edges.ts'
import { type Network, providerKey } from '../live-network.ts'
import type { Reputation } from '../reputation/reputation.ts'

/** The record of an incomplete provider expires soon, because a failed fetch is not announced. */
const fetchingLifeMs = 60_000
/** Delay before a running fetch is announced as incomplete. */
const settleMs = 500
/** Records of further roots live longer, because their renewals would be most of an idle edge's traffic. */
const shortLivedMax = 20
const longLifeFactor = 12

/** Implements the interface of `content/` with records and gossip. */
export function createProviders(
  network: Network,
  replicas: number,
  reputation: Pick<Reputation, 'of'>,
): Required<Providers> {
  const { overlay } = network
  /** Weights an edge lower if it is busy, or if its reputation is below that of an unknown edge. */
  const trustIn = (peer: PeerId): number =>
    spareShare(network.loads.get(peer)?.load ?? 0) * Math.min(1, reputation.of(peer).score / neutralScore)
  const findMembers = async (root: string): Promise<Provider[]> => {
    const edges = new Map(network.liveEdges().map(edge => [edge.peer, edge]))
    const found: Provider[] = []
    for (const { publisher, value } of await overlay.records.get(providerKey(root))) {
      const edge = edges.get(publisher)
      if (edge === undefined || publisher === overlay.peer) continue
      const { isComplete, coordinate } = decodeProvider(value)
      const rttMs = overlay.rttMs(publisher) ?? predictedMs(overlay.coordinateOf(overlay.peer), coordinate)
      found.push({ ...providerOf(edge, rttMs), isComplete, trust: trustIn(publisher) })
    }
    return found.sort((a, b) => (a.rttMs ?? unknownMs) - (b.rttMs ?? unknownMs))
  }
  return {
    async find(root) {
      const outsiders = network.outsiders.answering()
      if (outsiders.length === 0) return findMembers(root)
      const members = (await findMembers(root).catch(withoutFault)) ?? []
      // Outsiders are faulty or dishonest, and must not delay content that a member has.
      if (members.some(({ isComplete }) => isComplete)) return members
      const holders = await holdersOutside(network, root)
      // A private network may not tell who holds a root.
      const more = (holders.length > 0 ? holders : outsiders).filter(
        ({ peer }) => !members.some(({ id }) => id === peer),
      )
      return [
        ...members,
        ...more.map(edge => ({ ...providerOf(edge, undefined), isComplete: holders.length > 0 })),
      ]
    },
    responsible(root) {
      const responsible = network.responsibleEdges(root, replicas)
      const rank = responsible.findIndex(({ peer }) => peer === overlay.peer)
      return (rank < 0 ? responsible : responsible.slice(0, rank)).map(edge => ({
        ...providerOf(edge, overlay.rttMs(edge.peer)),
        trust: trustIn(edge.peer),
      }))
    },
  }
}

/** Returns the registered edges that store all of a root, according to two of the outsiders. */
async function holdersOutside(network: Network, cid: string): Promise<LiveEdge[]> {
  const ask = (edge: LiveEdge) =>
    callEdge(edge, edgeApi.holders, { params: { cid }, timeoutMs: 1000 }).catch(withoutFault)
  const answers = await Promise.all(network.outsiders.answering().slice(0, 2).map(ask))
  const peers = new Set(answers.flatMap(answer => answer?.holders.map(({ peer }) => peer) ?? []))
  return network.registered().filter(({ peer }) => peers.has(peer) && peer !== network.overlay.peer)
}

/** A provider at an unknown distance comes after all others. */
const unknownMs = 1000

export function providerOf({ peer, address, httpPort }: LiveEdge, rttMs: number | undefined): Provider {
  return { id: peer, host: address, port: httpPort, ...(rttMs !== undefined && { rttMs }) }
}

/** Predicts the round trip to the coordinate of a record. Returns undefined if either edge has no coordinate. */
function predictedMs(own: Coordinate | undefined, coordinate: Uint8Array): number | undefined {
  if (own === undefined || coordinate.length === 0) return undefined
  try {
    return distanceMs(own.base.point, decodeCoordinate(coordinate).base.point)
  } catch (error) {
    return withoutFault(error)
  }
}

/** Says in the records what this edge holds, and what it is fetching. */
export function createAnnouncer({ settings, log, stack }: EdgeContext, { overlay }: Network) {
  const settling = new Map<string, () => void>()
  const shortLived = new Set<string>()
  const complain = (error: unknown): void => {
    if (!isFault(error)) throw error
    log.warn({ code: error.code, what: error.message }, 'storing a provider record failed')
  }
  const settle = (root: string): void => {
    settling.get(root)?.()
    settling.delete(root)
  }
  const announceRoot = (root: string, isComplete: boolean): void => {
    const own = overlay.coordinateOf(overlay.peer)
    const coordinate = own === undefined ? new Uint8Array() : encodeCoordinate(own)
    const value = encodeProvider({ provider: overlay.peer, isComplete, coordinate })
    const ttlMs = settings['records.ttlMs']
    if (isComplete && shortLived.size < shortLivedMax) shortLived.add(root)
    const completeMs = shortLived.has(root) ? ttlMs : Math.max(ttlMs, Math.min(longLifeFactor * ttlMs, dayMs))
    const lifeMs = isComplete ? completeMs : Math.min(fetchingLifeMs, ttlMs)
    overlay.records.publish(providerKey(root), value, lifeMs).catch(complain)
  }
  stack.defer(async () => {
    for (const cancel of settling.values()) cancel()
  })
  return {
    announce(root: string, isComplete: boolean): void {
      settle(root)
      if (isComplete) announceRoot(root, true)
      else
        settling.set(
          root,
          realClock.after(settleMs, () => announceRoot(root, false)),
        )
    },
    retract(root: string): void {
      settle(root)
      shortLived.delete(root)
      overlay.records.withdraw(providerKey(root)).catch(complain)
    },
  }
}
