// Lists the files of an output folder, and moves them out of a build's way and back.

import { existsSync, mkdirSync, readdirSync, renameSync, rmdirSync, rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { stampOf } from './build-record.ts'

/** Never published. */
export const privateFolder = '.inxt'
const asideFolder = '.inxt-aside'
const skipped = new Set(['.git', 'node_modules', privateFolder])
/** Keeps a generator from reading the moved pages as its sources. */
const ending = '.aside'

/** A sibling is on the same file system, and outlives a build that deletes its output. */
const asideOf = (folder: string): string => join(dirname(folder), asideFolder, basename(folder))

/** Returns relative paths. Follows no link, and enters no other repository. */
export function filesIn(folder: string, prefix = ''): string[] {
  try {
    const entries = readdirSync(join(folder, prefix), { withFileTypes: true })
    if (prefix !== '' && entries.some(({ name }) => name === '.git')) return []
    return entries
      .filter(({ name }) => !skipped.has(name))
      .flatMap(one => (one.isDirectory() ? filesIn(folder, `${prefix}${one.name}/`) : prefix + one.name))
  } catch {
    // The publication reports a folder that is missing or unreadable.
    return []
  }
}

/** Returns false if the file has to stay, such as in a folder that is a mount point. */
export function moveFile(from: string, to: string): boolean {
  try {
    mkdirSync(dirname(to), { recursive: true })
    renameSync(from, to)
    return true
  } catch {
    return false
  }
}

/** Returns the paths that were moved. */
export function setAside(folder: string, paths: readonly string[]): string[] {
  const aside = asideOf(folder)
  const moved = paths.filter(path => moveFile(join(folder, path), join(aside, path + ending)))
  removeEmptyParents(folder, moved)
  return moved
}

/** Deletes the files that a build has replaced or that are `obsolete`. Returns the paths of those that came back. */
export function putBack(folder: string, obsolete: ReadonlySet<string> = new Set()): string[] {
  const aside = asideOf(folder)
  if (!existsSync(aside)) return []
  const paths = filesIn(aside).flatMap(name => (name.endsWith(ending) ? name.slice(0, -ending.length) : []))
  const returned: string[] = []
  for (const path of paths) {
    const [from, to] = [join(aside, path + ending), join(folder, path)]
    const isReplaced = stampOf(to) !== undefined && !existsSync(`${to}/`)
    if (isReplaced || obsolete.has(path)) rmSync(from, { force: true })
    else if (moveFile(from, to)) returned.push(path)
  }
  removeEmptyParents(
    dirname(folder),
    paths.map(path => join(asideFolder, basename(folder), path)),
  )
  return returned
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
