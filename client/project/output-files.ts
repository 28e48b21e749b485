// Lists and moves the files of an output folder.

import { cpSync, mkdirSync, readdirSync, renameSync, rmdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** Subfolder of an output for the files that no build wrote. Never published. */
export const privateFolder = '.inxt'

/** Returns relative paths. Follows no link, and enters no other repository. */
export function filesIn(folder: string, prefix = ''): string[] {
  try {
    const entries = readdirSync(join(folder, prefix), { withFileTypes: true })
    if (prefix !== '' && entries.some(({ name }) => name === '.git')) return []
    return entries
      .filter(({ name }) => name !== '.git')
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
    const copy = join(dirname(to), '.inxt-copy')
    rmSync(copy, { force: true })
    cpSync(from, copy, { preserveTimestamps: true, verbatimSymlinks: true })
    renameSync(copy, to)
    rmSync(from)
  }
}

export function createIgnoredFolder(folder: string): void {
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, '.gitignore'), '*\n')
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
