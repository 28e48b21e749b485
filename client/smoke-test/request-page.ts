// Requests a page of a site from one edge, as a visitor would.

import { protocolPhrases } from '../../base/api/protocol-phrases.ts'
import { type EdgeEndpoint, requestEdge } from '../../base/io/edge-client.ts'
import { createHttpClient, DeadlineError, type HttpRequestOptions } from '../../base/io/http-client.ts'
import { openTcp, startTls } from '../../base/io/https-proxy.ts'
import { visitedAt } from '../../base/io/own-edge.ts'
import { sendAsSmokeTest } from '../../base/smoke-test-paths.ts'

export interface PageAnswer {
  /** Null if the edge did not answer. */
  readonly status: number | null
  /** Page title, redirect target, cause of an error, or media type. */
  readonly about: string
  /** Set if status 503 comes from a maintenance rule, and so is not a failure. */
  readonly isMaintenance?: true
  /** Whether the time limit has passed without an answer. */
  readonly isLate?: boolean
  readonly location?: string
  /** Set for a redirect with a cookie, after which a browser may get another answer. */
  readonly setsCookie?: true
  /** Set if the redirects of the page never end. */
  readonly isLoop?: true
}

interface PageOptions extends Pick<HttpRequestOptions, 'connectMs' | 'totalMs'> {
  /** Opens the connection of one request, in place of the connection for commands. */
  readonly connect?: () => Promise<NonNullable<HttpRequestOptions['stream']>>
}

/** The rest of a larger page is not read. */
const bytesMax = 256 * 1024
/** An edge needs up to `origin.connectMs` to report a silent origin. */
export const pageMs = 15_000
const connectMs = 10_000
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
export function requestPage(
  edge: EdgeEndpoint,
  host: string,
  path = '/',
  cookie = '',
  options: PageOptions = {},
): Promise<PageAnswer> {
  return sendAsSmokeTest(fields =>
    requestOnce(edge, path, { ...fields, host, ...(cookie !== '' && { cookie }) }, options),
  )
}

async function requestOnce(
  edge: EdgeEndpoint,
  path: string,
  sent: Readonly<Record<string, string>> & { readonly host: string },
  { connect, ...limits }: PageOptions,
): Promise<PageAnswer> {
  const { host } = sent
  const client = createHttpClient({ connectionsMax: 1 })
  const chunks: Buffer[] = []
  const onChunk = (chunk: Buffer): void => void chunks.push(chunk)
  try {
    const connection = connect && { stream: await connect() }
    const request = { headers: sent, bytesMax, onChunk, connectMs, totalMs: pageMs, ...limits, ...connection }
    let response = await requestEdge(edge, path, request, client)
    // Pinned TLS cannot reach a site through a TLS-terminating proxy, so the host needs a CA-signed certificate.
    if (response.status === 421 && edge.peerKey !== undefined) {
      const signal = AbortSignal.timeout(request.totalMs)
      const visited = visitedAt(edge.address, edge.httpsPort || 443)
      const socket = await openTcp(visited.host, visited.port, signal)
      const stream = await startTls(socket, { servername: host }, signal)
      response = await client.request(`http://${host}${path}`, { ...request, stream })
    }
    const { status, headers, body } = response
    if (status === 503 && headers['x-inxt-maintenance'])
      return { status, about: 'a rule shows the maintenance page', isMaintenance: true }
    const text = (status === 200 ? Buffer.concat(chunks) : body)?.toString() ?? ''
    const part = (pattern: RegExp): string | undefined => pattern.exec(text)?.[1]?.replace(/\s+/g, ' ').trim()
    const cause = status >= 400 ? part(/<dd>([^<]{1,300})</) : undefined
    const about =
      headers.location ?? cause ?? part(/<title[^>]{0,200}>([^<]{1,100})</i) ?? headers['content-type']
    const location = status >= 300 && status < 400 ? headers.location : undefined
    return {
      status,
      about: (about ?? '').replace(/&#?\w+;/g, entity => entities[entity] ?? entity),
      ...(location !== undefined && { location }),
      ...(location !== undefined && headers['set-cookie'] !== undefined && { setsCookie: true as const }),
    }
  } catch (error) {
    // An edge that has sent status 200 can report a failure only by closing the connection.
    if (chunks.length > 0 && !(error instanceof DeadlineError))
      return { status: 502, about: 'the response began with status 200, and broke off' }
    return {
      status: null,
      about: (error as Error).message,
      ...(error instanceof DeadlineError && { isLate: true }),
    }
  } finally {
    client.close()
  }
}

/** Returns the remedy if the page says that the edge has refused the address, port or certificate of an origin. */
export function originHint({ status, about }: PageAnswer): string | undefined {
  if (status !== 502) return undefined
  if (about.includes(protocolPhrases.privateAddress))
    return 'For a private address, the operator adds its network to origin.privateNetworks on each edge.'
  if (about.includes(protocolPhrases.forbiddenPort))
    return 'The operator can add the port to origin.ports on each edge.'
  // OpenSSL's words.
  if (/: (self-signed|unable to (verify|get local issuer)).* certificate/.test(about))
    return (
      'The origin must send its whole chain. For a private authority, set `ca` in _proxy.json, or set ' +
      'the site up again, without its rules: `inxt proxy NAME ORIGIN --ca FILE --replace`.'
    )
  return undefined
}
