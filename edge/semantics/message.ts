// Requests and responses as data, common to HTTP/1.1 and HTTP/2.
//
// Fields stay the received list with duplicates: a map would have to interpret two Host fields before they are
// validated, which leads to request smuggling (RFC 9112 §11.2). `:authority` of HTTP/2 appears as Host. Pipeline steps
// never write to a connection: a body is bytes or a stream, and a tunnel is a function from incoming to outgoing bytes.

import type { BodyPart } from '../../base/file-part.ts'
import { CancellableRequest, type Cancellation, cancellationOf } from './cancellation.ts'

export type Field = readonly [name: string, value: string]

export interface IngressRequest {
  readonly method: string
  /** The request-target as sent. */
  readonly target: string
  readonly version: '1.0' | '1.1' | '2'
  /** Whether the request came over TLS. */
  readonly secure: boolean
  readonly fields: readonly Field[]
  /** The request body; may be read once, empty if there is none. */
  readonly body: AsyncIterable<Uint8Array>
  /** Trailer fields; empty until the body was read. */
  readonly trailers?: () => readonly Field[]
  /** The client's IP address, without port. */
  readonly client: string
  /** Milliseconds since the Unix epoch. */
  readonly receivedAt: number
  /**
   * Aborts when the client disconnects or the response takes too long; the reason is then a Fault. Created on first
   * use.
   */
  readonly signal: AbortSignal
  /**
   * Sends an interim response (RFC 9110 §15.2) such as 103 immediately, any number before the final one. Ignores 100
   * and 101, which the server sends itself, and everything for HTTP/1.0.
   */
  readonly interim?: (status: number, fields: readonly Field[]) => void
  /** The body of the response may contain files instead of their bytes. */
  readonly acceptsFiles?: boolean
  /** A function of the site or another edge sent this request, so neither functions nor rules of access apply. */
  readonly isForFiles?: boolean
  /** An edge tests the page itself, or only whether its origin answers. No cache answers, and no queue delays it. */
  readonly check?: 'page' | 'origin' | undefined
  /** Progress of a visitor whose request a function passes on. The site's rules still protect the file that answers. */
  readonly admission?:
    | {
        readonly logins?: readonly string[] | undefined
        readonly sessions?: readonly string[] | undefined
        readonly isVersionHost?: boolean | undefined
      }
    | undefined
  /** Another edge has checked the link to the preview, or a function of a preview sent the request. */
  readonly isFromTeam?: boolean
  /** A function fetches a URL of its own site. */
  readonly isFromFunction?: boolean
  /** Set if another edge uses this one as its shield or home edge, and wants the response as the cache has it. */
  readonly fromEdge?: EdgeRequest
  /** Fields that the edge vouches for, such as a user's name. Origins and functions get them, bypassing the cache. */
  readonly addedFields?: readonly Field[] | undefined
  /** Set once `target` has been rewritten for an origin. */
  readonly proxied?: Proxied
  /** A function asks its own version, so no rules of access apply. `filesRoot` may include the private files. */
  readonly filesOf?: {
    readonly label: string
    readonly root: string
    readonly filesRoot: string
    readonly isPreview?: boolean | undefined
  }
  /** The key of the client, if the request came over pinned TLS or the channel between edges. */
  readonly peer?: string | undefined
  readonly trace?: RequestTrace | undefined
}

/** What the steps of the pipeline note for the request log. All copies of a request share it. */
export interface RequestTrace {
  /** The rule that decided. */
  rule: string | undefined
  /** The origin server that was tried last. */
  origin: string | undefined
  /** Time until the origin's response began, including queues and retries. */
  originMs: number | undefined
  /** A failure that the response may not show, such as that behind a stale copy. */
  failure: string | undefined
  /** Whether the request had to wait for its turn at the origin. */
  wasQueued: boolean
  /** Whether a cache rule would have given the response a lifetime, but for the request's credentials. */
  missedRuleLifetime: boolean
  /** Set if the client left before the response: 'failed' if it had waited long for a page. */
  departure: 'early' | 'failed' | undefined
  /** Status for statistics and the log if a page has failed in spite of the status that was sent. */
  failedStatus: number | undefined
  /** Time until the response began; undefined if the handler had it at once. */
  waitedMs: number | undefined
  /** Time that a shield or home edge took by its own account. */
  remoteMs: number | undefined
  id: string | undefined
}

