// Saves the data of a stopped edge inside its own folder, which is the only lasting place of a container, and puts it
// back. The files of sites and the volumes are not saved and stay in place: no release converts them.

import { existsSync } from 'node:fs'
import { lstat, mkdir, readdir, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { isSystemError, makeFolder, syncFolder, unlessMissing, unwritten } from '../../../base/io/file.ts'
import { flushTree } from '../../../base/io/flush-files.ts'
import { isBackedUp } from '../../../services/backups/data-files.ts'
import { copyState } from '../../../services/backups/io/write-backup.ts'
import { writeRestoreMark } from '../../../services/chain/restore-mark.ts'
import { upgradeFolderName, upgradePaths } from './upgrade-note.ts'
import { checksumsName, verifySavedData, writeChecksums } from './verify-saved-data.ts'

/** Replaces the saved data only with a complete copy. Faults: store/full, state/*, config/unreadable. */
export async function saveData(data: string): Promise<void> {
  const { folder, saved, outdated } = upgradePaths(data)
  const draft = join(folder, 'draft')
  const removeLeftovers = async (): Promise<void> => {
    for (const path of [draft, outdated]) await rm(path, { recursive: true, force: true })
  }
  try {
    await removeLeftovers()
    await makeFolder(folder, 0o700)
    await copyState(data, draft)
    await writeChecksums(draft)
    await flushTree(draft)
    await rename(saved, outdated).catch(unlessMissing)
    await rename(draft, saved)
    await syncFolder(folder)
  } catch (error) {
    throw isSystemError(error) ? unwritten(saved, error) : error
  } finally {
    await removeLeftovers().catch(() => {})
  }
}

/**
 * Swaps the data for the saved one, and returns the folder that has the replaced files. Files are only renamed, which
 * needs no space. A second call completes an interrupted one. Fault state/broken for a damaged copy.
 */
export async function restoreSavedData(data: string): Promise<string> {
  const { folder, note, saved, restoring, replaced } = upgradePaths(data)
  if (!existsSync(restoring)) {
    await verifySavedData(saved)
    await writeRestoreMark(saved, undefined)
    const savedPaths = await replaceablePaths(saved)
    for (const path of await replaceablePaths(data))
      if (!savedPaths.includes(path)) await move(path, data, replaced)
    await rename(saved, restoring)
    await syncFolder(folder)
  }
  // format.json moves last, so that an earlier release refuses to start on half-restored data.
  const isMark = (path: string): number => Number(path === 'format.json')
  for (const path of (await replaceablePaths(restoring)).sort((a, b) => isMark(a) - isMark(b))) {
    if (await lstat(join(data, path)).catch(unlessMissing)) await move(path, data, replaced)
    await move(path, restoring, data)
  }
  const kept = join(folder, `after-${new Date().toISOString().slice(0, 19).replaceAll(':', '')}`)
  await rename(replaced, kept).catch(unlessMissing)
  await rm(note, { force: true })
  await rm(restoring, { recursive: true })
  await syncFolder(folder)
  return kept
}

const staying = [upgradeFolderName, checksumsName, 'blocks', 'hosting', 'lock', 'lost+found']

async function replaceablePaths(folder: string): Promise<string[]> {
  const ofHosting = (await readdir(join(folder, 'hosting')).catch(unlessMissing)) ?? []
  return [
    ...(await readdir(folder)).filter(name => !staying.includes(name)),
    ...ofHosting.map(name => join('hosting', name)).filter(isBackedUp),
  ]
}

async function move(path: string, from: string, to: string): Promise<void> {
  await mkdir(dirname(join(to, path)), { recursive: true })
  await rename(join(from, path), join(to, path))
  await syncFolder(dirname(join(to, path)))
}
