// The interface to an HTTP origin, and the conversion of requests and responses on the way (RFC 9110 §7.6).
//
// The origin is fixed by configuration or by the rules of a site; no request can change it. Forwarded (RFC 7239) and
// X-Forwarded-* describe the client's request. Values that clients send in these fields are dropped, because an origin
// that trusts them could be deceived. Connection-specific fields are removed in both directions.

import { Fault } from '../../base/fault.ts'
import { noBody } from '../semantics/body.ts'
import { type Authority, formatAuthority, parseAuthority, validateHead } from '../semantics/host-and-port.ts'
import { memoized } from '../semantics/memoized.ts'
import { type Field, fieldLines, fieldValue, type IngressRequest, type Tunnel } from '../semantics/message.ts'
import { targetLengthMax } from '../semantics/request-target.ts'

/** What an origin learns of a visitor from the edge. */
export interface Visit extends Pick<IngressRequest, 'client' | 'secure' | 'version' | 'admission'> {
  readonly host: string
  /** Names of the request's `addedFields`, in lower case. */
  readonly addedNames: readonly string[]
}

/** Carries `IngressResponse.failure` through a function, in base64. */
export const failureField = 'x-inxt-failure'

/** See shield-field.ts. */
export const shieldField = 'x-inxt-shield'
/** The time in ms that a shield or home edge took until its response began. */
export const remoteTimeField = 'x-inxt-took'

export interface OriginRequest {
  readonly method: string
  /** Absolute path with query, or '*'. */
  readonly path: string
  readonly fields: readonly Field[]
  readonly body: AsyncIterable<Uint8Array> | undefined
  /** The requested protocol, such as 'websocket'. */
  readonly upgrade: string | undefined
  /** The IP address of the visitor. */
  readonly client: string
  readonly trace?: IngressRequest['trace']
  readonly check?: IngressRequest['check']
  /** Whether the request needs its own connection of HTTP/1.1, to show that the origin still accepts new ones. */
  readonly isProbe?: boolean
  /** The Authorization field that passed the site's access rules. Forwarded only to other edges. */
  readonly password?: string | undefined
  /** The cookies of password forms, which likewise only another edge may get. */
  readonly passwordCookies?: string | undefined
  /** Set for a function that may pass the request on to an origin. */
  readonly visit?: Visit | undefined
  /** Set at the home edge of a site: what the visitor's edge would put into `request.cf`. */
  readonly nearEdge?: { readonly address: string; readonly country: string | undefined }
  /** Set at the home edge of a site: the fields that the caller of a service binding has chosen. */
  readonly callFields?: readonly Field[] | undefined
  /** Can be created on first use: copy a request with `withChanges`. */
  readonly signal: AbortSignal
  /** Receives interim responses except 100 and 101. */
  readonly interim?: (status: number, fields: readonly Field[]) => void
}

export interface OriginAnswer {
  readonly status: number
  readonly fields: readonly Field[]
  /** Must be read to the end or closed; throws Fault 'net/unreachable' if the connection breaks. */
  readonly body: AsyncIterable<Uint8Array>
  /** The whole body, if all of it has arrived already. */
  readonly whole?: Uint8Array | undefined
  /** Empty until the body has been read. */
  readonly trailers: () => readonly Field[]
  /** Only a response with status 101 has one. */
  readonly tunnel?: Tunnel
  /** Resolves when the exchange is over, whether the body was read or not. */
  readonly ended: Promise<void>
  /** Time for which the request waited for a new connection. */
  readonly connectMs?: number | undefined
}

/**
 * 'down': no connection, nothing was sent; 'silent': no response in time; 'broken': the connection broke before a
 * response; 'malformed': no valid HTTP response, or two lengths; 'refused': this edge may not contact the address;
 * 'busy': too many requests of the site. Nothing is sent for the last two.
 */
export interface OriginFailure {
  readonly failure: 'down' | 'silent' | 'broken' | 'malformed' | 'refused' | 'busy'
  readonly what: string
  /** Code of the system error if no TCP connection was made, such as `ECONNREFUSED`. */
  readonly connectCode?: string | undefined
  /** For 'broken': the connection had been used before, or the next attempt can reach another machine. */
  readonly isWorthRetry?: boolean
  /** Whether connecting or the TLS handshake took too long. */
  readonly isTimeout?: boolean
  /** Whether a secret that the site's settings name is missing or invalid. */
  readonly isOfSecret?: boolean
  /** TLS failed for the host that this visitor named, so the server may work for others. */
  readonly isOfHost?: boolean
  /** Whether the origin is an application that its owner has stopped. */
  readonly isStopped?: boolean
  /** For 'busy': the upload would pass if the client stated its length. */
  readonly needsLength?: boolean
}

