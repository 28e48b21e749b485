// The order of a DNS query: `Responder.respond` and `#answer`, from top to bottom.
//
// Everything is synchronous and pure: other parts of the server keep in memory what answers depend on. Every answer is
// built from their present state, so none is outdated, and a random name costs as much as a popular one.

import { isFault } from '../../base/fault.ts'
import { memoize } from '../../base/memoize.ts'
import type { Meter } from '../../base/meter.ts'
import { notReplicated } from '../replica/not-replicated.ts'
import { rcodes } from '../wire/codes.ts'
import { flagBits } from '../wire/header.ts'
import { foldCase, type Name } from '../wire/name.ts'
import type { Servers } from '../zone/edge-name-servers.ts'
import { lookUpIn } from '../zone/look-up-name.ts'
import type { Names } from '../zone/registered-names.ts'
import { createSuffixZone, defaultTtls, type Ttls } from '../zone/suffix-zone.ts'
import type { Zone } from '../zone/zone.ts'
import { ZoneIndex } from '../zone/zone-index.ts'
import { buildResponse, rcodeFor, responseOf } from './build-response.ts'
import { bareReply, checkHeader } from './check-header.ts'
import { checkQuery } from './check-query.ts'
import { type ClientVerification, verifyClient } from './client-verification.ts'
import { type CookieOptions, createServerCookies, type ServerCookies } from './cookie.ts'
import { createDurationHistogram } from './duration-histogram.ts'
import { defaultUdpBytesMax, encodeResponse } from './encode-response.ts'
import { extendedErrorOf, type OptOptions, type OptValues, optFor } from './opt.ts'
import { QueryCounters } from './query-counters.ts'
import { asksDnssec, type ClientAddress, type Query, readQuery, type Transport } from './read-query.ts'
import { amplificationMax, type LimitOptions, limitKeyFor, ResponseRateLimit } from './response-rate-limit.ts'
import { type EdgeSelection, SiteAddresses } from './site-addresses.ts'
import { limitedCode, type ZoneQueryCounter } from './zone-query-counter.ts'

export interface ResponderOptions {
  /** Suffixes such as `inxt`, each served as a zone of all registered names. */
  readonly suffixes: readonly string[]
  /** Returns further zones. A new array replaces all of them from the next query on; an array must not change. */
  readonly zones?: () => readonly Zone[]
  readonly names: Names
  readonly edges: EdgeSelection & Servers
  readonly meter: Meter
  /** Counts the queries for each zone, for its owner. */
  readonly zoneCounter?: ZoneQueryCounter | undefined
  readonly ttls?: Partial<Ttls>
  /** Addresses per answer. The default of four lets a client fail over. */
  readonly addressesMax?: number
  /** Maximum size of a UDP answer. The client's own limit applies too. */
  readonly udpBytesMax?: number
  /** Number of edge combinations whose encoded addresses are cached. */
  readonly cacheMax?: number
  /** Protocols that the edges offer over TLS (`h2`). If empty, sites have no HTTPS record. */
  readonly alpn?: readonly string[]
  /** Whether client subnets (RFC 7871) are used and echoed; true by default. */
  readonly usesSubnets?: boolean
  /** Enables DNS cookies (RFC 7873). */
  readonly cookies?: CookieOptions
  /** Enables response rate limiting. */
  readonly limit?: LimitOptions
  /** Requests for the name of this server (RFC 5001) are ignored if it is absent. */
  readonly nsid?: Uint8Array
  /** Idle timeout announced to clients (RFC 7828). */
  readonly idleTimeoutMs?: number
  /** Returns a precise time in ms, with which a sample of the answers is measured (`dns.long.…us`). */
  readonly now?: () => number
  /** Called with a name in no zone, before it is refused. */
  readonly onNoZone?: (name: Name) => void
  /** Receives every exception that is a bug. */
  readonly onBug?: (error: unknown) => void
}

/** Returns the answer to `packet`, or undefined if nothing is sent. Never waits; throws only `notReplicated`. */
export type Respond = (
  packet: Uint8Array,
  client: ClientAddress,
  transport: Transport,
) => Uint8Array | undefined

/** Throws Fault `name/invalid` for an invalid suffix. */
export function createResponder(options: ResponderOptions): Respond {
  const responder = new Responder(options)
  const respond: Respond = (packet, client, transport) => responder.respond(packet, client, transport)
  return options.now === undefined ? respond : measured(respond, options.meter, options.now)
}

/** Answers from `options.zones` alone, as a server without a registry and edges does. */
export function createZoneResponder(
  options: Omit<ResponderOptions, 'suffixes' | 'names' | 'edges'>,
): Respond {
  const names = { site: () => undefined, serial: () => 0 }
  return createResponder({ ...options, suffixes: [], names, edges: { near: () => [], servers: () => [] } })
}

const noZones: readonly Zone[] = []

class Responder {
  readonly #options: ResponderOptions
  readonly #zones: () => ZoneIndex
  readonly #sites: SiteAddresses
  readonly #cookies: ServerCookies | undefined
  readonly #limit: ResponseRateLimit | undefined
  readonly #counters: QueryCounters
  readonly #opt: OptOptions

