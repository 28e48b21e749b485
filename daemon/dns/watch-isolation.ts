// Runs the search for unreachable edges (services/monitoring/isolation.ts) on gossip and real connections.

import { connect } from 'node:net'
import { isDeepStrictEqual } from 'node:util'
import { realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import { contentFor } from '../../services/content/content-for.ts'
import type { ContentPart } from '../../services/content/content-part.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import type { LiveEdge } from '../../services/live-edges.ts'
import type { Network } from '../../services/live-network.ts'
import {
  findIsolation,
  heardPeers,
  type Isolation,
  noIsolation,
  type StoreReplicas,
} from '../../services/monitoring/isolation.ts'
import { createSitePolicies } from '../../services/selection/edge-policies.ts'

export interface IsolationSources {
  readonly network: Network
  readonly content: ContentPart
  readonly stores: () => readonly StoreReplicas[]
  /** A test restore stays away from the network of its original. */
  readonly mayBeTestRestore: () => boolean
}

/** Covers one lost SYN, which TCP repeats after a second (RFC 6298 §2.1). */
const connectMs = 2500
/** Routes are seldom broken for longer, and a last survivor must not stay slow. */
const isolatedMsMax = 3_600_000

/** Returns a function that has the same result until `onChange` is called. */
export function watchIsolation(
  context: EdgeContext,
  { network, content, stores, mayBeTestRestore }: IsolationSources,
  onChange: () => void,
): () => Isolation {
  const { log, stack } = context
  const { overlay } = network
  const versions = createSitePolicies(context, contentFor(context, content), () => true)
  const isStatic = (label: string): boolean => {
    const name = network.name(label)
    const root = name && network.rootOf(name)
    if (root === undefined) return true
    versions.policyOf(label, root)
    return versions.known(label)?.root === root && versions.known(label)!.isStatic === true
  }
  let isolation = noIsolation
  let since: number | undefined
  const turn = async (): Promise<void> => {
    const heard = heardPeers(overlay)
    const ignored = new Set([overlay.peer, ...overlay.departed()])
    const others = mayBeTestRestore() ? [] : network.registered().filter(({ peer }) => !ignored.has(peer))
    const unheard = overlay.hearsNobody() ? others : others.filter(({ peer }) => !heard.has(peer))
    const heardCount = others.length - unheard.length
    const present = await findIsolation({ unheard, heardCount, stores, isStatic, isUnreachable })
    since = isDeepStrictEqual(present, noIsolation) ? undefined : (since ?? realClock.now())
    const found = realClock.now() - (since ?? 0) < isolatedMsMax ? present : noIsolation
    if (isDeepStrictEqual(found, isolation)) return
    const { isAlone, sitesWithoutData } = (isolation = found)
    const fields = { isAlone, sitesWithoutData: sitesWithoutData.size }
    if (isAlone || sitesWithoutData.size > 0)
      log.warn(fields, 'other edges are out of reach, so this edge delays its DNS answers')
    else log.info('this edge no longer delays its DNS answers')
    onChange()
  }
  const onBug = (err: unknown): void =>
    log.error({ err }, 'looking for unreachable edges failed because of a bug')
  stack.defer(startInterval(1000, turn, onBug))
  return () => isolation
}

function isUnreachable({ address, httpPort }: LiveEdge): Promise<boolean> {
  const socket = connect({ host: address, port: httpPort, timeout: connectMs }).unref()
  return new Promise<boolean>(resolve => {
    socket.on('connect', () => resolve(false)).on('timeout', () => resolve(true))
    socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code !== 'ECONNREFUSED'))
  }).finally(() => socket.destroy())
}
