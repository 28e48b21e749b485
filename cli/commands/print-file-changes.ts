// Prints the files that differ between two versions of a site.

import { sizeText } from '../../base/bytes.ts'
import { counted } from '../../base/text/counted.ts'
import type { FileChange } from '../../client/publish/compare-versions.ts'
import type { Terminal } from '../terminal.ts'

const marks = { added: ['green', '+'], changed: ['yellow', '~'], removed: ['red', '-'] } as const

export function printChanges(terminal: Terminal, changes: readonly FileChange[], shownMax: number): void {
  for (const { path, change, bytes, bytesBefore } of changes.slice(0, shownMax)) {
    const [colour, mark] = marks[change]
    const size =
      change === 'changed' ? `${sizeText(bytesBefore)} → ${sizeText(bytes)}` : sizeText(bytes || bytesBefore)
    terminal.line(`  ${terminal.paint(colour, mark)} ${path}  ${terminal.paint('dim', size)}`)
  }
  if (changes.length > shownMax) terminal.line(`  and ${changes.length - shownMax} more`)
  if (changes.length === 0) {
    terminal.line('  no file differs')
    return
  }
  const counts = (['added', 'changed', 'removed'] as const).map(
    wanted => `${changes.filter(({ change }) => change === wanted).length} ${wanted}`,
  )
  terminal.line(`  ${counted(changes.length, 'file')}: ${counts.join(', ')}`)
}
