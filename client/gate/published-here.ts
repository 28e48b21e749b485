// The versions that a clone has made live. The list is in git's folder, so it is shared by work trees and never pushed.

import { appendFile, readFile, writeFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { git } from '../project/run-git.ts'

interface Published {
  readonly root: string
  readonly commit?: string | undefined
}

const linesKept = 1000

const lineOf = (name: string, { root, commit }: Published): string => `${name} ${root} ${commit}`

async function listOf(repository: string): Promise<{ file: string; lines: string[] } | undefined> {
  const folder = await git(repository, 'rev-parse', '--git-common-dir')
  if (folder === undefined) return undefined
  const file = resolve(repository, folder, 'inxt-published')
  return { file, lines: (await readFile(file, 'utf8').catch(() => '')).split('\n').filter(Boolean) }
}

export async function wasPublishedHere(repository: string, name: string, version: Published) {
  return (await listOf(repository))?.lines.includes(lineOf(name, version)) === true
}

/** Never fails, because the version is live already. Without the entry, the next publication may need an option. */
export async function notePublished(repository: string | undefined, name: string, version: Published) {
  if (repository === undefined || version.commit === undefined) return
  const list = await listOf(repository).catch(() => undefined)
  if (list === undefined) return
  const { file, lines } = list
  if (lines.length > 2 * linesKept)
    await writeFile(file, `${lines.slice(-linesKept).join('\n')}\n`).catch(() => {})
  // Several sites of one repository may be published at once.
  await appendFile(file, `${lineOf(name, version)}\n`).catch(() => {})
}
