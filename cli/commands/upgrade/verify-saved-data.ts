// Proves that the data from before an upgrade is still as it was saved.

import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { isBackedUp } from '../../../services/backups/data-files.ts'
import { compareChecksums } from '../../../services/backups/io/archive.ts'

/** Backups skip such a name, so the file does not list itself. */
export const checksumsName = '.backup-SHA256SUMS'

export async function writeChecksums(saved: string): Promise<void> {
  const lines = Array.from(await hashFiles(saved), ([name, hash]) => `${hash}  ${name}\n`)
  await writeFile(join(saved, checksumsName), lines.join(''))
}

/** Fault state/broken. */
export async function verifySavedData(saved: string): Promise<void> {
  try {
    compareChecksums(await readFile(join(saved, checksumsName), 'utf8'), await hashFiles(saved))
  } catch (cause) {
    throw new Fault('state/broken', printableText(`${saved} is damaged: ${(cause as Error).message}`), {
      meaning: 'Nothing was changed.',
      hint: 'Keep this release, or restore a backup.',
      cause,
    })
  }
}

/** Skips what a reader of the copy may add, such as SQLite's side files. */
async function hashFiles(folder: string): Promise<Map<string, string>> {
  const hashes = new Map<string, string>()
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    const name = relative(folder, join(entry.parentPath, entry.name))
    if (!entry.isFile() || isBackedUp(name) === false) continue
    const hash = createHash('sha256')
    for await (const part of createReadStream(join(folder, name))) hash.update(part)
    hashes.set(printableText(name), hash.digest('hex'))
  }
  return hashes
}
