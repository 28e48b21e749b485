// A test helper: what a failing disk does to a file. The file keeps its inode, so that an open descriptor sees it too.

import { open } from 'node:fs/promises'

export const damageKinds = ['a zeroed page', 'a flipped bit', 'a cut', 'no content'] as const
export type DamageKind = (typeof damageKinds)[number]

const pageBytes = 4096

/** `where` is a text in the file, or a share of its length. */
export async function damageFile(
  path: string,
  kind: DamageKind,
  where: string | number = 0.5,
): Promise<void> {
  await using file = await open(path, 'r+')
  const bytes = await file.readFile()
  const at = typeof where === 'string' ? bytes.indexOf(where) : Math.floor(where * bytes.length)
  if (at < 0) throw new Error(`${path} does not contain ${where}`)
  const page = at - (at % pageBytes)
  if (kind === 'a zeroed page')
    await file.write(Buffer.alloc(pageBytes), 0, Math.min(pageBytes, bytes.length - page), page)
  else if (kind === 'a flipped bit') await file.write(Buffer.of(bytes[at]! ^ 1), 0, 1, at)
  else await file.truncate(kind === 'a cut' ? at : 0)
  await file.sync()
}
