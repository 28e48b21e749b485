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
}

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