export function emptyTrace(): RequestTrace {
  return {
    rule: undefined,
    origin: undefined,
    originMs: undefined,
    failure: undefined,
    wasQueued: false,
    missedRuleLifetime: false,
    departure: undefined,
    failedStatus: undefined,
    waitedMs: undefined,
    remoteMs: undefined,
    id: undefined,
  }
}

/** Holds what the rules of a site say about the caching of a request. */
export interface Proxied {
  /** The visitor requested this path and query. */
  readonly publicTarget: string
  /** Tells apart the paths of the site that lead to the same one at the origin. */
  readonly alias: string
  readonly bypassesCache?: boolean
  /** Overrides the origin's cache lifetime. */
  readonly lifetimeS?: number | undefined
  /** Whether `lifetimeS` applies only if the origin says nothing about caching. */
  readonly isDefaultLifetime?: boolean
  /** Set for a known user: the fields and the lifetime that the cache rule would give to a stranger's request. */
  readonly forStrangers?: { readonly fields: readonly Field[]; readonly lifetimeS: number | undefined }
  readonly staleOnErrorMs?: number | undefined
}

export interface EdgeRequest {
  /** Version of the site that the other edge serves. */
  readonly version?: string | undefined
  /** Whether the request goes past the cache of the shield. */
  readonly isForRelay?: boolean
  /** Call of a function, as JSON (edge/proxy/placement.ts). */
  readonly call?: string
}

/** A copy with changes, which creates no signal. `cancellation` replaces that of the request. */
export function withChanges<Request extends { readonly signal: AbortSignal }>(
  request: Request,
  changes: Partial<Omit<Request, 'signal'>>,
  cancellation: Cancellation = cancellationOf(request),
): Request {
  const own = request instanceof CancellableRequest ? request : withoutSignal(request)
  const copy: { cancellation: Cancellation } = Object.assign(
    new CancellableRequest(cancellation),
    own,
    changes,
  )
  copy.cancellation = cancellation
  return copy as unknown as Request
}

function withoutSignal({ signal: _, ...rest }: { readonly signal: AbortSignal }): object {
  return rest
}

export type Body = Uint8Array | AsyncIterable<BodyPart>

