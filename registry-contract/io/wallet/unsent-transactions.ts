// Ends a command with --print at the point where it would send.

import type { Call } from './contract-reader.ts'

/** Not a failure: thrown to skip the rest of a command, which depends on a receipt. */
export class UnsentTransactions extends Error {
  readonly from: string
  readonly calls: readonly Call[]

  constructor(from: string, calls: readonly Call[]) {
    super(`${from} has to send ${calls.length} transactions`)
    this.from = from
    this.calls = calls
  }
}
