// Validation of stored responses (RFC 9111 §4.3, RFC 9110 §13).
//
// Conditions of clients are evaluated against the stored response as the origin would do it. Conditional requests to
// the origin contain all stored validators. A 304 or a response to HEAD updates the stored fields.

import { parseTags } from '../semantics/entity-tag.ts'
import { memoized } from '../semantics/memoized.ts'
import { type Field, fieldLines, fieldValue, hasField, isNamed } from '../semantics/message.ts'
import { withVaryByCoding } from './match-vary.ts'
import { dateOf } from './response-age.ts'

interface Head {
  readonly status: number
  readonly fields: readonly Field[]
}

const isCondition = memoized(name =>
  /^if-(match|none-match|modified-since|unmodified-since|range)$/i.test(name),
)

export function withoutConditions(fields: readonly Field[]): Field[] {
  return fields.filter(field => !isCondition(field[0]))
}

/** Whether a field is a condition that the cache evaluates for its client. */
export const isValidatorField = ([name]: Field): boolean =>
  isNamed(name, 'if-none-match') || isNamed(name, 'if-modified-since')

/** §4.3.2: only the origin knows the current state that these conditions refer to. */
export function requiresOrigin(request: readonly Field[]): boolean {
  return hasField(request, 'if-match') || hasField(request, 'if-unmodified-since')
}

/** Whether to respond with 304 (§4.3.2): by tags if present, else by dates. */
export function unmodified(request: readonly Field[], { status, fields }: Head, now: number): boolean {
  if (status !== 200) return false
  const noneMatch = fieldValue(request, 'if-none-match')
  if (noneMatch !== undefined) {
    const tags = parseTags(noneMatch)
    const own = tagOf(fields)
    return tags === '*' || (own !== undefined && tags?.some(({ tag }) => tag === own.tag) === true)
  }
  const since = dateOf(request, 'if-modified-since', now)
  if (since === undefined) return false
  const changedAt = dateOf(fields, 'last-modified', now) ?? dateOf(fields, 'date', now)
  return changedAt !== undefined && changedAt <= since
}

/** RFC 9110 §13.1.5: a strong tag, or the exact date of the last change. */
export function rangeApplies(request: readonly Field[], fields: readonly Field[], now: number): boolean {
  const [condition, ...more] = fieldLines(request, 'if-range')
  if (condition === undefined) return true
  if (more.length > 0) return false
  const own = tagOf(fields)
  if (condition.trim().endsWith('"')) return own !== undefined && !own.weak && own.tag === condition.trim()
  const changedAt = dateOf(fields, 'last-modified', now)
  const strong = changedAt !== undefined && (dateOf(fields, 'date', now) ?? 0) - changedAt >= 1000
  return strong && changedAt === dateOf(request, 'if-range', now)
}

/** The condition fields that revalidate a stored response (§4.3.1); undefined if it has no validator. */
export function conditionsFor(stored: readonly Field[]): Field[] | undefined {
  const tag = fieldLines(stored, 'etag')[0]
  const changed = fieldLines(stored, 'last-modified')[0]
  if (tag === undefined && changed === undefined) return undefined
  const fields: Field[] = []
  if (tag !== undefined) fields.push(['If-None-Match', tag])
  if (changed !== undefined) fields.push(['If-Modified-Since', changed])
  return fields
}

/** Like `conditionsFor`, but without the date, which an origin also confirms for any older file. */
export function tagConditionFor(stored: readonly Field[]): Field[] | undefined {
  const tag = fieldLines(stored, 'etag')[0]
  if (tag === undefined) return undefined
  // Apache adds the coding to a tag when it compresses, and then confirms only the tag without it.
  const plain = hasField(stored, 'content-encoding') ? tag.replace(/-(gzip|br)"$/, '"') : tag
  return [['If-None-Match', plain === tag ? tag : `${tag}, ${plain}`]]
}

/**
 * Fields that describe the stored bytes are not updated (§3.2): another coding or length would make them unreadable.
 * The ETag stays as well, because the origin confirmed the version that was requested.
 */
const keptFields = new Set([
  'content-length',
  'content-encoding',
  'content-range',
  'content-md5',
  'content-digest',
  'etag',
])

/** The stored fields, updated by those of a 304 or of a response to HEAD (§3.2, §4.3.4, §4.3.5). */
export function updatedFields(stored: readonly Field[], update: readonly Field[]): Field[] {
  const fresh = update.filter(([name]) => !keptFields.has(name.toLowerCase()))
  const replaced = new Set(fresh.map(([name]) => name.toLowerCase()))
  // Age belongs to the old response.
  replaced.add('age')
  return withVaryByCoding([...stored.filter(([name]) => !replaced.has(name.toLowerCase())), ...fresh])
}

/** RFC 9110 §6.6.1: a cache adds a missing Date. */
export function withDate(fields: readonly Field[], receivedAt: number): readonly Field[] {
  if (hasField(fields, 'date')) return fields
  return [...fields, ['Date', new Date(receivedAt).toUTCString()]]
}

/** §4.3.5: whether a response to HEAD describes the stored bytes. */
export function sameRepresentation(
  stored: readonly Field[],
  storedBytes: number | undefined,
  headFields: readonly Field[],
  headBytes: number | undefined,
): boolean {
  for (const name of ['etag', 'last-modified']) {
    const value = fieldValue(headFields, name)
    if (value !== undefined && value !== fieldValue(stored, name)) return false
  }
  return headBytes === undefined || storedBytes === undefined || headBytes === storedBytes
}

/** Fields of a 304 (RFC 9110 §15.4.5): all except those that describe a body. */
export function notModifiedFields(fields: readonly Field[]): Field[] {
  return fields.filter(([name]) => !/^content-(?!location$|security-policy)/i.test(name))
}

function tagOf(fields: readonly Field[]): { readonly weak: boolean; readonly tag: string } | undefined {
  const tags = parseTags(fieldLines(fields, 'etag')[0] ?? '')
  return tags === '*' ? undefined : tags?.[0]
}
