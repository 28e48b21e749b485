// What a list of checks means for readers and for changes. `inxt doctor` and `inxt status` begin with it.

import { type Affected, type CheckResult, ok, warning } from '../check-result.ts'

export interface Judgement {
  /** `unknown` if a check could not run from this machine. */
  readonly state: 'ok' | 'failed' | 'unknown'
  readonly what: string
}

export type Verdict = Readonly<Record<Affected, Judgement>>

export function verdictOf(checks: readonly CheckResult[]): Verdict {
  const judge = (part: Affected, works: string): Judgement => {
    const own = checks.filter(({ affects }) => affects === part)
    const failure = own.find(({ state }) => state === 'failed')
    if (failure !== undefined) return { state: 'failed', what: failure.what }
    const doubt = own.find(({ state }) => state === 'warning')
    return doubt === undefined ? { state: 'ok', what: works } : { state: 'unknown', what: doubt.what }
  }
  return { readers: judge('readers', 'are served'), changes: judge('changes', 'can be made') }
}

export function hasFailed({ readers, changes }: Verdict): boolean {
  return readers.state === 'failed' || changes.state === 'failed'
}

/** Marks a failed result as affecting `part`. Returns other results unchanged. */
export function affecting(part: Affected, result: CheckResult): CheckResult {
  return result.state === 'failed' ? { ...result, affects: part } : result
}

/** Returns the result of a check that could not run, which leaves the state of `part` unknown. */
export function unknown(part: Affected, name: string, what: string, hint: string): CheckResult {
  return { name, state: 'warning', what, hint, affects: part }
}

/** Downgrades a failure that other edges compensate for. */
export function asWarning(result: CheckResult): CheckResult {
  const { name, state, what, hint } = result
  return state === 'failed' ? warning(name, what, hint) : result
}

/** Puts a fault of this machine first, and gives its hint to all failures: they may only follow from it. */
export function causedBy(cause: CheckResult, checks: readonly CheckResult[]): CheckResult[] {
  const others = checks.filter(({ what }) => what !== cause.what)
  return [
    asWarning(cause),
    ...others.map(one => (one.state === 'failed' ? { ...one, hint: cause.hint } : one)),
  ]
}

/**
 * Whether the network's `checks` cover a result of the machine. The edge words a problem as they do. They read the
 * parent zones afresh, while the edge goes on reporting a corrected delegation for minutes.
 */
export function isAmong(checks: readonly CheckResult[], { name, state, what }: CheckResult): boolean {
  if (['delegation', 'origin', 'record', 'service'].includes(name))
    return checks.some(one => one.name === name)
  return (
    state !== 'ok' &&
    checks.some(one => one.state === 'failed' && (what.startsWith(one.what) || one.what.endsWith(what)))
  )
}

const shownMax = 5

/** Returns the first few distinct faults, the worst first. Without any, it returns one line that says `works`. */
export function summarise(name: string, results: readonly CheckResult[], works: string): CheckResult[] {
  const rank = ({ state, affects }: CheckResult): number => (state === 'failed' ? 0 : affects ? 1 : 2)
  const faults = results.filter(({ state }) => state !== 'ok').sort((a, b) => rank(a) - rank(b))
  const distinct = faults.filter((one, i) => faults.findIndex(({ what }) => what === one.what) === i)
  if (distinct.length === 0) return results.length === 0 ? [] : [ok(name, works)]
  if (distinct.length <= shownMax) return distinct
  const last = distinct[shownMax - 1]!
  const what = `${last.what} (and ${distinct.length - shownMax} more)`
  return [...distinct.slice(0, shownMax - 1), { ...last, what }]
}

export function readersFail(name: string, what: string, hint: string): CheckResult {
  return { name, state: 'failed', what, hint, affects: 'readers' }
}

export function changesFail(name: string, what: string, hint: string): CheckResult {
  return { name, state: 'failed', what, hint, affects: 'changes' }
}
