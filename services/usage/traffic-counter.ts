// Sums the responses of a worker by host. The main thread stores the sums (traffic-usage.ts).

import { probePath } from '../../base/api/edge.ts'
import { isOwnAgent } from '../../base/pages/own-requests.ts'
import { maintenanceField } from '../../base/pages/page-failure.ts'
import { isAssetPath } from '../../edge/cache/assets.ts'
import { cacheResultOf } from '../../edge/cache/cache-result.ts'
import { missReasonOf } from '../../edge/cache/miss-reason.ts'
import type { OnResponse } from '../../edge/io/client-limits.ts'
import { edgesMsOf, hungStatus, leftStatus } from '../../edge/request-log.ts'
import { detachedString } from '../../edge/semantics/detached-string.ts'
import {
  type Field,
  fieldValue,
  hasField,
  type IngressResponse,
  type RequestTrace,
} from '../../edge/semantics/message.ts'
import { pathLengthMax, smokeTestAgent } from '../../edge/sites/smoke-test-paths.ts'
import { addCount, bucketOf, type Waits } from './api/waits.ts'
import { countPageView, mayBePage, noPageViews, type PageViews } from './page-views.ts'
import { countSymptoms, failureOf, noSymptoms, type Symptoms } from './symptoms.ts'

export interface Payer {
  readonly site: string
  /** Key of the owner at the time of the requests; undefined if the thread has no record of the site. */
  readonly tenure: string | undefined
}

/** Buckets of the latency histogram. */
export const waitBoundsMs = [1, 5, 25, 50, 100, 250, 500, 1000, 2500, 10_000]

export const noSums = () => ({
  requests: 0,
  bytes: 0,
  /** INXT's own checks, which are in no other sum. */
  checks: 0,
  checkBytes: 0,
  hits: 0,
  uncachedAssets: 0,
  functions: 0,
  /** Refused requests, which are neither hits nor errors. */
  blocked: 0,
  errors: 0,
  serverErrors: 0,
  /** Server errors and broken bodies that no client can choose to get. */
  failures: 0,
  waitedMs: 0,
  /** Responses that took longer than each of `waitBoundsMs`, so that a fast one costs no count. */
  slowerThan: waitBoundsMs.map(() => 0),
})

/** Different anonymous clients after which a page is public. A mail scanner and its user are two. */
export const publicClientsMin = 3

export interface PageVisits {
  requests: number
  /** At most `publicClientsMin` of them. */
  readonly anonymousClients: string[]
  /** Whether a published file has answered. */
  isFile: boolean
}

/** `sent` has bytes, `slow` the ms of slow responses, and the others numbers of requests. */
const kinds = ['results', 'path', 'missing', 'failed', 'sent', 'slow', 'clients', 'miss'] as const
type Counts = Readonly<Record<(typeof kinds)[number], Map<string, number>>>

/** Paths have no query. Each request is in one of `worked`, `missing` (status 404) and `path`. */
export interface RequestDetails extends Counts {
  readonly statuses: Map<number, number>
  /** By client, without the key `all`. */
  readonly waits: Map<string, Waits>
  /** Successful GETs of visitors without a query. */
  readonly worked: Map<string, PageVisits>
  readonly pages: PageViews
  readonly symptoms: Symptoms
  errors: number
}

export interface TrafficReport extends Payer {
  readonly host: string
  readonly sums: ReturnType<typeof noSums>
  readonly details: RequestDetails | undefined
}

export interface TrafficCounterOptions {
  /** Takes a `Host` field. Returns undefined if that names no site. */
  readonly payerOf: (host: string) => Payer | undefined
  /** Returns a number that changes whenever `payerOf` may have. */
  readonly epoch: () => number
  readonly send: (report: TrafficReport) => void
}

/** A request looks its path up once, because a large table is rarely in the processor's cache. */
interface PathCounts {
  sentBytes: number
  /** Requests that are in neither `worked` nor `missing`. */
  others: number
  visits: PageVisits | undefined
}

interface HostCounts {
  readonly host: string
  readonly payer: Payer
  readonly details: RequestDetails
  /** The source of `sent`, `path` and `worked` in a report. */
  readonly paths: Map<string, PathCounts>
  sums: TrafficReport['sums']
  epoch: number
}

/** Visitors choose hosts, paths and addresses, so more than these are reported early. */
const hostsMax = 5000
const detailsMax = 50_000
/** A path usually gives two details: its requests and its bytes. */
const pathWeight = 2
/** Anybody can pose as a check, so those of a host beyond this many in one report count as traffic. */
const checksMax = 50
const slowMs = 250

export class TrafficCounter {
  readonly #options: TrafficCounterOptions
  readonly #hosts = new Map<string, HostCounts>()
  #detailCount = 0

  constructor(options: TrafficCounterOptions) {
    this.#options = options
  }

