// The standard input and the exit code of a command.

import { fileText } from '../base/bytes.ts'
import { fileLimits, readStandardInput } from '../base/io/file.ts'

/** A script cannot answer a question. */
export function canAsk(): boolean {
  return process.stdin.isTTY === true
}

/** Whether a person would see a question. Some build servers run their jobs in a terminal. */
export function isAttended(): boolean {
  return canAsk() && process.stderr.isTTY === true && !process.env['CI']
}

/** Faults: bytes/too-large. */
export function readInput(): Promise<string> {
  return readStandardInput(fileLimits.text).then(fileText)
}

/** Sets exit code 1, for a command that produced a result but found a problem. */
export function markFailed(): void {
  process.exitCode = 1
}
