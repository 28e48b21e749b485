// What visitors ask of an edge or a resolver: HTTP, HTTPS and DNS. Each suite judges the answers by its own rules.

import type { ResolverOptions } from 'node:dns'
import { Resolver } from 'node:dns/promises'
import http from 'node:http'
import https from 'node:https'
import { buffer } from 'node:stream/consumers'
import { createSecureContext, type SecureContext } from 'node:tls'
import { addressText } from '../../base/ip-address.ts'
import { queryDns } from '../../resolver/io/dns-client.ts'
import { types } from '../../resolver/wire/codes.ts'

export interface PageRequest extends https.RequestOptions {
  readonly address: string
  /** The Host header, and without its port the TLS server name. */
  readonly host: string
  readonly scheme?: 'http' | 'https'
  readonly secureContext?: SecureContext
  readonly body?: string | Uint8Array | undefined
  /** Deadline for the connection. If set, a failure to connect is a NoConnection. */
  readonly connectMs?: number
}

export interface Page {
  readonly status: number
  readonly headers: http.IncomingHttpHeaders
  readonly body: Buffer
}

/** The connection was refused, or got no answer. A browser tries the next address then. */
export class NoConnection extends Error {}

/** Begins a request, by default on a new connection. The caller ends it. */
export function beginRequest({
  address,
  host,
  scheme = 'http',
  ...options
}: PageRequest): http.ClientRequest {
  const target = {
    host: address,
    servername: host.replace(/:\d+$/, ''),
    headers: { ...options.headers, host },
  }
  const sent = { http, https }[scheme].request({ agent: false, ...options, ...target })
  return sent.on(
    'timeout',
    () => options.timeout && sent.destroy(new Error(`no response for ${options.timeout} ms`)),
  )
}

/** Resolves with the head of the response, and leaves its body unread. */
export function openPage(request: PageRequest): Promise<http.IncomingMessage> {
  const { address, body, connectMs } = request
  return new Promise((resolve, reject) => {
    const sent = beginRequest(request)
    let isConnecting = connectMs !== undefined
    if (isConnecting) {
      // After this process was blocked, timers run before the news of a connection that was made in time.
      const timer = setTimeout(() => setImmediate(() => isConnecting && sent.destroy()), connectMs)
      sent.on('socket', socket => socket.once('connect', () => (isConnecting = false)))
      sent.on('close', () => clearTimeout(timer))
    }
    sent.on('error', error =>
      reject(isConnecting ? new NoConnection(`${address} accepts no connection`) : error),
    )
    sent.on('response', resolve).end(body)
  })
}

/** Rejects if the connection fails or the body is cut. */
export async function loadPage(request: PageRequest): Promise<Page> {
  const response = await openPage(request)
  return { status: response.statusCode!, headers: response.headers, body: await buffer(response) }
}

export function fetchSite(
  { address, httpPort: port }: { address: string; httpPort: number },
  host: string,
  path: string,
  headers: Readonly<Record<string, string>> = {},
): Promise<Page> {
  return loadPage({ address, port, host: `${host}:${port}`, path, headers, timeout: 120_000 })
}

/** Requests a page at port 80, and follows a redirect to HTTPS without judging the certificate. */
export async function followToHttps(request: PageRequest): Promise<Page> {
  const page = await loadPage(request)
  return page.status === 308 ? loadPage({ ...request, scheme: 'https', rejectUnauthorized: false }) : page
}

export class Browser {
  readonly #context: SecureContext

  /** `issuer` is the only trusted certificate, in PEM. */
  constructor(issuer: string) {
    this.#context = createSecureContext({ ca: issuer })
  }

  load(
    address: string,
    host: string,
    path: string,
    scheme: 'http' | 'https' = 'https',
    auth?: string,
  ): Promise<Page> {
    const deadlines = { connectMs: 3000, signal: AbortSignal.timeout(30_000) }
    return loadPage({ address, host, path, scheme, auth, secureContext: this.#context, ...deadlines })
  }
}

/** Describes an unexpected response in one line. */
export function pageText({ status, body }: Pick<Page, 'status' | 'body'>): string {
  const words = `${body}`.replace(/<style>.*?<\/style>|<[^>]*>/gs, ' ').replace(/\s+/g, ' ')
  return `status ${status} (${words.trim().slice(0, 200)})`
}

/** `servers` are addresses with optional ports. */
export function stubResolver(servers: readonly string[], options?: ResolverOptions): Resolver {
  const resolver = new Resolver(options)
  resolver.setServers(servers)
  return resolver
}

/** Returns the addresses or texts of the name. Rejects if the server fails. */
export async function lookUp(server: string, name: string, type: 'A' | 'AAAA' | 'TXT'): Promise<string[]> {
  // The defaults of resolv.conf(5).
  const resolver = stubResolver([server], { timeout: 5000, tries: 2 })
  try {
    return type === 'TXT'
      ? (await resolver.resolveTxt(name)).flat()
      : await resolver[type === 'A' ? 'resolve4' : 'resolve6'](name)
  } catch (error) {
    if (/^(ENOTFOUND|ENODATA)$/.test((error as NodeJS.ErrnoException).code ?? '')) return []
    throw error
  }
}

/** Asks a name server as a resolver does. Without a response, `rcode` is undefined. */
export async function resolveAt(server: string, name: string, port = 53, timeoutMs = 1000) {
  const response = await queryDns({ server, port, name, type: types.A, timeoutMs }).catch(() => undefined)
  const records = response?.answers ?? []
  const addresses = records.flatMap(({ data }) => (data.kind === 'address' ? addressText(data.bytes) : []))
  return { addresses, ttlS: records[0]?.ttlS ?? 0, rcode: response && response.flags & 0xf }
}