export type Outcome = OriginAnswer | OriginFailure

/** Whether the origin may have acted on a request that failed in this way. */
export const wasSent = (failure: string | undefined): failure is OriginFailure['failure'] =>
  failure === 'silent' || failure === 'broken' || failure === 'malformed'

export interface Origin {
  /** Scheme, host and port. */
  readonly name: string
  /** Rejects only with the reason of `signal`. */
  request(request: OriginRequest): Promise<Outcome>
  /** Whether the site has lost its access, and with it the right to the stored responses. */
  readonly isClosed?: ((asker: { readonly signal: AbortSignal }) => boolean | Promise<boolean>) | undefined
}

/**
 * The authority of a request and its path with query, as sent. Throws Fault 'bytes/malformed' and 'bytes/too-large'.
 */
export function destination(request: IngressRequest): { authority: Authority; path: string } {
  const { method, target } = request
  const host = validateHead(request)
  if (target.length > targetLengthMax)
    throw new Fault('bytes/too-large', `The address has ${target.length} characters.`)
  const path = pathOf(target)
  if (path === undefined && !(target === '*' && method === 'OPTIONS'))
    throw malformed('The address is neither a path nor an http address.')
  const absolute = /^https?:\/\/([^/?]+)/i.exec(target)?.[1]
  return { authority: absolute === undefined ? host : parseAuthority(absolute), path: path ?? '*' }
}

/** Every request to an origin is checked, and parsing its URL would take longer than the check. */
export const originParts = memoized(url => {
  const { hostname, port, protocol } = new URL(url)
  return { hostname, port, protocol }
})

/** Path and query of a request-target in origin or absolute form; undefined for other forms. */
export function pathOf(target: string): string | undefined {
  if (!/^[\x21\x22\x24-\x7e]+$/.test(target)) return undefined
  if (target.startsWith('/')) return target
  const rest = /^https?:\/\/[^/?]+(.*)$/i.exec(target)?.[1]
  return rest === undefined || rest.startsWith('/') ? rest : `/${rest}`
}

/** Hop-by-hop fields, removed in addition to those that Connection lists (RFC 9110 §7.6.1). */
const connectionFields = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
  'proxy-authenticate',
  'proxy-authentication-info',
  'proxy-authorization',
  'http2-settings',
])
const isOfConnection = memoized(name => connectionFields.has(name.toLowerCase()))

const optionsOf = memoized(connection =>
  connection
    .split(',')
    .map(name => name.trim().toLowerCase())
    .filter(name => name !== 'keep-alive' && name !== 'close'),
)

/** Also leaves out the names for which `isDropped` is true. */
export function endToEnd(fields: readonly Field[], isDropped?: (name: string) => boolean): Field[] {
  const connection = fieldValue(fields, 'connection')
  const options = connection === undefined ? undefined : optionsOf(connection)
  const listed = options?.length ? new Set(options) : undefined
  const kept: Field[] = []
  for (const field of fields) {
    const name = field[0]
    if (!isOfConnection(name) && !isDropped?.(name) && !listed?.has(name.toLowerCase())) kept.push(field)
  }
  return kept
}

/** Origins believe these fields, because a proxy or CDN in front of them sets them. */
const trustedFields = [
  'forwarded(-for)?|x-forwarded(-.*)?|x-rewrite-url|x-host|x-(url-)?scheme|front-end-https',
  'x-original-(ur[il]|path|prefix|method|host|port|proto|scheme|for|forwarded.*|remote-.*|(client-|real-)?ip)',
  '(x-)?(real|(true-|cluster-)?client)-ip|(fastly|fly)-client-ip|fastly-ssl|x-proxyuser-ip',
  'cf-(connecting-.*|ip.*|pseudo-ipv4|visitor|ray|worker|access-(jwt-assertion|authenticated-.*))',
  'cloudfront-.*|x-azure-(client|socket)ip|x-envoy-(external-address|internal|original-.*)|x-appengine-.*',
  'client-cert(-chain)?|(x-)?ssl-client-.*|x-middleware-subrequest',
  // CGI turns this one into the variable HTTP_PROXY.
  'proxy',
].join('|')
const replacedFields = new RegExp(
  `^(host|expect|max-forwards|inxt-variant|${shieldField}|${trustedFields})$`,
  'i',
)
/** CGI, PHP and WSGI give "X_Real_IP" the same name as "X-Real-IP". PHP does so for "X.Real.IP" too. */
export const spelling = memoized(name => name.toLowerCase().replace(/[^a-z0-9]/g, '-'))
export const isReplaced = memoized(name => replacedFields.test(spelling(name)))