  readonly count: OnResponse = (host, response, bytes, client, path, request, trace) => {
    const counts = path === probePath ? undefined : this.#countsOf(host)
    if (counts === undefined) return
    const { sums, details } = counts
    if (sums.checks < checksMax && isCheck(request)) {
      sums.checks++
      sums.checkBytes += bytes
      return
    }
    const { fields } = response
    const departure = trace?.departure
    const hasHung = departure === 'failed'
    const status = hasHung ? hungStatus : departure ? leftStatus : (trace?.failedStatus ?? response.status)
    sums.requests++
    sums.bytes += bytes
    const shortPath = path.slice(0, pathLengthMax)
    const ofPath = this.#pathCountsOf(counts, shortPath)
    ofPath.sentBytes += bytes
    let result = departure ? 'abandoned' : cacheResultOf(response)
    if (trace?.waitedMs !== undefined) {
      countWait(sums, trace.waitedMs)
      const hasOrigin = trace.origin !== undefined || result === 'function' || result === 'miss'
      countParts(details, client, trace, hasOrigin)
      if (trace.waitedMs > slowMs) this.#add(details.slow, shortPath, trace.waitedMs)
    }
    if (result === 'edge' && isRefusal(response, trace)) {
      result = 'blocked'
      sums.blocked++
    } else if (departure !== 'early') {
      if (status >= 400) {
        sums.errors++
        details.errors++
      }
      if (result === 'function') sums.functions++
      const failure = status >= 500 && failsVisitor(response, request) ? failureOf(trace) : undefined
      // A browser requests one loop twenty times, so loops count only for the start page.
      if (failure !== undefined && failure !== 'redirect-loop') sums.failures++
      // An error that is no failure, like that of a smoke test, is no good answer either.
      if (request !== undefined && (status < 500 || failure !== undefined))
        countSymptoms(details.symptoms, request, response, client, failure)
      if (status >= 500) this.#add(details.failed, shortPath)
      if (status >= 500) sums.serverErrors++
      // RFC 9211: a cache that forwarded a request says `fwd`.
      else if (result !== 'function' && !fieldValue(fields, 'cache-status')?.includes('fwd=')) sums.hits++
      else if (result !== 'function' && result !== 'file' && request?.method === 'GET') {
        const reason = missReasonOf(request.fields, response, trace?.missedRuleLifetime)
        this.#add(details.miss, reason)
        if (reason === 'no-lifetime' && result !== 'bypass' && isAssetPath(path)) sums.uncachedAssets++
      }
    }
    if (request?.method === 'GET' && mayBePage(response)) {
      const { pages } = details
      this.#detailCount -= pages.size
      countPageView(pages, host, client, request.fields, response)
      this.#detailCount += pages.size
    }
    addCount(details.statuses, status, 1)
    this.#add(details.results, result)
    this.#add(details.clients, client)
    if (trace?.failedStatus === undefined && isPage(response) && isPlainVisit(path, request)) {
      const visits = (ofPath.visits ??= { requests: 0, anonymousClients: [], isFile: false })
      visits.requests++
      visits.isFile ||= result === 'file'
      const clients = visits.anonymousClients
      const isNew = clients.length < publicClientsMin && !clients.includes(client)
      if (isNew && status === 200 && isAnonymous(request!.fields, trace)) clients.push(client)
    } else if (status === 404) this.#add(details.missing, shortPath)
    else ofPath.others++
    // One large message would hold up both threads.
    if (sizeOf(counts) >= detailsMax / 10) this.#finish(counts)
    else if (this.#detailCount > detailsMax || this.#hosts.size > hostsMax)
      this.#finish(this.#hosts.values().next().value!)
  }

  /** Counts bytes that are in no response's body, such as those of a WebSocket. */
  readonly countBytes = (host: string, path: string, bytes: number): void => {
    const counts = this.#countsOf(host)
    if (counts === undefined) return
    counts.sums.bytes += bytes
    this.#pathCountsOf(counts, path.slice(0, pathLengthMax)).sentBytes += bytes
  }

  /** Sends all sums, and the details of this share of the hosts, beginning with the oldest. */
  report(detailedShare = 1): void {
    let detailed = Math.ceil(this.#hosts.size * detailedShare)
    for (const counts of this.#hosts.values()) {
      if (detailed-- > 0) this.#finish(counts)
      else if (counts.sums.requests + counts.sums.checks + counts.sums.bytes > 0) {
        this.#options.send({ ...counts.payer, host: counts.host, sums: counts.sums, details: undefined })
        counts.sums = noSums()
      }
    }
  }

  #add(counts: Map<string, number>, key: string, amount = 1): void {
    const before = counts.get(key)
    if (before === undefined) this.#detailCount++
    counts.set(before === undefined ? detachedString(key) : key, (before ?? 0) + amount)
  }

  #pathCountsOf({ paths }: HostCounts, path: string): PathCounts {
    let counts = paths.get(path)
    if (counts === undefined) {
      this.#detailCount += pathWeight
      paths.set(detachedString(path), (counts = { sentBytes: 0, others: 0, visits: undefined }))
    }
    return counts
  }

