// A recursor with real sockets: full recursion, or forwarding for all or some domains.

import { randomInt } from 'node:crypto'
import { realClock } from '../../../base/io/clock.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { createDelegationCache } from '../../delegation/delegation-cache.ts'
import { allowedServers } from '../../delegation/io/allowed-servers.ts'
import { ServerClient } from '../../delegation/io/query-server.ts'
import { rootOf } from '../../delegation/iterative-lookup.ts'
import { ServerTimes } from '../../delegation/server-response-times.ts'
import { types } from '../../wire/codes.ts'
import { isWithin, type Name } from '../../wire/name.ts'
import type { Rrset } from '../../zone/rrset.ts'
import { followAnchors } from '../anchor-updates.ts'
import { createDenialCache } from '../denial-cache.ts'
import { createForwarderQueries } from '../query-forwarders.ts'
import { createZoneServerQueries, type Upstream } from '../query-zone-servers.ts'
import { createRecursor, type Recursor } from '../recursor.ts'
import type { TrustAnchor } from '../trust-chain.ts'
import { createUnvalidatedRecords } from '../unvalidated-records.ts'
import { createValidatedAnswers } from '../validated-answer-cache.ts'
import { readAnchorState, writeAnchorState } from './anchor-files.ts'
import { hostFinder } from './following-forwarders.ts'
import { openForwarder } from './forwarders.ts'

/** `forwarders` answer for `domain` and all names below. */
export interface ForwardRule {
  readonly domain: Name
  readonly forwarders: readonly string[]
}

export interface OpenRecursorOptions {
  readonly roots: readonly string[]
  /** All authoritative servers have port 53, except in tests. */
  readonly serverPort: number
  readonly forwards: readonly ForwardRule[]
  readonly anchors: readonly TrustAnchor[]
  /** Keeps what was learned of later anchors (RFC 5011). */
  readonly anchorFile?: string
  readonly negativeAnchors: readonly Name[]
  readonly cacheBytesMax: number
  readonly staleMaxS: number
}

export interface OpenRecursor {
  readonly recursor: Recursor
  readonly store: ReturnType<typeof createValidatedAnswers>
  readonly times: ServerTimes
  close(): void
}

/** Each zone cut takes 1 kB. */
const cutsMax = 10_000

/** Throws Fault `input/invalid` for a forwarder. */
export function openRecursor(options: OpenRecursorOptions): OpenRecursor {
  const { roots, serverPort, anchors, negativeAnchors, staleMaxS } = options
  const { now } = realClock
  const followed = followAnchors(anchors, readAnchorState(options.anchorFile))
  const onKeys = (zone: Name, set: Rrset): void => {
    const changed = followed.observe(zone, set, Date.now())
    if (changed !== undefined) writeAnchorState(options.anchorFile, changed)
  }
  const times = new ServerTimes()
  const hints = createUnvalidatedRecords(now)
  const store = createValidatedAnswers(options.cacheBytesMax, [randomInt(2 ** 32), randomInt(2 ** 32)])
  const isAllowed = allowedServers(roots)
  const addressOf = (server: string): string | undefined => (isAllowed(server) ? server : undefined)
  const client = new ServerClient({ port: serverPort, times, lateMs: 3000, addressOf, dnssecOk: true })
  const recursion = createZoneServerQueries({
    exchange: client.exchange,
    cache: createDelegationCache(rootOf(roots), cutsMax, now),
    random: realRandom,
    times,
    now,
    onDs(zone, hint) {
      hints.add(zone, types.DS, hint)
      recursor.expectKeys(zone)
    },
  })
  const open = options.forwards.map(({ domain, forwarders }) => ({
    domain,
    forwarders: forwarders.map(text => openForwarder(text, hostFinder(recursion))),
  }))
  // The most specific domain decides.
  const rules = open
    .map(({ domain, forwarders }) => ({
      domain,
      upstream: createForwarderQueries(forwarders, times, realClock),
    }))
    .sort((a, b) => b.domain.length - a.domain.length)
  const upstreamFor = (name: Name): Upstream =>
    rules.find(({ domain }) => isWithin(name, domain))?.upstream ?? recursion
  const recursor = createRecursor({
    store,
    denials: createDenialCache(),
    upstreamFor,
    hints,
    negativeAnchors,
    staleMaxS,
    anchors: followed.anchors,
    onKeys,
    clock: realClock,
    wallNow: Date.now,
    later: setImmediate,
  })
  return {
    recursor,
    store,
    times,
    close() {
      client.close()
      for (const { forwarders } of open) for (const forwarder of forwarders) forwarder.close()
    },
  }
}
