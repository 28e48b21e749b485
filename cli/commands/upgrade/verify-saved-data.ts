// Proves that the data from before an upgrade is still as it was saved.

import { createHash } from 'node:crypto'
import { createReadStream, existsSync } from 'node:fs'
import { readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { text } from 'node:stream/consumers'
import { Fault } from '../../../base/fault.ts'
import { readMarks } from '../../../base/io/damage-marks.ts'
import { requireHeaders } from '../../../base/io/database.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { isBackedUp } from '../../../services/backups/data-files.ts'
import { compareChecksums } from '../../../services/backups/io/archive.ts'
import { findDamage } from '../../../services/backups/io/find-damage.ts'

/** Release 0.6.0 would move this file into the data folder, where backups skip such a name. */
export const checksumsName = '.backup-SHA256SUMS'

const databases = ['stores.sqlite', 'values.sqlite']
const chainFile = 'chain/blocks'
/** Files that an edge has from its first start, or never. */
const firstFiles = ['identity.pem', 'contracts.json', 'format.json', chainFile, ...databases]

export async function writeChecksums(saved: string): Promise<void> {
  const lines = Array.from(await hashFiles(saved), ([name, hash]) => `${hash}  ${name}\n`)
  await writeFile(join(saved, checksumsName), lines.join(''))
}

/** Fault state/broken. */
export async function verifySavedData(saved: string, data: string): Promise<void> {
  const checksums = join(saved, checksumsName)
  try {
    if (existsSync(checksums)) compareChecksums(await readFile(checksums, 'utf8'), await hashFiles(saved))
    else await inspectFiles(saved, data)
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

/** Release 0.6.0 saved no checksums. Damage that the edge had marked by then belongs to a faithful copy. */
async function inspectFiles(saved: string, data: string): Promise<void> {
  const marked = new Set(Array.from(readMarks(saved).values(), ({ file }) => file))
  for (const file of firstFiles.filter(one => existsSync(join(data, one)) && !marked.has(one))) {
    const path = join(saved, file)
    if (!existsSync(path)) throw new Error(`it lacks ${file}`)
    const isCut = databases.includes(file)
      ? !(await requireHeaders(path).catch(() => false))
      : file === chainFile && !(await endsWithLineBreak(path))
    if (isCut) throw new Error(`${file} is truncated`)
  }
  const damage = (await findDamage(saved, { isCopy: true })).find(({ file }) => !marked.has(file))
  if (damage !== undefined) throw new Error(`${damage.file}: ${damage.what}`)
}

async function endsWithLineBreak(path: string): Promise<boolean> {
  const { size } = await stat(path)
  return size > 0 && (await text(createReadStream(path, { start: size - 1 }))) === '\n'
}