  #countsOf(host: string): HostCounts | undefined {
    const known = this.#hosts.get(host)
    const epoch = this.#options.epoch()
    if (known?.epoch === epoch && known.payer.tenure !== undefined) return known
    const payer = this.#options.payerOf(host)
    if (known !== undefined) {
      known.epoch = epoch
      if (known.payer.site === payer?.site && known.payer.tenure === payer.tenure) return known
      this.#finish(known)
    }
    if (payer === undefined) return undefined
    const details = {
      statuses: new Map(),
      ...(Object.fromEntries(kinds.map(kind => [kind, new Map()])) as Counts),
      worked: new Map(),
      waits: new Map(),
      pages: noPageViews(),
      symptoms: noSymptoms(),
      errors: 0,
    }
    const counts = { host: detachedString(host), payer, epoch, sums: noSums(), details, paths: new Map() }
    this.#hosts.set(counts.host, counts)
    return counts
  }

  #finish(counts: HostCounts): void {
    const { host, payer, sums, details, paths } = counts
    this.#hosts.delete(host)
    this.#detailCount -= sizeOf(counts)
    for (const [path, { sentBytes, others, visits }] of paths) {
      if (sentBytes > 0) details.sent.set(path, sentBytes)
      if (others > 0) details.path.set(path, others)
      if (visits !== undefined) details.worked.set(path, visits)
    }
    this.#options.send({ ...payer, host, sums, details })
  }
}

function countWait(sums: TrafficReport['sums'], waitedMs: number): void {
  sums.waitedMs += waitedMs
  for (let i = 0; i < waitBoundsMs.length && waitedMs > waitBoundsMs[i]!; i++) sums.slowerThan[i]!++
}

function countParts(details: RequestDetails, client: string, trace: RequestTrace, hasOrigin: boolean): void {
  const ms = trace.waitedMs!
  if (ms <= 1 && !hasOrigin) return
  const waits = details.waits.get(client) ?? details.waits.set(client, new Map()).get(client)!
  if (ms > 1) addCount(waits, bucketOf(ms), 1)
  if (!hasOrigin) return
  const edgesMs = edgesMsOf(trace)
  addCount(waits, 'origin', 1)
  addCount(waits, 'origin-ms', Math.max(0, ms - (edgesMs ?? 0)))
  if (edgesMs === undefined) return
  addCount(waits, 'edges', 1)
  addCount(waits, 'edges-ms', edgesMs)
}

/** Takes a response that came from no file, function or origin of the site. */
function isRefusal({ status, failure }: IngressResponse, trace: RequestTrace | undefined): boolean {
  const hasRule = trace?.rule !== undefined
  if (status === 401 || status === 403 || status === 429) return hasRule || failure !== undefined
  // The sign-in service of a rule sends the client to its form.
  return hasRule && trace.origin !== undefined && status >= 302 && status <= 307 && status !== 304
}

/** A stream of events never ends, so a smoke test would wait for it in vain. */
function isPage({ status, sizeBytes, fields }: IngressResponse): boolean {
  if (status !== 200) return status === 304
  return sizeBytes !== undefined || !fieldValue(fields, 'content-type')?.startsWith('text/event-stream')
}

function isCheck(request: Parameters<OnResponse>[5]): boolean {
  if (request?.method !== 'GET' && request?.method !== 'HEAD') return false
  return isOwnAgent(fieldValue(request.fields, 'user-agent') ?? '')
}

/** Our own requests must not keep a page on the list of smoke tests. */
function isPlainVisit(path: string, request: Parameters<OnResponse>[5]): boolean {
  if (request?.method !== 'GET' || request.target.length !== path.length) return false
  return path.length <= pathLengthMax && !isOwnAgent(fieldValue(request.fields, 'user-agent') ?? '')
}

/** Edges ask for no client certificate, but a proxy in front of one may pass it on (RFC 9440). */
const credentialFields = ['cookie', 'authorization', 'client-cert']

/** The trace has a rule if the visitor has passed one. */
function isAnonymous(fields: readonly Field[], trace: RequestTrace | undefined): boolean {
  return trace?.rule === undefined && !credentialFields.some(name => hasField(fields, name))
}

/** A smoke test undoes what it finds broken, so its errors say nothing about the site. */
function failsVisitor({ status, fields }: IngressResponse, request: Parameters<OnResponse>[5]): boolean {
  if (status === 501 || status === 505 || hasField(fields, maintenanceField)) return false
  return fieldValue(request?.fields ?? [], 'user-agent') !== smokeTestAgent
}

function sizeOf({ details, paths }: HostCounts): number {
  const { results, missing, failed, slow, clients, miss, pages } = details
  const others = results.size + missing.size + failed.size + slow.size + clients.size + miss.size + pages.size
  return pathWeight * paths.size + others
}