  constructor(options: ResponderOptions) {
    const { names, edges, meter, udpBytesMax = defaultUdpBytesMax, nsid, idleTimeoutMs } = options
    const ttls = { ...defaultTtls, ...options.ttls }
    const own = options.suffixes.map(suffix => createSuffixZone({ suffix, names, servers: edges, ttls }))
    this.#options = options
    this.#zones = memoize(options.zones ?? (() => noZones), others => new ZoneIndex([...own, ...others]))
    // Two zones with one apex are noticed at once.
    this.#zones()
    this.#sites = new SiteAddresses({
      edges,
      countMax: options.addressesMax ?? 4,
      ttlS: ttls.addressS,
      alpn: options.alpn ?? [],
      cacheMax: options.cacheMax ?? 16_384,
      cacheHits: meter.counter('dns.answerCache.hits'),
    })
    this.#cookies = options.cookies && createServerCookies(options.cookies)
    this.#limit = options.limit && new ResponseRateLimit(options.limit)
    this.#counters = new QueryCounters(meter)
    this.#opt = { udpBytesMax, nsid, idleTimeoutMs }
  }

  respond(packet: Uint8Array, client: ClientAddress, transport: Transport): Uint8Array | undefined {
    this.#counters.queries[transport].value++
    const rcode = checkHeader(packet)
    if (rcode === 'silence') {
      this.#counters.ignored.value++
      return undefined
    }
    if (rcode !== rcodes.NOERROR) return this.#reject(packet, rcode)
    try {
      return this.#answer(readQuery(packet, client, transport), packet.length)
    } catch (error) {
      if (error === notReplicated) {
        this.#counters.queries[transport].value--
        throw error
      }
      if (isFault(error, 'bytes/malformed')) return this.#reject(packet, rcodes.FORMERR)
      // One packet must not stop the server.
      this.#counters.bugs.value++
      this.#options.onBug?.(error)
      return this.#reject(packet, rcodes.SERVFAIL)
    }
  }

  #answer(query: Query, queryBytes: number): Uint8Array | undefined {
    const { question, extensions } = query
    const client = verifyClient(query, this.#cookies)

    const name = foldCase(question.name)
    const zone = query.hasQuestion ? this.#zones().find(name, question.type) : undefined
    if (zone === undefined) this.#options.onNoZone?.(name)
    const found = checkQuery(query) ?? lookUpIn(zone, question, name, asksDnssec(query))

    const usesSubnets = this.#options.usesSubnets !== false
    const subnet = usesSubnets && extensions !== 'malformed' ? extensions.subnet : undefined
    const site =
      found.kind === 'site' ? this.#sites.select(found, question.type, subnet, client.address) : undefined
    const decision = site?.decision ?? found
    const optValues = {
      cookie: client.cookie,
      scopeBits: usesSubnets ? (site?.scopeBits ?? 0) : undefined,
      isCompact: zone?.denial?.compact === true,
    }

    // The address of a verified client is not forged (RFC 7873 §1).
    const limit = client.isVerified ? undefined : this.#limit
    const verdict = limit?.check(client.address, limitKeyFor(found, name, zone?.apex)) ?? 'send'
    const zoneCounter = zone && this.#options.zoneCounter
    if (verdict === 'drop' || verdict === 'slip') {
      zoneCounter?.count(query, name, zone!.apex, decision.kind, limitedCode)
      return this.#overLimit(verdict, query, client, optValues)
    }

    const rcode = rcodeFor(query, decision)
    const opt = optFor(query, rcode, extendedErrorOf(decision), optValues, this.#opt)
    const response = buildResponse(query, decision, rcode)
    const answer = encodeResponse(response, query, opt, decision.kind === 'referral')
    const amplifies = verdict === 'small' && answer.length > amplificationMax * queryBytes
    zoneCounter?.count(query, name, zone!.apex, decision.kind, amplifies ? limitedCode : rcode)
    if (amplifies) return this.#overLimit('slip', query, client, optValues)

    this.#counters.answered(rcode, query.hasQuestion ? question.type : undefined, zone?.apex)
    if ((answer[2]! & (flagBits.TC >>> 8)) !== 0) this.#counters.truncated.value++
    return answer
  }

  /**
   * A client that sent a cookie gets BADCOOKIE with the right one (RFC 7873 §5.2.3), all others an empty answer with
   * TC. Both make a real client return, and neither is worth forging a query for.
   */
  #overLimit(
    verdict: 'drop' | 'slip',
    query: Query,
    { address, cookie }: ClientVerification,
    optValues: OptValues,
  ): Uint8Array | undefined {
    this.#counters.limited[verdict].value++
    this.#options.limit?.onLimited?.(address, verdict)
    if (verdict === 'drop') return undefined
    const rcode = cookie === undefined ? rcodes.NOERROR : rcodes.BADCOOKIE
    const response = responseOf(query, rcode, cookie === undefined ? flagBits.TC : 0)
    return encodeResponse(response, query, optFor(query, rcode, undefined, optValues, this.#opt), false)
  }

  /** Twelve octets for twelve or more give an attacker no gain, so they need no rate limit. */
  #reject(packet: Uint8Array, rcode: number): Uint8Array {
    this.#counters.answered(rcode, undefined, undefined)
    return bareReply(packet, rcode)
  }
}

/** Reading the clock twice for every answer would take a tenth of its time. */
const answersPerSample = 16

function measured(respond: Respond, meter: Meter, now: () => number): Respond {
  const took = createDurationHistogram(meter, 'dns.long')
  let skipped = answersPerSample
  return (packet, client, transport) => {
    if (++skipped < answersPerSample) return respond(packet, client, transport)
    skipped = 0
    const startedAt = now()
    const answer = respond(packet, client, transport)
    took(now() - startedAt)
    return answer
  }
}
