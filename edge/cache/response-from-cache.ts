// Builds the response for a client from a stored one: complete, partial, or 304 (RFC 9111 §4).
//
// Age and Cache-Status (RFC 9211) are added. A single range can be read while the body still arrives, if its length is
// known; several ranges only from a complete body.

import {
  emptyResponse,
  type Field,
  fieldLines,
  type IngressRequest,
  type IngressResponse,
  isNamed,
} from '../semantics/message.ts'
import { byteranges } from '../semantics/multipart-ranges.ts'
import { type ByteRange, contentRange, parseRange, unsatisfiable } from '../semantics/parse-range.ts'
import { ageMs, freshForMs } from './response-age.ts'
import { notModifiedFields, rangeApplies, unmodified } from './revalidation.ts'
import type { Readable } from './stored-response.ts'

/** How the response came about, for Cache-Status (RFC 9211 §2). */
export type CacheOutcome =
  | { readonly hit: true }
  | {
      /** Why the request was forwarded (§2.2). */
      readonly fwd: 'bypass' | 'method' | 'uri-miss' | 'vary-miss' | 'stale' | 'request' | 'partial'
      readonly fwdStatus?: number
      readonly stored?: boolean
      readonly collapsed?: boolean
    }

export function cacheStatus(name: string, how: CacheOutcome, ttlMs?: number): string {
  const ttl = ttlMs === undefined ? '' : `; ttl=${Math.trunc(ttlMs / 1000)}`
  if ('hit' in how) return `${name}; hit${ttl}`
  const status = how.fwdStatus === undefined ? '' : `; fwd-status=${how.fwdStatus}`
  const flags = `${how.stored ? '; stored' : ''}${how.collapsed ? '; collapsed' : ''}`
  return `${name}; fwd=${how.fwd}${status}${flags}${ttl}`
}

export type Fwd = Extract<CacheOutcome, { fwd: string }>['fwd']

/** A field that is the same object as in the last response is not validated and encoded again. */
let last: { name: string; fwd: Fwd; status: number; field: Field } | undefined

/** For a response that is not stored. RFC 9211 §2: the cache nearest to the origin comes first. */
export function withCacheStatus(response: IngressResponse, name: string, fwd: Fwd): IngressResponse {
  const { status } = response
  if (last?.name !== name || last.fwd !== fwd || last.status !== status)
    last = { name, fwd, status, field: ['Cache-Status', cacheStatus(name, { fwd, fwdStatus: status })] }
  return { ...response, fields: [...response.fields, last.field] }
}

export function responseFromStored(
  stored: Readable,
  request: IngressRequest,
  { name, how, now }: { readonly name: string; readonly how: CacheOutcome; readonly now: number },
): IngressResponse {
  const ttlMs = freshForMs(stored.freshness, now)
  const fields = isFromOrigin(how) ? stored.fields.slice() : withAge(stored, now)
  fields.push(['Cache-Status', cacheStatus(name, how, ttlMs)])
  const source = 'hit' in how ? fromMemory : fromOrigin
  if (unmodified(request.fields, stored, now))
    return { ...emptyResponse(304, notModifiedFields(fields)), source }
  const { status, body } = stored
  const sizeBytes = body.wholeBytes ?? stored.sizeBytes
  const parts = partsOf(stored, request, sizeBytes, now)
  if (parts === 'unsatisfiable') return unsatisfiable(sizeBytes!)
  if (parts !== undefined && parts.length > 1) return { ...several(stored, fields, parts), source }
  const part = parts?.[0]
  if (part !== undefined) {
    const range: Field = ['Content-Range', contentRange(part, sizeBytes!)]
    const size = part.end - part.start
    return {
      status: 206,
      fields: [...fields, range],
      body: body.read(part, request.acceptsFiles),
      sizeBytes: size,
      source,
    }
  }
  return {
    status,
    fields,
    body: status === 204 ? undefined : (body.singleChunk() ?? body.read(undefined, request.acceptsFiles)),
    sizeBytes,
    source,
    bodyId: stored.bodyId,
    prepared: stored.prepared,
  }
}

const fromMemory = () => ({ from: 'memory' }) as const
const fromOrigin = () => ({ from: 'origin' }) as const

/** §5.1: Age is sent if the origin did not generate the response for this request. */
function isFromOrigin(how: CacheOutcome): boolean {
  return 'fwd' in how && how.collapsed !== true && (how.fwdStatus ?? 500) < 500
}

function withAge({ fields, freshness }: Readable, now: number): Field[] {
  const others = fields.filter(field => !isNamed(field[0], 'age'))
  others.push(['Age', String(Math.floor(ageMs(freshness, now) / 1000))])
  return others
}

function partsOf(
  { status, fields, body }: Readable,
  request: IngressRequest,
  sizeBytes: number | undefined,
  now: number,
): readonly ByteRange[] | 'unsatisfiable' | undefined {
  const lines = fieldLines(request.fields, 'range')
  if (request.method !== 'GET' || status !== 200 || lines.length !== 1 || sizeBytes === undefined)
    return undefined
  if (!rangeApplies(request.fields, fields, now)) return undefined
  const ranges = parseRange(lines[0]!, sizeBytes)
  if (ranges === 'whole' || ranges === 'unsatisfiable') return ranges === 'whole' ? undefined : ranges
  // Parts of an arriving body may be requested in any order, and one that waits for the end would block the others.
  return ranges.length === 1 || body.wholeBytes !== undefined ? ranges : undefined
}

function several(
  { body, freshness, fields: storedFields }: Readable,
  fields: readonly Field[],
  parts: readonly ByteRange[],
): IngressResponse {
  const mediaType = fieldLines(storedFields, 'content-type')[0]
  // The arrival time makes the boundary unpredictable for the author of the content.
  const about = {
    seed: JSON.stringify([freshness.receivedAt, storedFields]),
    sizeBytes: body.wholeBytes!,
    mediaType,
  }
  const together = byteranges(parts, part => body.read(part), about)
  const others = fields.filter(([name]) => !isNamed(name, 'content-type'))
  return { ...together, status: 206, fields: [...others, ...together.fields] }
}
