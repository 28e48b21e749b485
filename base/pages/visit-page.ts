// The one client for finding out whether a visitor gets a page. The caller supplies the transport, and is listed in
// test/own-requests.test.ts.
//
// Only a redirect to the same page, the start page or a path that the caller permits is followed. Any other target may
// be an action or a one-time link (docs/design/publishing.md).

import { Fault } from '../fault.ts'
import type { Clock } from '../io/clock.ts'
import {
  isEndlessType,
  isServerError,
  maintenanceField,
  type PageFailure,
  redirectStatuses,
} from './page-failure.ts'

export interface PageAddress {
  readonly host: string
  /** May have a query. */
  readonly path: string
  readonly isSecure: boolean
}

export interface PageRequest extends PageAddress {
  readonly isRedirected: boolean
  /** Aborts when the response is no longer needed. */
  readonly signal: AbortSignal
}

/** Names are in lower case. */
export type PageHeaders = Readonly<Record<string, string | string[] | undefined>>

export interface PageResponse {
  readonly status: number
  readonly headers: PageHeaders
  /** Throws if the body is cut. */
  readonly body?: Uint8Array | AsyncIterable<Uint8Array> | undefined
}

/** Sends one request. Rejects if there is no response. */
export type PageTransport = (request: PageRequest) => Promise<PageResponse>

export interface VisitOptions {
  /** Time limit of each request, including its body. */
  readonly totalMs: number
  readonly after: Clock['after']
  /** The rest of a larger body is not read. The default is 256 KiB. */
  readonly bytesMax?: number
  /** Schemes that the transport can use for the target of a redirect. By default, no redirect is followed. */
  readonly follows?: readonly ('http:' | 'https:')[]
  /** Further paths to which a redirect may lead. */
  readonly permittedPaths?: readonly string[] | undefined
}

/** The last response of a visit. */
export interface PageVisit {
  /** Undefined if a visitor gets the page, or a refusal that the site intends. */
  readonly failure: PageFailure | undefined
  /** Null without a response. */
  readonly status: number | null
  readonly headers: PageHeaders
  /** What has arrived of the body. */
  readonly body: Buffer
  /** What the transport or the body has thrown. */
  readonly error?: Error
}

const pageBytesMax = 256 * 1024
const redirectsMax = 4

/** Never rejects. */
export async function visitPage(
  send: PageTransport,
  start: PageAddress,
  options: VisitOptions,
): Promise<PageVisit> {
  const { follows = [], permittedPaths = [] } = options
  const followed = new Set<string>()
  let page = start
  for (let redirects = 0; ; redirects++) {
    const visit = await requestOnce(send, { ...page, isRedirected: redirects > 0 }, options)
    if (visit.failure !== undefined || !redirectStatuses.includes(visit.status!)) return visit
    const next = permittedRedirect(page, headerOf(visit.headers, 'location'), [start.path, ...permittedPaths])
    if (next === undefined || !follows.includes(next.isSecure ? 'https:' : 'http:')) return visit
    // With the cookie, a browser may get another answer.
    if (visit.headers['set-cookie'] !== undefined) followed.clear()
    if (followed.has(urlOf(next))) return { ...visit, failure: 'redirect-loop' }
    if (redirects === redirectsMax) return visit
    followed.add(urlOf(next))
    page = next
  }
}

/** Returns the target of a redirect from `page`, if it is the start page or one of `paths` at the same host. */
function permittedRedirect(
  page: PageAddress,
  location: string | undefined,
  paths: readonly string[],
): PageAddress | undefined {
  const from = URL.parse(urlOf(page))
  const to = location && from ? URL.parse(location, from.href) : null
  if (to === null || to.hostname !== from?.hostname || !/^https?:$/.test(to.protocol)) return undefined
  const path = to.pathname + to.search
  const isPermitted = path === '/' || paths.includes(path)
  return isPermitted ? { host: page.host, path, isSecure: to.protocol === 'https:' } : undefined
}

export const headerOf = (headers: PageHeaders, name: string): string | undefined => headers[name]?.toString()

const urlOf = ({ host, path, isSecure }: PageAddress): string =>
  `${isSecure ? 'https' : 'http'}://${host}${path}`

async function requestOnce(
  send: PageTransport,
  request: Omit<PageRequest, 'signal'>,
  { totalMs, after, bytesMax = pageBytesMax }: VisitOptions,
): Promise<PageVisit> {
  const ended = new AbortController()
  const chunks: Uint8Array[] = []
  let response: PageResponse | undefined
  const receive = async (): Promise<PageFailure | undefined> => {
    response = await send({ ...request, signal: ended.signal })
    await readBody(response, chunks, bytesMax, ended.signal)
    return undefined
  }
  const deadline = Promise.withResolvers<PageFailure>()
  const cancel = after(totalMs, () => deadline.resolve(response ? 'hanging-body' : 'timeout'))
  const outcome = await Promise.race([receive(), deadline.promise]).then(
    failure => ({ failure }),
    (error: Error) => ({ failure: response ? ('cut-body' as const) : ('no-answer' as const), error }),
  )
  cancel()
  ended.abort(new Fault('net/unreachable', 'the visit has ended'))
  const { status = null, headers = {} } = response ?? {}
  const hasError = status !== null && isServerError(status, maintenanceField in headers)
  return {
    ...outcome,
    ...(hasError && { failure: 'server-error' }),
    status,
    headers,
    body: Buffer.concat(chunks),
  }
}

async function readBody(
  { headers, body }: PageResponse,
  chunks: Uint8Array[],
  bytesMax: number,
  signal: AbortSignal,
): Promise<void> {
  if (body === undefined) return
  if (body instanceof Uint8Array) return void chunks.push(body.subarray(0, bytesMax))
  const isEndless = !('content-length' in headers) && isEndlessType(headerOf(headers, 'content-type'))
  const iterator = body[Symbol.asyncIterator]()
  try {
    for (let left = isEndless ? 0 : bytesMax; left > 0 && !signal.aborted;) {
      const next = await iterator.next()
      if (next.done) return
      // The sender may reuse its buffer.
      chunks.push(Buffer.from(next.value.subarray(0, left)))
      left -= next.value.length
    }
  } finally {
    iterator.return?.().catch(() => {})
  }
}
