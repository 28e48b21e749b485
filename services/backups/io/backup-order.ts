// The order in which the backups of a folder were made. Their names have it, unless the clock has been wrong. Only then
// does the folder get a note with the order.

import { rm } from 'node:fs/promises'
import { basename } from 'node:path'
import { withoutFault } from '../../../base/fault.ts'
import { readOptionalText, writeWhole } from '../../../base/io/file.ts'

/** Returns the oldest first. Files that the note lacks were made after it. */
export async function sortBackups(files: readonly string[], note: string): Promise<string[]> {
  const names = (await readOptionalText(note).catch(withoutFault))?.split('\n') ?? []
  const rank = (file: string): number => names.indexOf(basename(file)) + 1 || names.length + 1
  return files.toSorted().sort((a, b) => rank(a) - rank(b))
}

/** Never rejects, because the backup has succeeded. */
export async function saveOrder(files: readonly string[], note: string): Promise<void> {
  const isSorted = files.toSorted().every((file, i) => file === files[i])
  const text = files.map(file => `${basename(file)}\n`).join('')
  await (isSorted ? rm(note, { force: true }) : writeWhole(note, text)).catch(() => {})
}
