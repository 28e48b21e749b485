// Notes on how a project is built. They go to standard error with the output of the build.

import { printableLines } from '../base/text/printable-text.ts'
import { createTerminal, printNote } from './terminal.ts'

export function printBuildNote(text: string): void {
  printNote(createTerminal(process.stderr), printableLines(text))
}
