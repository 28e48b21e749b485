// The archives of what imports have replaced in one volume. They are numbered, so that no clock decides which are old.

import { randomBytes } from 'node:crypto'
import { readdir, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { makeFolder } from '../../../base/io/file.ts'

const backupsKept = 5

export async function nextBackupFile(folder: string): Promise<string> {
  await makeFolder(folder, 0o700)
  // Two commands may choose the same number.
  return join(folder, `${lastNumber(await readdir(folder)) + 1}-${randomBytes(4).toString('hex')}.tar`)
}

/** The `imported` file may be one of the old backups, and the only good one. */
export async function pruneBackups(folder: string, imported: string): Promise<void> {
  const names = await readdir(folder)
  const old = names.filter(name => numberOf(name) <= lastNumber(names) - backupsKept)
  for (const name of old) if (name !== basename(imported)) await rm(join(folder, name), { force: true })
}

function lastNumber(names: readonly string[]): number {
  return Math.max(0, ...names.filter(name => name.endsWith('.tar')).map(name => numberOf(name) || 0))
}

/** Returns NaN for a file that the user has named. */
function numberOf(name: string): number {
  return Number(/^(\d+)-[0-9a-f]{8}\.tar(\.part)?$/.exec(name)?.[1])
}
