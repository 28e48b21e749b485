// One line of `inxt doctor`.

export interface CheckResult {
  readonly name: string
  /** With `warning`, the edge works but has a limitation. */
  readonly state: 'ok' | 'warning' | 'failed'
  readonly what: string
  /** The hint says what to do. It is empty for `ok`. */
  readonly hint: string
}
