// The irreplaceable files that a data folder has had, which tells a deleted file from one that never existed
// (docs/design/operation.md). Each has an empty entry in `damage/inventory/`.

import { closeSync, existsSync, fsyncSync, openSync, rmSync, writeFileSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { readMarks } from './damage-marks.ts'
import { isSystemError, makeFolder, syncFolder, unreadable, unwritten } from './file.ts'

export const inventoryFolder = 'damage/inventory'

/** Backups of all releases take a name that ends in `.sqlite` for a database. */
const extension = '.seen'

const entryOf = (folder: string, file: string): string =>
  join(folder, inventoryFolder, file.replaceAll('/', '+') + extension)

export const isInInventory = (folder: string, file: string): boolean => existsSync(entryOf(folder, file))

/** Whether a file is missing, and the operator has not accepted its loss. Fault config/unreadable. */
export function isLost(folder: string, file: string): boolean {
  if (existsSync(join(folder, file))) return false
  return isInInventory(folder, file) || [...readMarks(folder).values()].some(mark => mark.file === file)
}

/** Returns paths within the data folder. Fault config/unreadable. */
export async function readInventory(folder: string): Promise<string[]> {
  const path = join(folder, inventoryFolder)
  const names = await readdir(path).catch(cause => {
    if (isSystemError(cause) && cause.code === 'ENOENT') return []
    throw unreadable(path, cause)
  })
  return names.flatMap(name =>
    name.endsWith(extension) ? name.slice(0, -extension.length).replaceAll('+', '/') : [],
  )
}

/** Faults: store/full, state/unwritten. */
export async function addToInventory(folder: string, files: readonly string[]): Promise<void> {
  const path = join(folder, inventoryFolder)
  try {
    // An entry must not outlast its file in a power cut.
    for (const parent of new Set(files.map(file => dirname(file)))) await syncFolder(join(folder, parent))
    await makeFolder(path)
    // The edge may have removed a file during the flush.
    for (const file of files) if (existsSync(join(folder, file))) writeFileSync(entryOf(folder, file), '')
    await syncFolder(path)
  } catch (cause) {
    throw unwritten(path, cause)
  }
}

/** Call it in the same turn as the deletion of the file, and before that. Fault state/unwritten. */
export function removeFromInventory(folder: string, file: string): void {
  if (!isInInventory(folder, file)) return
  try {
    rmSync(entryOf(folder, file), { force: true })
    const descriptor = openSync(join(folder, inventoryFolder), 'r')
    try {
      fsyncSync(descriptor)
    } finally {
      closeSync(descriptor)
    }
  } catch (cause) {
    throw unwritten(entryOf(folder, file), cause)
  }
}