/** Converts what the client sends to what it receives; either side may end first. */
export type Tunnel = (incoming: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>

/** Where the bytes came from; sent as `Cache-Status` and `Server-Timing`. */
export interface Source {
  readonly from: 'memory' | 'disk' | 'peer' | 'origin' | 'function'
  /** The peer or origin: printable ASCII. */
  readonly which?: string
}

/** Valid header fields that many responses begin with. */
export interface PreparedFields {
  readonly fields: readonly Field[]
  /** Holds what follows from `fields`. Each part is computed when it is first needed. */
  readonly derived: {
    /** The fields as serialised for each protocol, in Latin-1. */
    http1: string | undefined
    http2: string | undefined
    /** Has a bit for each of the fields that `finishResponse` would add. */
    common: number | undefined
    notModified: PreparedFields | undefined
  }
}

export function nothingDerived(): PreparedFields['derived'] {
  return { http1: undefined, http2: undefined, common: undefined, notModified: undefined }
}

/** One coding of a file (RFC 9110 §3.2). */
export interface Representation extends PreparedFields {
  readonly cid: string
  readonly status: number
  readonly coding: string
  /** A strong ETag with quotes. */
  readonly tag: string
  readonly sizeBytes: number
  readonly mediaType: string
  /** Whether Accept-Encoding took part in the choice. */
  readonly isNegotiated: boolean
  /** The fields of a response with content, including the changes of `_headers`. */
  readonly fields: readonly Field[]
}

export interface IngressResponse {
  readonly status: number
  readonly fields: readonly Field[]
  /** Undefined for responses without content (204, 304) and, after the pipeline, for HEAD. */
  readonly body: Body | undefined
  /**
   * Value of Content-Length, also for HEAD. Undefined if unknown: the end is then marked by chunked coding, the end
   * of the stream, or (HTTP/1.0) of the connection.
   */
  readonly sizeBytes: number | undefined
  /**
   * Called once after the last byte of the body; not sent where the protocol cannot separate trailers from the body.
   */
  readonly trailers?: () => readonly Field[]
  /** Called once when the first byte of the body is available. */
  readonly source?: () => Source | undefined
  /** From an HTTP origin: no security fields are added, and the head is sent before the body begins. */
  readonly isRelayed?: boolean
  /** Responses with the same number have the same body from the cache for origins. */
  readonly bodyId?: number | undefined
  /** Set if the response is a whole file of a site, or its 304. A step that changes such a response removes it. */
  readonly representation?: Representation | undefined
  /** The fields of a response from the cache for origins. They are ignored once a step has changed one of them. */
  readonly prepared?: PreparedFields | undefined
  /** Why the edge refused or failed the request. The server gives such a response a request id. */
  readonly failure?: string | undefined
  /** Set if the edge has no connection to the origin or may not make one, whatever the request. */
  readonly isOriginUnreachable?: boolean
  /** Set on the refusal of a banned client, which rate limits do not count. */
  readonly isBanPage?: boolean | undefined
  /** With status 101 only, for an HTTP/1.1 request with Upgrade: takes over the connection. */
  readonly tunnel?: Tunnel
}

/** Returns the prepared fields that the response begins with. */
export function preparedPart(response: PreparedResponse): PreparedFields | undefined {
  const { fields, representation, prepared } = response
  if (representation === undefined)
    return prepared && beginsWith(fields, prepared.fields) ? prepared : undefined
  const { notModified } = representation.derived
  // The first field of a 304 is an object of its own.
  const own = notModified !== undefined && fields[0] === notModified.fields[0] ? notModified : representation
  return beginsWith(fields, own.fields) ? own : undefined
}

export type PreparedResponse = Pick<IngressResponse, 'fields' | 'representation' | 'prepared'>

function beginsWith(fields: readonly Field[], first: readonly Field[]): boolean {
  for (let i = 0; i < first.length; i++) if (fields[i] !== first[i]) return false
  return first.length > 0
}

/** Synchronous if nothing had to be waited for; such a response is sent in the same turn of the event loop. */
export type Answer = IngressResponse | Promise<IngressResponse>

export type Handler = (request: IngressRequest) => Answer

const noLines: readonly string[] = []

/** All values of a field, one per line; `name` is lower case. */
export function fieldLines(fields: readonly Field[], name: string): readonly string[] {
  let lines: string[] | undefined
  for (const field of fields) if (isNamed(field[0], name)) (lines ??= []).push(field[1])
  return lines ?? noLines
}

/** All lines of a field as one comma-separated list (RFC 9110 §5.3); undefined if absent. */
export function fieldValue(fields: readonly Field[], name: string): string | undefined {
  let all: string | undefined
  for (const field of fields)
    if (isNamed(field[0], name)) all = all === undefined ? field[1] : `${all}, ${field[1]}`
  return all
}

/** `name` is lower case. */
export function hasField(fields: readonly Field[], name: string): boolean {
  for (const field of fields) if (isNamed(field[0], name)) return true
  return false
}

/** Adds fields that the response does not have yet. */
export function withFields(response: IngressResponse, fields: readonly Field[]): IngressResponse {
  const added = fields.filter(([name]) => !hasField(response.fields, name.toLowerCase()))
  return { ...response, fields: [...response.fields, ...added] }
}

/** `name` is lower case. Length and first letter tell most names apart. */
export function isNamed(key: string, name: string): boolean {
  if (key.length !== name.length || (key.charCodeAt(0) | 0x20) !== (name.charCodeAt(0) | 0x20)) return false
  if (key === name) return true
  for (let at = 0; at < name.length; at++) {
    const code = key.charCodeAt(at)
    if ((code >= 0x41 && code <= 0x5a ? code | 0x20 : code) !== name.charCodeAt(at)) return false
  }
  return true
}

export function bytesResponse(status: number, fields: readonly Field[], body: Uint8Array): IngressResponse {
  return { status, fields, body, sizeBytes: body.length }
}

export function emptyResponse(status: number, fields: readonly Field[]): IngressResponse {
  return { status, fields, body: undefined, sizeBytes: 0 }
}

/** Adds Content-Length if the size is known. Without it, clients would wait until the connection is closed. */
export function withLength(response: IngressResponse): IngressResponse {
  if (response.sizeBytes === undefined) return response
  return { ...response, fields: [...response.fields, ['Content-Length', String(response.sizeBytes)]] }
}

/** Converts a list in which names and values alternate, as Node.js gives them. */
export function fieldsFromRaw(raw: readonly (string | Buffer)[]): Field[] {
  const text = (part: string | Buffer): string => (typeof part === 'string' ? part : part.toString('latin1'))
  const fields: Field[] = []
  for (let i = 0; i + 1 < raw.length; i += 2) fields.push([text(raw[i]!), text(raw[i + 1]!)])
  return fields
}
