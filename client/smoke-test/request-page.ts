// Requests a page of a site from one edge, as a visitor would.

import type { Duplex } from 'node:stream'
import { keepAliveClock } from '../../base/io/clock.ts'
import { type EdgeEndpoint, requestEdge } from '../../base/io/edge-client.ts'
import { createHttpClient, type HttpRequestOptions } from '../../base/io/http-client.ts'
import { openTcp, startTls } from '../../base/io/https-proxy.ts'
import { visitedAt } from '../../base/io/own-edge.ts'
import { receivePage } from '../../base/io/page-response.ts'
import {
  errorCodeField,
  isServerError,
  maintenanceField,
  noRouteText,
  type PageFailure,
  pageFailures,
} from '../../base/pages/page-failure.ts'
import {
  headerOf,
  type PageRequest,
  type PageResponse,
  type PageVisit,
  visitPage,
} from '../../base/pages/visit-page.ts'
import { sendAsSmokeTest } from '../../edge/sites/smoke-test-paths.ts'

export interface PageAnswer {
  /** Null if the edge did not answer, or not in time. A body that breaks off counts as 502. */
  readonly status: number | null
  /** Page title, redirect target, cause of an error, or media type. */
  readonly about: string
  readonly failure?: PageFailure
  /** Set if status 503 comes from a maintenance rule, and so is not a failure. */
  readonly isMaintenance?: true
  /** Set if status 502 comes from an edge that cannot get the files of the site. */
  readonly lacksFiles?: true
  /** Set if status 404 comes from an edge, because the site has no live version. */
  readonly isOffline?: true
  /** Set if status 404 comes from a Worker that has no public route here, and so is intended. */
  readonly isUnrouted?: true
  /** Whether the time limit has passed without a whole answer. */
  readonly isLate?: boolean
  readonly location?: string
}

export interface PageOptions {
  readonly connectMs?: number
  readonly totalMs?: number | undefined
  /** Begins at the edge's HTTPS port, if it has one, in place of the connection for commands. */
  readonly overHttps?: boolean | undefined
  /** Opens the connection of each request over HTTPS. */
  readonly connect?: () => Promise<Duplex>
  /** Follows redirects to the same page, to the start page and to these paths. By default, none is followed. */
  readonly followsTo?: readonly string[]
}

/** An edge needs up to `origin.connectMs` to report a silent origin. */
export const pageMs = 15_000
const defaultConnectMs = 10_000
const entities: Record<string, string> = {
  '&amp;': '&',
  '&ndash;': '–',
  '&mdash;': '—',
  '&lt;': '<',
  '&gt;': '>',
  '&quot;': '"',
  '&#39;': "'",
}

/** `cookie` has the token of a preview. Never throws. */
export async function requestPage(
  edge: EdgeEndpoint,
  host: string,
  path = '/',
  cookie = '',
  options: PageOptions = {},
): Promise<PageAnswer> {
  return answerOf(await visitAt(edge, host, path, cookie, options), options.totalMs)
}

/** Like `requestPage`, but returns the response itself. */
export function visitAt(
  edge: EdgeEndpoint,
  host: string,
  path = '/',
  cookie = '',
  options: PageOptions = {},
): Promise<PageVisit> {
  const { totalMs = pageMs, overHttps = false, followsTo } = options
  const hasHttps = Boolean(edge.httpsPort)
  const schemes = hasHttps ? (['http:', 'https:'] as const) : (['http:'] as const)
  return visitPage(
    request =>
      sendAsSmokeTest(fields => send(edge, request, { ...fields, host, ...(cookie && { cookie }) }, options)),
    { host, path, isSecure: overHttps && hasHttps },
    { totalMs, after: keepAliveClock.after, follows: followsTo ? schemes : [], permittedPaths: followsTo },
  )
}

