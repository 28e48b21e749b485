// What the Cache API stores, for how long, and how a stored response answers a request
// (developers.cloudflare.com/workers/runtime-apis/cache).

import { deltaSeconds } from '../../../edge/cache/parse-cache-control.ts'
import { dateOf, freshnessOf, noHeuristic } from '../../../edge/cache/response-age.ts'
import { matchesWeakly } from '../../../edge/semantics/entity-tag.ts'
import { type Field, fieldValue, hasField } from '../../../edge/semantics/message.ts'
import { byteranges } from '../../../edge/semantics/multipart-ranges.ts'
import { type ByteRange, contentRange, parseRange } from '../../../edge/semantics/parse-range.ts'
import type { BindingResponse } from './binding-messages.ts'

export interface CachedResponse {
  readonly status: number
  readonly fields: readonly Field[]
  readonly body: Uint8Array
  /** Time at which its age was 0. */
  readonly createdAt: number
  readonly expiresAt: number
}

/** Cloudflare's lifetimes for responses that state none, by status. */
const defaultMinutes: Readonly<Record<number, number>> = {
  200: 120,
  301: 120,
  302: 20,
  303: 20,
  404: 3,
  410: 3,
}
const unstoredFields = [
  'age',
  'cf-cache-status',
  'connection',
  'content-length',
  'keep-alive',
  'transfer-encoding',
]
const hit: Field = ['CF-Cache-Status', 'HIT']

const without = (fields: readonly Field[], names: readonly string[]): Field[] =>
  fields.filter(([name]) => !names.includes(name.toLowerCase()))

/** Returns undefined if the response may not be stored. The result may have expired already. */
export function toCached(
  request: readonly Field[],
  response: Pick<CachedResponse, 'status' | 'fields' | 'body'>,
  now: number,
): CachedResponse | undefined {
  const { directives, explicit, lifetimeMs } = freshnessOf(
    response,
    { requestedAt: now, receivedAt: now },
    noHeuristic,
  )
  const coversAll = (name: string): boolean => directives.has(name) && !directives.get(name)
  const withheld = ['private', 'no-cache'].flatMap(
    name => directives.get(name)?.toLowerCase().split(/[ ,]+/) ?? [],
  )
  const fields = without(response.fields, [...unstoredFields, ...withheld])
  if (directives.has('no-store') || coversAll('private') || hasField(fields, 'set-cookie')) return undefined
  // RFC 9111 §3.5.
  const isPublic = ['public', 's-maxage', 'must-revalidate'].some(name => directives.has(name))
  if (hasField(request, 'authorization') && !isPublic) return undefined
  const createdAt = now - 1000 * (deltaSeconds(fieldValue(response.fields, 'age')) ?? 0)
  const freshMs = explicit ? lifetimeMs : 60_000 * (defaultMinutes[response.status] ?? 0)
  return { ...response, fields, createdAt, expiresAt: coversAll('no-cache') ? now : createdAt + freshMs }
}

export function answerFromCache(
  request: readonly Field[],
  cached: CachedResponse,
  now: number,
): BindingResponse {
  const { status, body, createdAt } = cached
  const fields: Field[] = [
    ...cached.fields,
    ['Age', `${Math.max(0, Math.floor((now - createdAt) / 1000))}`],
    hit,
  ]
  if (status !== 200) return sized(status, fields, body)
  if (isUnchanged(request, fields, now)) return { status: 304, fields }
  const ranges = allowsRanges(request, fields)
    ? parseRange(fieldValue(request, 'range') ?? '', body.length)
    : 'whole'
  if (ranges === 'whole') return sized(status, fields, body)
  if (ranges === 'unsatisfiable')
    return sized(416, [['Content-Range', `bytes */${body.length}`], hit], new Uint8Array())
  const read = ({ start, end }: ByteRange): Uint8Array => body.subarray(start, end)
  if (ranges.length === 1)
    return sized(206, [...fields, ['Content-Range', contentRange(ranges[0]!, body.length)]], read(ranges[0]!))
  const mediaType = fieldValue(fields, 'content-type')
  const parts = byteranges(ranges, read, { seed: `${createdAt} ${now}`, sizeBytes: body.length, mediaType })
  return { status: 206, fields: [...without(fields, ['content-type']), ...parts.fields], body: parts.body }
}

/** R2 takes a stream only if its length is known. */
function sized(status: number, fields: readonly Field[], body: Uint8Array): BindingResponse {
  return { status, fields: [...fields, ['Content-Length', `${body.length}`]], body }
}

/** RFC 9110 §13.2.2. */
function isUnchanged(request: readonly Field[], fields: readonly Field[], now: number): boolean {
  const tags = fieldValue(request, 'if-none-match')
  const tag = fieldValue(fields, 'etag')
  if (tags !== undefined) return tag !== undefined && matchesWeakly(tags, tag.replace(/^W\//, ''))
  const since = dateOf(request, 'if-modified-since', now)
  const changedAt = dateOf(fields, 'last-modified', now)
  return since !== undefined && changedAt !== undefined && changedAt <= since
}

/** The runtime decompresses what it gets, which fails for a part. RFC 9110 §13.1.5 defines If-Range. */
function allowsRanges(request: readonly Field[], fields: readonly Field[]): boolean {
  if (/gzip|br/.test(fieldValue(fields, 'content-encoding') ?? '')) return false
  const validator = fieldValue(request, 'if-range')
  return (
    validator === undefined ||
    validator === fieldValue(fields, validator.startsWith('"') ? 'etag' : 'last-modified')
  )
}
