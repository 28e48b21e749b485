// Recognises the files that a build has only copied, and whose originals a commit has deleted. No build can write them.

import { hash } from 'node:crypto'
import { lstatSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { git } from './run-git.ts'
import { pathWithin } from './site-draft.ts'

const commitsMax = 1000
const fileBytesMax = 256 * 1024 * 1024

/** `paths` are those of the folder `output`, and their files are in `stash`. Fault config/unreadable. */
export async function withoutDeletedCopies(
  paths: readonly string[],
  stash: string,
  base: string,
  output: string,
): Promise<readonly string[]> {
  if (paths.length === 0) return paths
  const [log = '', index = ''] = await Promise.all([
    git(
      base,
      'log',
      `-${commitsMax}`,
      '-z',
      '--format=',
      '--raw',
      '--no-abbrev',
      '--no-renames',
      '--relative',
    ),
    git(base, 'ls-files', '-z', '--stage'),
  ])
  const deleted = Array.from(log.matchAll(/ (\w{40}) 0{40} D\0([^\0]+)/g))
    .filter(([, , path]) => pathWithin(output, join(base, path!)) === undefined)
    .filter(([, blob]) => !index.includes(blob!))
  const blobsByName = Map.groupBy(deleted, ([, , path]) => basename(path!))
  return paths.filter(
    path => !blobsByName.get(basename(path))?.some(([, blob]) => blob === blobOf(join(stash, path))),
  )
}

function blobOf(file: string): string | undefined {
  const stats = lstatSync(file, { throwIfNoEntry: false })
  if (!stats?.isFile() || stats.size > fileBytesMax) return undefined
  return hash('sha1', Buffer.concat([Buffer.from(`blob ${stats.size}\0`), readFileSync(file)]))
}
