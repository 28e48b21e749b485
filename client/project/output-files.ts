// Lists and moves the files of an output folder.

import {
  cpSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmdirSync,
  rmSync,
  symlinkSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'

/** Never published. In an output, it may contain files that no build wrote. */
export const privateFolder = '.inxt'
/** An incomplete copy from another file system. */
const partialCopy = '.inxt-copy'

/** Returns relative paths. Follows no link, and enters no other repository. */
export function filesIn(folder: string, prefix = ''): string[] {
  try {
    const entries = readdirSync(join(folder, prefix), { withFileTypes: true })
    if (prefix !== '' && entries.some(({ name }) => name === '.git')) return []
    return entries
      .filter(({ name }) => name !== '.git' && name !== partialCopy)
      .flatMap(one => (one.isDirectory() ? filesIn(folder, `${prefix}${one.name}/`) : prefix + one.name))
  } catch {
    // The publication reports a folder that is missing or unreadable.
    return []
  }
}

/** Replaces a file at `to`. At every moment, one of the two paths has the whole file. */
export function moveFile(from: string, to: string): void {
  mkdirSync(dirname(to), { recursive: true })
  try {
    renameSync(from, to)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EXDEV') throw error
    const copy = join(dirname(to), partialCopy)
    rmSync(copy, { force: true })
    try {
      copyFile(from, copy)
      renameSync(copy, to)
    } finally {
      rmSync(copy, { force: true })
    }
    rmSync(from)
  }
}

/** Copies a link as a link, which `cpSync` refuses if its target is a folder or is missing. */
export function copyFile(from: string, to: string): void {
  const file = lstatSync(from)
  mkdirSync(dirname(to), { recursive: true })
  if (file.isSymbolicLink()) symlinkSync(readlinkSync(from), to)
  else cpSync(from, to)
  lutimesSync(to, file.atimeMs / 1000, file.mtimeMs / 1000)
}

/** Returns false for anything but two readable files. */
export function haveSameBytes(one: string, other: string): boolean {
  try {
    const [first, second] = [lstatSync(one), lstatSync(other)]
    const mayBeSame = first.isFile() && second.isFile() && first.size === second.size
    return mayBeSame && readFileSync(one).equals(readFileSync(other))
  } catch {
    return false
  }
}

export function removeIfEmpty(folder: string): void {
  removeEmptyParents(dirname(folder), [`${basename(folder)}/file`])
}

/** Removes the folder too if it has no files. Follows no link. */
export function removeEmptyFolders(folder: string): void {
  if (!lstatSync(folder, { throwIfNoEntry: false })?.isDirectory()) return
  for (const one of readdirSync(folder, { withFileTypes: true }))
    if (one.isDirectory() && one.name !== '.git') removeEmptyFolders(join(folder, one.name))
  removeIfEmpty(folder)
}

export function removeEmptyParents(top: string, paths: readonly string[]): void {
  for (const parent of new Set(paths.map(dirname))) {
    try {
      for (let path = parent; path !== '.'; path = dirname(path)) rmdirSync(join(top, path))
    } catch {
      // The folder has other files.
    }
  }
}
