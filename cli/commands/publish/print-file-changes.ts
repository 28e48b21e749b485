// Prints the files that differ between two versions of a site.

import { sizeText } from '../../../base/bytes.ts'
import { counted } from '../../../base/text/counted.ts'
import type { FileChange } from '../../../client/publish/compare-versions.ts'
import { type ChangeSummary, summarizeChanges } from '../../../client/publish/replaced-version.ts'
import type { Terminal } from '../../terminal.ts'

const marks = { added: ['green', '+'], changed: ['yellow', '~'], removed: ['red', '-'] } as const

export function printChangedFiles(
  terminal: Terminal,
  { files, added, changed, removed }: ChangeSummary,
): void {
  for (const { path, change, bytes, bytesBefore } of files) {
    const [colour, mark] = marks[change]
    const size =
      change === 'changed' ? `${sizeText(bytesBefore)} → ${sizeText(bytes)}` : sizeText(bytes || bytesBefore)
    terminal.line(`  ${terminal.paint(colour, mark)} ${path}  ${terminal.paint('dim', size)}`)
  }
  const others = added + changed + removed - files.length
  if (others > 0) terminal.line(`  and ${others} more`)
}

export function printChanges(terminal: Terminal, changes: readonly FileChange[], shownMax: number): void {
  const summary = summarizeChanges(changes, shownMax)
  printChangedFiles(terminal, summary)
  const counts = `${summary.added} added, ${summary.changed} changed, ${summary.removed} removed`
  terminal.line(
    changes.length === 0 ? '  no file differs' : `  ${counted(changes.length, 'file')}: ${counts}`,
  )
}
