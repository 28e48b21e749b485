// The standard input and the exit code of a command.

import { fileLimits, readStandardInput } from '../base/io/file.ts'

/** A script cannot answer a question. */
export function canAsk(): boolean {
  return process.stdin.isTTY === true
}

/** Faults: bytes/too-large. */
export function readInput(): Promise<string> {
  return readStandardInput(fileLimits.text)
}

/** Sets exit code 1, for a command that produced a result but found a problem. */
export function markFailed(): void {
  process.exitCode = 1
}
