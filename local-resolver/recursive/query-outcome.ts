// What the counts and the log need to know of an answer. An encoded answer keeps its outcome, so that a repeated query
// is logged by a reference. Texts are made only when the log is read or written.

import { rcodes, rcodeText, typeText } from '../../resolver/wire/codes.ts'
import { reasons } from '../../resolver/wire/extended-dns-error.ts'
import { foldCase, type Name, nameText } from '../../resolver/wire/name.ts'
import type { ResolverStatus } from '../api/status.ts'
import type { Resolution } from './recursor.ts'

export type QueryResult = 'blocked' | 'failed' | 'cached' | 'resolved'

export interface Outcome {
  /** In lower case. */
  readonly name: Name
  readonly type: number
  readonly rcode: number
  readonly result: QueryResult
  readonly verdict: string
  readonly source: string
  /** Why the name is blocked; empty for other results. */
  readonly blockedBy: string
  readonly isStale: boolean
  /** Remembered result of `nameTextOf`. */
  text: string | undefined
}

export interface LogEntry {
  readonly outcome: Outcome
  /** Empty if clients are not logged. */
  readonly client: string
  readonly at: number
  readonly tookMs: number
}

export type LoggedQuery = ResolverStatus['statistics']['log'][number]

/** Says in a word how far an answer can be trusted, or why there is none. */
export function verdictOf({ reason, isProved, security }: Resolution): string {
  if (reason?.code === reasons.blocked) return 'blocked'
  if (reason?.code === reasons.noReachableAuthority) return 'indeterminate'
  return isProved ? 'proved' : security
}

export function outcomeOf(name: Name, type: number, resolution: Resolution): Outcome {
  const { rcode, reason, source, isStale } = resolution
  const result = resultOf(resolution)
  const blockedBy = result === 'blocked' ? reason!.text : ''
  return {
    name: foldCase(name),
    type,
    rcode,
    result,
    verdict: verdictOf(resolution),
    source,
    blockedBy,
    isStale,
    text: undefined,
  }
}

function resultOf({ rcode, reason, isCached }: Resolution): QueryResult {
  if (reason?.code === reasons.blocked) return 'blocked'
  if (rcode === rcodes.SERVFAIL) return 'failed'
  return isCached ? 'cached' : 'resolved'
}

/** Returns the outcome of the later queries that get the same answer. */
export function repeatedOutcome(outcome: Outcome): Outcome {
  return outcome.result === 'resolved' ? { ...outcome, result: 'cached' } : outcome
}

export function nameTextOf(outcome: Outcome): string {
  return (outcome.text ??= nameText(outcome.name))
}

export function loggedQueryOf({ outcome, client, at, tookMs }: LogEntry): LoggedQuery {
  const { type, rcode, verdict: security, source } = outcome
  return {
    at,
    name: nameTextOf(outcome),
    type: typeText(type),
    client,
    rcode: rcodeText(rcode),
    security,
    source,
    tookMs,
  }
}
