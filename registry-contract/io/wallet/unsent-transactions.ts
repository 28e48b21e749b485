// Ends a command with --print at the point where it would send.

import type { Call } from './contract-reader.ts'

/** It is thrown, because the rest of a command depends on a receipt. It is no failure. */
export class UnsentTransactions extends Error {
  readonly from: string
  readonly calls: readonly Call[]

  constructor(from: string, calls: readonly Call[]) {
    super(`${from} has to send ${calls.length} transactions`)
    this.from = from
    this.calls = calls
  }
}
