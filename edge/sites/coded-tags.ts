// The entity tags of responses that the edge compresses, and their way back in conditional requests (RFC 9110 §13.1).
//
// Compressed bytes need a tag of their own (§8.8.3.3), so "v1" becomes "v1-inxt-gzip". A weak tag would not do: it
// never satisfies If-Match, and could not be told from a weak tag of the origin.

import { discard } from '../semantics/body.ts'
import { matchesWeakly } from '../semantics/entity-tag.ts'
import {
  type Field,
  fieldValue,
  hasField,
  type IngressRequest,
  type IngressResponse,
  isNamed,
  withChanges,
} from '../semantics/message.ts'

const mark = '-inxt-'
const ending = new RegExp(`${mark}(?:br|gzip)"`, 'g')
/** `If` is WebDAV's (RFC 4918 §10.4). */
const conditions = /^if(-match|-none-match)?$/i

/** A weak tag already stands for all codings. */
export function codedTag(tag: string, coding: 'br' | 'gzip'): string {
  return /^".*"$/.test(tag) ? `${tag.slice(0, -1)}${mark}${coding}"` : tag
}

/**
 * Returns the same request if it has no coded tag. Ranges are never compressed, so they must not continue a compressed
 * response: If-Range, and If-Match beside Range, keep a coded tag and fail.
 */
export function withOriginTags(request: IngressRequest): IngressRequest {
  const { fields } = request
  if (!fields.some(hasCodedTag)) return request
  const isPartial = hasField(fields, 'range')
  const restored = (field: Field): Field =>
    hasCodedTag(field) && !(isPartial && isNamed(field[0], 'if-match'))
      ? [field[0], field[1].replace(ending, '"')]
      : field
  return withChanges(request, { fields: fields.map(restored) })
}

const hasCodedTag = (field: Field): boolean => field[1].includes(mark) && conditions.test(field[0])

/** A 304 names the response that the client has (§15.4.5). `request` is as the client sent it. */
export function withClientTag(request: IngressRequest, response: IngressResponse): IngressResponse {
  if (response.status === 200) return unlessHeld(request, response)
  if (response.status !== 304) return response
  const tag = fieldValue(response.fields, 'etag')
  const held = fieldValue(request.fields, 'if-none-match')
  if (tag === undefined || held === undefined || held.includes(tag)) return response
  const coded = [codedTag(tag, 'br'), codedTag(tag, 'gzip')].find(one => held.includes(one))
  if (coded === undefined) return response
  const others = response.fields.filter(([name]) => !isNamed(name, 'etag'))
  return { ...response, fields: [...others, ['ETag', coded], ...varyByCoding(others)] }
}

/** An origin that is an edge too has coded tags itself. The cache compared them with the restored ones, in vain. */
function unlessHeld(request: IngressRequest, response: IngressResponse): IngressResponse {
  const held = fieldValue(request.fields, 'if-none-match')
  if (!held?.includes(mark) || (request.method !== 'GET' && request.method !== 'HEAD')) return response
  const tag = fieldValue(response.fields, 'etag')
  if (!tag?.includes(mark) || !matchesWeakly(held, tag)) return response
  discard(response.body)
  const fields = response.fields.filter(([name]) => !/^content-(type|encoding|length)$/i.test(name))
  return { ...response, status: 304, fields, body: undefined, sizeBytes: 0 }
}

/** Returns the field that is missing, if any. */
export function varyByCoding(fields: readonly Field[]): Field[] {
  return /\baccept-encoding\b/i.test(fieldValue(fields, 'vary') ?? '') ? [] : [['Vary', 'Accept-Encoding']]
}
