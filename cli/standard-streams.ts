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

/** A command that has a result and has found a problem ends with the exit code 1. */
export function markFailed(): void {
  process.exitCode = 1
}
