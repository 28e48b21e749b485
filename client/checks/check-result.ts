// One line of `inxt doctor`.

export type Affected = 'readers' | 'changes'

export interface CheckResult {
  readonly name: string
  /** With `warning`, the edge works but has a limitation. */
  readonly state: 'ok' | 'warning' | 'failed'
  readonly what: string
  /** Suggested fix, or the last changes of a target. */
  readonly hint: string
  /** Part that fails (with `failed`), or that could not be checked (with `warning`). */
  readonly affects?: Affected
  /** Address of the edge that reports the problem, in the checks of a network. */
  readonly edge?: string
  /** Set with `warning` if the check could not be made. */
  readonly isUnchecked?: true
}

declare const reason: unique symbol

type NoLines = readonly CheckResult[] & { readonly [reason]: true }

/** What a check returns. It cannot be `[]`, so a check that was skipped cannot look like one that passed. */
export type Checks = readonly [CheckResult, ...CheckResult[]] | NoLines

/** There is nothing that could fail, such as payments in a private network. */
export const notApplicable = [] as readonly CheckResult[] as NoLines
/** The check was made, and prints only its findings. */
export const nothingFound = [] as readonly CheckResult[] as NoLines

/** Makes the caller say what an empty list means. */
export function orElse(results: readonly CheckResult[], ifEmpty: Checks): Checks {
  const [first, ...others] = results
  return first === undefined ? ifEmpty : [first, ...others]
}

export const notChecked = (name: string, why: string, hint = ''): CheckResult => ({
  ...warning(name, `not checked: ${why}`, hint),
  isUnchecked: true,
})

export const ok = (name: string, what: string): CheckResult => ({ name, state: 'ok', what, hint: '' })
export const warning = (name: string, what: string, hint: string): CheckResult => ({
  name,
  state: 'warning',
  what,
  hint,
})
export const failed = (name: string, what: string, hint: string): CheckResult => ({
  name,
  state: 'failed',
  what,
  hint,
})
