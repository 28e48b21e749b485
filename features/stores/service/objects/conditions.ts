// The conditions and ranges of requests for objects. Conditions are ranked as in RFC 9110 §13.2.2.

import * as v from 'valibot'
import type { Infer } from '../../../../base/schema.ts'
import { type ByteRange, parseRange } from '../../../../edge/semantics/parse-range.ts'
import { BucketFault, type StoredObject } from './object-records.ts'

/** workerd encodes 64-bit integers as strings. */
export const integer = v.pipe(v.union([v.string(), v.number()]), v.transform(Number), v.safeInteger())
const tags = v.optional(v.array(v.object({ type: v.string(), value: v.optional(v.string()) })))

export const conditions = v.object({
  etagMatches: tags,
  etagDoesNotMatch: tags,
  uploadedBefore: v.optional(integer),
  uploadedAfter: v.optional(integer),
  secondsGranularity: v.optional(v.boolean()),
})
export type Conditions = Infer<typeof conditions>

export const rangeOptions = v.object({
  range: v.optional(
    v.object({ offset: v.optional(integer), length: v.optional(integer), suffix: v.optional(integer) }),
  ),
  rangeHeader: v.optional(v.string()),
})

export function holds(onlyIf: Conditions | undefined, object: StoredObject | undefined): boolean {
  const { etagMatches, etagDoesNotMatch, uploadedBefore, uploadedAfter, secondsGranularity } = onlyIf ?? {}
  if (object === undefined) return etagMatches === undefined && uploadedAfter === undefined
  const isIn = (list: NonNullable<typeof etagMatches>, weakToo: boolean): boolean =>
    list.some(
      ({ type, value }) => type === 'wildcard' || (value === object.etag && (weakToo || type === 'strong')),
    )
  const time = (ms: number): number => (secondsGranularity ? Math.floor(ms / 1000) : ms)
  const at = time(object.uploaded)
  const isUnchanged = etagMatches ? isIn(etagMatches, false) : at < time(uploadedBefore ?? Infinity)
  const isNew = etagDoesNotMatch ? !isIn(etagDoesNotMatch, true) : at > time(uploadedAfter ?? -Infinity)
  return isUnchanged && isNew
}

/** A field that names no single range of the object means all of it. Throws a BucketFault. */
export function rangeIn(size: number, { range, rangeHeader }: Infer<typeof rangeOptions>): ByteRange {
  if (rangeHeader !== undefined) {
    const ranges = parseRange(rangeHeader, size)
    return typeof ranges === 'object' && ranges.length === 1 ? ranges[0]! : { start: 0, end: size }
  }
  if (range === undefined) return { start: 0, end: size }
  const start = range.suffix === undefined ? (range.offset ?? 0) : Math.max(0, size - range.suffix)
  const length = range.length ?? size - start
  if (start < 0 || start > size || length <= 0)
    throw new BucketFault(10039, 'The requested range is not satisfiable')
  return { start, end: Math.min(size, start + length) }
}