/**
 * The fields that are sent to the origin. `name` identifies this proxy in CDN-Loop. With `passesHost` the origin gets
 * the visitor's Host instead of its own name.
 */
export function requestFields(
  request: IngressRequest,
  authority: Authority,
  { name, passesHost = false }: { readonly name: string; readonly passesHost?: boolean },
): Field[] {
  const { fields } = request
  const sent = endToEnd(fields, isReplaced)
  if (request.addedFields !== undefined) sent.push(...request.addedFields)
  if (passesHost) sent.push(['Host', formatAuthority(authority)])
  if (fieldLines(fields, 'te').some(value => /\btrailers\b/i.test(value))) sent.push(['TE', 'trailers'])
  for (const field of forwardingFields(request, authority, name)) sent.push(field)
  return sent
}

interface Forwarding extends Pick<IngressRequest, 'client' | 'secure'> {
  readonly authority: Authority
  readonly name: string
  readonly fields: readonly Field[]
}

/** A visitor's requests arrive together, and fields that are the same objects are encoded once. */
let last: Forwarding | undefined

function forwardingFields(request: IngressRequest, authority: Authority, name: string): readonly Field[] {
  const { client, secure } = request
  const isSameVisitor = last?.client === client && last.secure === secure
  if (isSameVisitor && last?.authority === authority && last.name === name) return last.fields
  const scheme = secure ? 'https' : 'http'
  const host = formatAuthority(authority)
  const node = client.includes(':') ? `"[${client}]"` : client
  const fields: Field[] = [
    ['Forwarded', `for=${node};host="${host}";proto=${scheme}`],
    ['X-Forwarded-For', client],
    ['X-Forwarded-Host', host],
    ['X-Forwarded-Proto', scheme],
    // No Via, although RFC 9110 §7.6.3 asks for it: by default, nginx and IIS do not compress for a request with one.
    ['CDN-Loop', name],
  ]
  last = { client, secure, authority, name, fields }
  return fields
}

/** Whether the head announces a body (RFC 9112 §6.3); undefined if only the end of the stream tells (RFC 9113 §8.1). */
export function announcesContent({ fields, version, body }: IngressRequest): boolean | undefined {
  if (fieldLines(fields, 'transfer-encoding').length > 0) return true
  const length = fieldLines(fields, 'content-length')[0]
  if (length !== undefined || version !== '2' || body === noBody) return Number(length ?? 0) > 0
  // The server of a gRPC stream may send the first message.
  return isGrpc(fields) ? true : undefined
}

/** gRPC needs HTTP/2, and its requests may last and pause like a WebSocket. gRPC-Web is ordinary HTTP. */
export function isGrpc(fields: readonly Field[]): boolean {
  return isGrpcType(fieldValue(fields, 'content-type') ?? '')
}

const isGrpcType = memoized(type => /^application\/grpc($|[+;])/i.test(type))

/** Whether a request may be sent a second time (RFC 9110 §9.2.2). */
export function isRepeatable({ body, method }: OriginRequest): boolean {
  return body === undefined && /^(GET|HEAD|OPTIONS|PUT|DELETE)$/.test(method)
}

type Content = AsyncIterable<Uint8Array> | undefined

/** The body, or undefined if there is none. Synchronous if the head shows which. */
export function contentOf(request: IngressRequest): Content | Promise<Content> {
  const announced = announcesContent(request)
  if (announced === undefined) return contentAfterFirst(request)
  return announced ? request.body : undefined
}

async function contentAfterFirst(request: IngressRequest): Promise<Content> {
  const rest = request.body[Symbol.asyncIterator]()
  const first = await rest.next()
  if (first.done) return undefined
  return (async function* () {
    yield first.value
    yield* { [Symbol.asyncIterator]: () => rest }
  })()
}

/** Number of proxies with this name that a request may pass: an edge in front of an edge is no loop (RFC 8586). */
const passesMax = 4

export const loops = (fields: readonly Field[], name: string): boolean => passesOf(fields, name) >= passesMax

/** Returns how many proxies with this name the request has passed. */
export function passesOf(fields: readonly Field[], name: string): number {
  const proxies = fieldValue(fields, 'cdn-loop')?.split(',')
  return proxies?.filter(text => text.split(';')[0]!.trim() === name).length ?? 0
}

function malformed(what: string): Fault {
  return new Fault('bytes/malformed', what, { hint: 'Check the link.' })
}

/** Marks a request that another edge forwarded, and the response of an edge that runs no functions. */
export const passedField = 'inxt-functions'

/** Header in which a devnet passes the host that the browser opened (cli/devnet/localhost.ts). */
export const localHostField = 'inxt-local-host'