async function send(
  edge: EdgeEndpoint,
  { host, path, isSecure, isRedirected, signal }: PageRequest,
  headers: Readonly<Record<string, string>>,
  { connectMs = defaultConnectMs, connect }: PageOptions,
): Promise<PageResponse> {
  const client = createHttpClient({ connectionsMax: 1 })
  signal.addEventListener('abort', () => client.close())
  const request = { headers, connectMs, signal } satisfies Partial<HttpRequestOptions>
  const over = (stream: Duplex) =>
    receivePage(receiver => client.request(`http://${host}${path}`, { ...request, ...receiver, stream }))
  const openTls = async (rejectUnauthorized: boolean): Promise<Duplex> => {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(connectMs)])
    const visited = visitedAt(edge.address, edge.httpsPort || 443)
    const tls = { servername: host, ALPNProtocols: ['http/1.1'], rejectUnauthorized }
    return openTcp(visited.host, visited.port, limit)
      .then(socket => startTls(socket, tls, limit))
      .catch(({ message }: Error) => Promise.reject(new Error(`HTTPS fails: ${message}`)))
  }
  // Nothing secret is sent, and a private network may have an authority that this machine does not know.
  if (isSecure) return over(await (connect?.() ?? openTls(false)))
  // The connection for commands is encrypted, so it would hide what a redirect to HTTP leads to.
  const way = isRedirected ? { ...edge, peerKey: undefined } : edge
  const response = await receivePage(receiver => requestEdge(way, path, { ...request, ...receiver }, client))
  // Pinned TLS cannot reach a site through a TLS-terminating proxy, so the host needs a CA-signed certificate.
  return response.status === 421 && way.peerKey !== undefined ? over(await openTls(true)) : response
}

export function answerOf({ failure, status, headers, body, error }: PageVisit, totalMs = pageMs): PageAnswer {
  if (failure === 'timeout' || failure === 'hanging-body')
    return { status: null, about: `no complete response in ${totalMs} ms`, failure, isLate: true }
  if (status === null) return { status, about: error?.message ?? '', failure: 'no-answer' }
  if (failure === 'cut-body')
    return { status: 502, about: `the response began with status ${status}, and broke off`, failure }
  if (status === 503 && maintenanceField in headers)
    return { status, about: 'a rule shows the maintenance page', isMaintenance: true }
  const part = (pattern: RegExp): string | undefined =>
    pattern.exec(`${body}`)?.[1]?.replace(/\s+/g, ' ').trim()
  const cause = status >= 400 ? part(/<dd>([^<]{1,300})</) : undefined
  const location = headerOf(headers, 'location')
  const about =
    location ?? cause ?? part(/<title[^>]{0,200}>([^<]{1,100})</i) ?? headerOf(headers, 'content-type')
  const code = headerOf(headers, errorCodeField)
  const lacksFiles = status === 502 && code === 'content/missing'
  return {
    status,
    about: (about ?? '').replace(/&#?\w+;/g, entity => entities[entity] ?? entity),
    ...(failure && { failure }),
    ...(lacksFiles && { lacksFiles }),
    ...(status === 404 && code === 'content/missing' && { isOffline: true }),
    ...(status === 404 && `${body}` === noRouteText && { isUnrouted: true }),
    ...(location !== undefined && status >= 300 && status < 400 && { location }),
  }
}

/** A block, a password prompt and a maintenance page are intended, so they count as working. */
export const works = ({ status, failure, isMaintenance }: PageAnswer): boolean =>
  failure === undefined && status !== null && !isServerError(status, isMaintenance === true)

/** Completes a sentence that begins with the URL of the page. */
export function outcomeText({ status, failure }: PageAnswer): string {
  if (failure !== undefined && failure !== 'server-error') return pageFailures[failure]
  return status === null ? pageFailures['no-answer'] : `answers ${status}`
}

/** Returns the remedy if the page says that the edge has refused the certificate of an origin. */
export function originHint({ status, about }: PageAnswer): string | undefined {
  if (status !== 502) return undefined
  // OpenSSL's words.
  if (/: (self-signed|unable to (verify|get local issuer)).* certificate/.test(about))
    return (
      'The origin must send its whole chain. For a private authority, set `ca` in _proxy.json, or set ' +
      'the site up again, without its rules: `inxt proxy NAME ORIGIN --ca FILE --replace`.'
    )
  return undefined
}
