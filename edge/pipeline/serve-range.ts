// Serves one or several ranges of a file: 206, multipart/byteranges, 416 (RFC 9110 §14, §15.3.7).
//
// The multipart boundary is derived from the CID: it is the same on every edge, and the author of the content cannot
// include it in the file.

import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import { allowsRange } from '../semantics/entity-tag.ts'
import {
  type Body,
  fieldLines,
  type IngressResponse,
  type Representation,
  withFields,
} from '../semantics/message.ts'
import { byteranges } from '../semantics/multipart-ranges.ts'
import { type ByteRange, contentRange, parseRange, unsatisfiable } from '../semantics/parse-range.ts'
import type { ReadPart } from './send-file.ts'

export function serveRange(read: ReadPart): IngressStep {
  return (context, next) => {
    const file = required(context, 'representation')
    const wanted = file.status === 200 ? rangeField(context, file) : undefined
    if (wanted === undefined) return next(context)
    const ranges = parseRange(wanted, file.sizeBytes)
    if (ranges === 'whole') return next(context)
    if (ranges === 'unsatisfiable') return unsatisfiable(file.sizeBytes)
    return ranges.length === 1
      ? single(read, context, file, ranges[0]!)
      : several(read, context, file, ranges)
  }
}

/** Range is valid only with GET (§14.2), once, and if If-Range (when present) names this version. */
function rangeField(
  { request: { method, fields } }: RequestContext,
  file: Representation,
): string | undefined {
  const lines = fieldLines(fields, 'range')
  if (method !== 'GET' || lines.length !== 1) return undefined
  return fieldLines(fields, 'if-range').every(condition => allowsRange(condition, file.tag))
    ? lines[0]
    : undefined
}

function single(
  read: ReadPart,
  context: RequestContext,
  { sizeBytes, fields: own }: Representation,
  part: ByteRange,
): IngressResponse {
  const fields = [['Content-Range', contentRange(part, sizeBytes)], ...own] as const
  return { status: 206, fields, sizeBytes: part.end - part.start, ...read(context, part) }
}

function several(
  read: ReadPart,
  context: RequestContext,
  { cid, coding, tag, sizeBytes, mediaType, fields }: Representation,
  ranges: readonly ByteRange[],
): IngressResponse {
  let source: IngressResponse['source']
  const readOne = (part: ByteRange): Body => {
    const one = read(context, part, false)
    source ??= one.source
    return one.body
  }
  const parts = byteranges(ranges, readOne, { seed: coding === 'identity' ? cid : tag, sizeBytes, mediaType })
  return withFields({ status: 206, ...parts, ...(source && { source }) }, fields)
}
