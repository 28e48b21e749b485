// The order of a DNS query: the lists in `createResponder`, from top to bottom.
//
// Everything is synchronous and pure: other parts of the server keep in memory what answers depend on. A step answers
// by itself or calls the next one, and may change the answer that comes back.

import type { Meter } from '../../base/meter.ts'
import { joinSteps, type Step } from '../../base/pipeline.ts'
import type { Servers } from '../zone/edge-name-servers.ts'
import type { Names } from '../zone/registered-names.ts'
import { createSuffixZone, defaultTtls, type Ttls } from '../zone/suffix-zone.ts'
import type { Zone } from '../zone/zone.ts'
import { createAnswerCache } from './answer-cache.ts'
import { answerFromCache, cacheAnswer } from './answer-from-cache.ts'
import { createRateLimit, limitRate } from './answer-over-rate-limit.ts'
import { checkEdns } from './check-edns.ts'
import { type CookieOptions, createServerCookies } from './cookie.ts'
import { type DraftContext, draftAnswer } from './draft-answer.ts'
import { createDurationHistogram } from './duration-histogram.ts'
import { checkHeader, handleFaults } from './handle-faults.ts'
import { appendOpt } from './opt.ts'
import { countAnswer, countQuery, createCounters } from './query-counters.ts'
import type { ClientAddress, Transport } from './read-query.ts'
import type { ReadyAnswers } from './ready-answers.ts'
import { rejectUnsupported } from './reject-unsupported.ts'
import { createLimiter, type LimitOptions } from './response-rate-limit.ts'
import { createServedZones, lookUpZone } from './served-zones.ts'
import type { EdgeSelection } from './site-addresses.ts'
import type { Answer, Draft, Packet } from './step-values.ts'
import { defaultUdpBytesMax, encodeResponse } from './truncate.ts'

export interface ResponderOptions {
  /**
   * The suffixes that the server is authoritative for, such as `inxt`. Each is a zone with every registered name.
   */
  readonly suffixes: readonly string[]
  /**
   * Returns another value (`!==`) whenever an answer from a suffix may change, except for the addresses of sites, and
   * when answers must be signed again. Without it, answers are not cached if there are suffixes.
   */
  readonly version?: () => unknown
  /** Additional zones. A new array replaces all of them from the next query on; returned arrays must not change. */
  readonly zones?: () => readonly Zone[]
  readonly names: Names
  readonly edges: EdgeSelection & Servers
  readonly meter: Meter
  readonly ttls?: Partial<Ttls>
  /** Addresses per answer. Four allow a client to try others. */
  readonly addressesMax?: number
  /** Maximum size of answers over UDP; the client's own limit applies too. */
  readonly udpBytesMax?: number
  /** Number of cached answers of about 1 kB; 0 disables the cache. */
  readonly cacheMax?: number
  /** Protocols that the edges offer over TLS (`h2`). If empty, sites have no HTTPS record. */
  readonly alpn?: readonly string[]
  /** Whether the client subnets of resolvers are used and answered (RFC 7871). */
  readonly usesSubnets?: boolean
  /** If absent, cookies are ignored (RFC 7873). */
  readonly cookies?: CookieOptions
  /** If absent, there is no rate limit. */
  readonly limit?: LimitOptions
  /** If given, the sockets repeat answers by themselves. */
  readonly ready?: ReadyAnswers | undefined
  /** The name of this server (RFC 5001). If absent, requests for it are ignored. */
  readonly nsid?: Uint8Array
  /** The announced idle timeout of connections (RFC 7828), in ms. */
  readonly idleTimeoutMs?: number
  /** Time in ms, as precise as possible, to measure answers that are not cached (`dns.long.…us`). */
  readonly now?: () => number
  /** Called with every exception that is a bug, to log it. */
  readonly onBug?: (error: unknown) => void
}

/**
 * Returns the answer to `packet`, or undefined if nothing is sent. Never throws, never waits. Over UDP, the next call
 * may change the answer.
 */
export type Respond = (
  packet: Uint8Array,
  client: ClientAddress,
  transport: Transport,
) => Uint8Array | undefined

/** Throws Fault `name/invalid` for an invalid suffix. */
export function createResponder(options: ResponderOptions): Respond {
  const { version, cacheMax = 16_384, meter } = options
  const mayCache = cacheMax > 0 && (options.suffixes.length === 0 || version !== undefined)
  const cache = mayCache ? createAnswerCache(cacheMax) : undefined
  const context = contextOf(options)
  const { authority, counters, opt } = context
  const limiter = options.limit && createLimiter(options.limit)
  const limit = createRateLimit(limiter, options.limit?.onLimited, counters, opt)

  const lookUp = joinSteps([checkEdns, rejectUnsupported], lookUpZone(authority))
  const draft = draftAnswer(context, lookUp)
  const send = joinSteps<Draft, Answer>(
    [limitRate(limit), countAnswer(counters), addOpt(), cacheAnswer(cache)],
    encodeResponse(opt.udpBytesMax, counters),
  )
  const answer = joinSteps<Packet, Answer>(
    [
      countQuery(counters),
      checkHeader(counters),
      handleFaults(counters, options.onBug),
      answerFromCache(cache, context, { limit, limiter, ready: options.ready }),
      measure(meter, options.now),
    ],
    packet => send(draft(packet)),
  )
  return (bytes, client, transport) => answer({ bytes, client, transport })
}

function contextOf(options: ResponderOptions): DraftContext {
  const { names, edges, version, udpBytesMax = defaultUdpBytesMax, nsid, idleTimeoutMs } = options
  const ttls = { ...defaultTtls, ...options.ttls }
  const own = options.suffixes.map(suffix => createSuffixZone({ suffix, names, servers: edges, ttls }))
  return {
    authority: createServedZones({ own, others: options.zones, version }),
    cookies: options.cookies && createServerCookies(options.cookies),
    counters: createCounters(options.meter),
    edges: {
      edges,
      countMax: options.addressesMax ?? 4,
      ttlS: ttls.addressS,
      alpn: options.alpn ?? [],
      usesSubnets: options.usesSubnets ?? true,
    },
    opt: { udpBytesMax, ...(nsid && { nsid }), ...(idleTimeoutMs !== undefined && { idleTimeoutMs }) },
  }
}

/** Records the duration of answers that are not cached. */
function measure(meter: Meter, now: (() => number) | undefined): Step<Packet, Answer> {
  if (now === undefined) return (packet, next) => next(packet)
  const took = createDurationHistogram(meter, 'dns.long')
  return (packet, next) => {
    const startMs = now()
    const answer = next(packet)
    took(now() - startMs)
    return answer
  }
}

/** Appends OPT to the response, which is encoded without it. */
function addOpt(): Step<Draft, Answer> {
  return (draft, next) => {
    const body = next(draft)
    return body && appendOpt(body, draft.query, draft.opt)
  }
}
