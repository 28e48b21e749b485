// What a list of checks means for visitors and for changes. `inxt doctor` and `inxt status` begin with it.

import { type Affected, type CheckResult, ok, warning } from './check-result.ts'

export interface Judgement {
  /** `unknown` if a check could not run from this machine. */
  readonly state: 'ok' | 'failed' | 'unknown'
  readonly what: string
}

export type Verdict = Readonly<Record<Affected, Judgement>>

/** A part counts as working only if one of these checks was made. */
const evidence = { readers: ['name servers', 'page'], changes: ['changes'] }

export function verdictOf(checks: readonly CheckResult[]): Verdict {
  const judge = (part: Affected, works: string): Judgement => {
    const own = checks.filter(({ affects }) => affects === part)
    const failure = own.find(({ state }) => state === 'failed')
    if (failure !== undefined) return { state: 'failed', what: failure.what }
    const doubt = own.find(({ state }) => state === 'warning')
    if (doubt !== undefined) return { state: 'unknown', what: doubt.what.replace(/^not checked: /, '') }
    const wasTried = checks.some(({ name, isUnchecked }) => evidence[part].includes(name) && !isUnchecked)
    return wasTried
      ? { state: 'ok', what: works }
      : { state: 'unknown', what: 'no check of them could be made' }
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
  return leavingUnknown(part, { ...warning(name, what, hint), isUnchecked: true })
}

export const leavingUnknown = (part: Affected, result: CheckResult): CheckResult => ({
  ...result,
  affects: part,
})

/** Downgrades a failure that other edges compensate for. */
export function asWarning(result: CheckResult): CheckResult {
  const { name, state, what, hint } = result
  return state === 'failed' ? warning(name, what, hint) : result
}

/** Puts a fault of this machine first, and gives its hint to all failures: they may only follow from it. */
export function causedBy(cause: CheckResult, others: readonly CheckResult[]): CheckResult[] {
  return [
    asWarning(cause),
    ...others.map(one => (one.state === 'failed' ? { ...one, hint: cause.hint } : one)),
  ]
}

/** Checks that the network runs afresh, whereas an edge goes on reporting a corrected fault for minutes. */
const repeatedChecks = ['delegation', 'origin', 'record', 'service']

/** Whether the network's `checks` already report a result of the machine at `address`. */
export function isAmong(checks: readonly CheckResult[], own: CheckResult, address: string): boolean {
  if (repeatedChecks.includes(own.name)) return checks.some(({ name }) => name === own.name)
  if (own.state === 'ok') return false
  const failures = checks.filter(({ state }) => state === 'failed')
  // Only a repeated line is left out: changes can fail for two causes at once, such as a split and a full disk.
  if (failures.some(({ what, edge }) => edge === undefined && own.what.startsWith(what))) return true
  return own.state === 'failed' && failures.some(({ name, edge }) => name === own.name && edge === address)
}

const shownMax = 5

/** Returns the first few distinct faults, the worst first. If all results pass, one line says `works`. */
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

export function visitorsFail(name: string, what: string, hint: string): CheckResult {
  return { name, state: 'failed', what, hint, affects: 'readers' }
}

export function changesFail(name: string, what: string, hint: string): CheckResult {
  return { name, state: 'failed', what, hint, affects: 'changes' }
}

export function listed(texts: readonly string[]): string {
  const all = [...new Set(texts)].sort()
  return all.length <= 2 ? all.join(' and ') : `${all[0]} and ${all.length - 1} more`
}
