// The git repository around a project, as its files show it.

import { existsSync, readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { textOf } from './generators/settings.ts'

/** Returns an absolute folder and all above it, nearest first. */
export function foldersUpFrom(folder: string): string[] {
  return folder === dirname(folder) ? [folder] : [folder, ...foldersUpFrom(dirname(folder))]
}

export function repositoryOf(folder: string): string | undefined {
  return foldersUpFrom(folder).find(one => existsSync(join(one, '.git')))
}

/** Returns only the folder itself outside a repository. */
export function foldersUpToRepository(folder: string): string[] {
  const folders = foldersUpFrom(folder)
  return folders.slice(0, folders.indexOf(repositoryOf(folder) ?? folder) + 1)
}

/** Returns the absolute paths of the submodules that are not checked out. */
export function emptySubmodules(folder: string): string[] {
  const top = repositoryOf(folder) ?? folder
  const entries = textOf(join(top, '.gitmodules')).matchAll(/^[ \t]*path *= *(.+)$/gm)
  return Array.from(entries, ([, path]) => join(top, path!.trim())).filter(
    path => existsSync(`${path}/`) && readdirSync(path).length === 0,
  )
}
