// Compares a data folder with its inventory (base/io/file-inventory.ts): finds deleted files, and records new ones.

import { readdir } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { deletedText } from '../../../base/io/damaged-files.ts'
import { isSystemError, statIfPossible } from '../../../base/io/file.ts'
import {
  addToInventory,
  inventoryFolder,
  readInventory,
  removeFromInventory,
} from '../../../base/io/file-inventory.ts'
import { mirrorOf } from '../../../base/io/state-file.ts'
import { readOriginal } from '../../chain/restore-mark.ts'
import type { StorageContext } from '../../edge-context.ts'
import { inventoriedFolders, isInventoried } from '../data-files.ts'

type Context = Pick<StorageContext, 'folder' | 'damage'>

export const identityFile = 'identity.pem'

/** Some file systems store times in whole seconds, so two changes within this time may look like one. */
const settleMs = 1000

interface Comparison {
  readonly deleted: readonly string[]
  /** Deleted files whose mirror is left. */
  readonly mirrored: readonly string[]
  readonly added: readonly string[]
}

async function compare(folder: string): Promise<Comparison> {
  // The inventory is read first, because an entry is written after its file.
  const known = new Set((await readInventory(folder)).filter(isInventoried))
  const present = new Set<string>()
  const unreadable = new Set<string>()
  const list = async (parent: string): Promise<void> => {
    try {
      for (const name of await readdir(join(folder, parent))) present.add(posix.join(parent, name))
    } catch (error) {
      if (!isSystemError(error)) throw error
      if (error.code !== 'ENOENT') unreadable.add(parent)
    }
  }
  await Promise.all(inventoriedFolders.map(list))
  const missing = [...known].filter(file => !present.has(file) && !unreadable.has(posix.dirname(file)))
  // The identity of a restored copy is deleted to make it a new edge.
  const isNewEdge = missing.includes(identityFile) && (await readOriginal(folder)) !== undefined
  return {
    deleted: missing.filter(file => !present.has(mirrorOf(file)) && !(isNewEdge && file === identityFile)),
    mirrored: missing.filter(file => present.has(mirrorOf(file))),
    added: [...present].filter(file => !known.has(file) && isInventoried(file)),
  }
}

/** Changes nothing. Fault config/unreadable. */
export const findDeleted = async (folder: string): Promise<readonly string[]> =>
  (await compare(folder)).deleted

/** Adds the new files to the inventory, and returns the deleted ones. Faults: config/unreadable, state/unwritten. */
export async function updateInventory(folder: string): Promise<readonly string[]> {
  const { deleted, added } = await compare(folder)
  // A full disk has its own problem, and the next call tries again.
  if (added.length > 0) await addToInventory(folder, added).catch(() => {})
  return deleted
}

/**
 * Returns an `updateInventory` that reads the folders only if they may have changed. Each check of the disk changes the
 * data folder, so an update that has failed is repeated.
 */
export function followInventory(folder: string): () => Promise<readonly string[]> {
  let settled = ''
  return async () => {
    const changesAt = [inventoryFolder, ...inventoriedFolders].map(
      name => statIfPossible(join(folder, name))?.ctimeMs ?? 0,
    )
    if (`${changesAt}` === settled) return []
    const isOld = Date.now() - Math.max(...changesAt) > settleMs
    const deleted = await updateInventory(folder)
    settled = isOld && deleted.length === 0 ? `${changesAt}` : ''
    return deleted
  }
}

/**
 * Call it before anything opens a file, which would create it anew. Marks the chain, and returns a function that marks
 * the other files. A mark says whether there are other edges, which only the chain can tell. Faults: state/broken
 * without the identity, config/unreadable, and those of `DamagedFiles.setAside`.
 */
export async function noticeDeletions({ folder, damage }: Context): Promise<() => Promise<void>> {
  const { deleted, mirrored } = await compare(folder)
  if (deleted.includes(identityFile))
    throw new Fault('state/broken', `${join(folder, identityFile)} was deleted`, {
      meaning: 'With a new key, this would be another edge, which cannot read the secrets of this one.',
      hint:
        'Put the file back, or run `sudo inxt edge repair --from BACKUP`. ' +
        'To make this folder a new edge, run `sudo inxt edge repair --accept-loss`.',
    })
  if ((await readOriginal(folder)) !== undefined) removeFromInventory(folder, identityFile)
  for (const file of mirrored) damage.noteRepaired(file)
  const mark = async (files: readonly string[]): Promise<void> => {
    for (const file of files) await damage.setAside(file, deletedText)
  }
  await mark(deleted.filter(file => file.startsWith('chain/')))
  return () => mark(deleted.filter(file => !file.startsWith('chain/')))
}
