// Freshness lifetime and age of a response (RFC 9111 §4.2).
//
// The age is the larger of the Age field and the difference of the clocks (Date), plus the time the response took. All
// values are in milliseconds; directives use seconds.

import { type Field, fieldLines, fieldValue } from '../semantics/message.ts'
import { type Control, controlOf } from './cdn-cache-control.ts'
import { parseHttpDate } from './http-date.ts'
import { deltaSeconds, secondsOf } from './parse-cache-control.ts'

export interface Freshness extends Control {
  readonly lifetimeMs: number
  /** Whether the origin stated the lifetime; otherwise it is heuristic. */
  readonly explicit: boolean
  /** `corrected_initial_age` (§4.2.3) at `receivedAt`. */
  readonly initialAgeMs: number
  readonly receivedAt: number
  /** Another edge has reported news of the page since, so the origin must be asked first. */
  readonly isChanged?: true
  /** Another edge has seen a refusal since. The response is renewed at its next use, and replaces no error. */
  readonly isDoubted?: true
}

/** Applies only if the operator sets `cache.heuristicPercent`. */
export interface Heuristic {
  /** Share of the time since Last-Modified for which a response counts as fresh; 0 disables heuristics. */
  readonly share: number
  readonly lifetimeMaxMs: number
}

export const noHeuristic: Heuristic = { share: 0, lifetimeMaxMs: 0 }

/** Statuses that are cacheable by default (RFC 9110 §15.1), except 206. */
const heuristicStatuses = new Set([200, 203, 204, 300, 301, 308, 404, 405, 410, 414, 451, 501])

export function freshnessOf(
  { status, fields }: { readonly status: number; readonly fields: readonly Field[] },
  { requestedAt, receivedAt }: { readonly requestedAt: number; readonly receivedAt: number },
  heuristic: Heuristic,
): Freshness {
  const control = controlOf(fields)
  const date = dateOf(fields, 'date', receivedAt) ?? receivedAt
  const stated = statedLifetimeMs(fields, control, date, receivedAt)
  const mayGuess = heuristicStatuses.has(status) || control.directives.has('public')
  return {
    ...control,
    lifetimeMs: stated ?? (mayGuess ? heuristicLifetimeMs(fields, date, receivedAt, heuristic) : 0),
    explicit: stated !== undefined,
    initialAgeMs: Math.max(0, receivedAt - date, ageOf(fields) + Math.max(0, receivedAt - requestedAt)),
    receivedAt,
  }
}

export function ageMs({ initialAgeMs, receivedAt }: Freshness, now: number): number {
  return initialAgeMs + Math.max(0, now - receivedAt)
}

/** Remaining freshness; negative for a stale response. */
export function freshForMs(freshness: Freshness, now: number): number {
  return freshness.lifetimeMs - ageMs(freshness, now)
}

/** §4.2.1: s-maxage, max-age, Expires, in this order; an invalid value counts as expired. */
function statedLifetimeMs(
  fields: readonly Field[],
  { directives, targeted }: Control,
  date: number,
  now: number,
): number | undefined {
  const seconds = secondsOf(directives, 's-maxage') ?? secondsOf(directives, 'max-age')
  if (seconds !== undefined) return seconds * 1000
  if (targeted || fieldLines(fields, 'expires').length === 0) return undefined
  return Math.max(0, (dateOf(fields, 'expires', now) ?? 0) - date)
}

/** §4.2.2 */
function heuristicLifetimeMs(
  fields: readonly Field[],
  date: number,
  now: number,
  { share, lifetimeMaxMs }: Heuristic,
): number {
  const changedAt = dateOf(fields, 'last-modified', now)
  if (changedAt === undefined) return 0
  return Math.min(lifetimeMaxMs, Math.max(0, date - changedAt) * share)
}

/** §5.1: the first member of a list; an invalid value is ignored. */
function ageOf(fields: readonly Field[]): number {
  const [first] = (fieldValue(fields, 'age') ?? '').split(',', 1)
  return (deltaSeconds(first!.trim()) ?? 0) * 1000
}

export function dateOf(fields: readonly Field[], name: string, now: number): number | undefined {
  const lines = fieldLines(fields, name)
  return lines.length === 1 ? parseHttpDate(lines[0]!, now) : undefined
}
