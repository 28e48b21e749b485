// Parses the Range field (RFC 9110 §14.1.2, §14.2).
//
// An invalid range is ignored, as the RFC requires; a range outside the file gets 416. Many small or overlapping ranges
// could make one request send a file many times (CVE-2011-3192); then the whole file is sent, which RFC 9110 §14.2
// allows.
//
// `range-parser` refuses a suffix that is longer than the file, for which §14.1.2 demands the whole file.

import { errorPage } from '../error-page.ts'
import type { IngressResponse } from './message.ts'

export interface ByteRange {
  readonly start: number
  /** Exclusive. */
  readonly end: number
}

/** PDF readers request a handful; more is not legitimate. */
export const rangesMax = 16

/**
 * Satisfiable ranges in the requested order, never empty or overlapping; 'whole' if the field is to be ignored;
 * 'unsatisfiable' for 416. Never throws.
 */
export function parseRange(
  value: string,
  sizeBytes: number,
): readonly ByteRange[] | 'whole' | 'unsatisfiable' {
  const list = /^bytes=(.*)$/i.exec(value.trim())?.[1]
  // Content-Range cannot express a part of an empty file, and players that always send a range need the file.
  if (list === undefined || sizeBytes === 0) return 'whole'
  const specs = list.split(',', rangesMax + 1)
  if (specs.length > rangesMax) return 'whole'
  const ranges: ByteRange[] = []
  for (const spec of specs) {
    const range = parseSpec(spec.trim(), sizeBytes)
    if (range === 'malformed') return 'whole'
    if (range !== 'unsatisfiable') ranges.push(range)
  }
  if (ranges.length === 0) return 'unsatisfiable'
  return overlap(ranges) ? 'whole' : ranges
}

export function formatRange(ranges: readonly ByteRange[]): string {
  return `bytes=${ranges.map(({ start, end }) => `${start}-${end - 1}`).join(',')}`
}

export function contentRange({ start, end }: ByteRange, sizeBytes: number): string {
  return `bytes ${start}-${end - 1}/${sizeBytes}`
}

function parseSpec(spec: string, sizeBytes: number): ByteRange | 'malformed' | 'unsatisfiable' {
  const parts = /^(\d*)-(\d*)$/.exec(spec)
  if (!parts || spec === '-') return 'malformed'
  const [first, last] = [parts[1]!, parts[2]!]
  if (first === '') {
    const suffix = Number(last)
    return suffix === 0 ? 'unsatisfiable' : { start: Math.max(0, sizeBytes - suffix), end: sizeBytes }
  }
  if (last !== '' && Number(last) < Number(first)) return 'malformed'
  if (Number(first) >= sizeBytes) return 'unsatisfiable'
  return { start: Number(first), end: last === '' ? sizeBytes : Math.min(sizeBytes, Number(last) + 1) }
}

function overlap(ranges: readonly ByteRange[]): boolean {
  const sorted = [...ranges].sort((a, b) => a.start - b.start)
  return sorted.some((range, i) => i > 0 && range.start < sorted[i - 1]!.end)
}

export function unsatisfiable(sizeBytes: number): IngressResponse {
  const text = {
    status: 416,
    title: 'Range not satisfiable',
    what: 'The requested range starts after the end of the file.',
    meaning: `The file has ${sizeBytes} bytes.`,
    hint: 'Request a range within it, or all of it.',
  }
  return errorPage(text, [['Content-Range', `bytes */${sizeBytes}`]])
}
