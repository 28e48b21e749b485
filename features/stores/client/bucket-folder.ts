// A folder whose files are the objects of a bucket. The path of a file is its key. An optional list, which
// `inxt edge extract` writes, has their metadata and the keys that cannot be paths.

import { readdir, stat } from 'node:fs/promises'
import { join, relative, sep } from 'node:path'
import * as v from 'valibot'
import { Fault } from '../../../base/fault.ts'
import { fileLimits, readOptionalText, tooLarge, unreadable } from '../../../base/io/file.ts'
import { type Infer, parseJson } from '../../../base/schema.ts'
import { type ObjectMetadata, objectMetadata, putBytesMax } from '../api/objects.ts'

export const objectListName = '.inxt-objects.json'

const objectList = v.object({
  version: v.literal(1),
  objects: v.array(v.object({ file: v.string(), key: v.string(), ...objectMetadata.entries })),
})
export type ObjectList = Infer<typeof objectList>

interface ObjectFile {
  readonly path: string
  readonly key: string
  readonly size: number
  readonly metadata: ObjectMetadata
}

/** A listed file that was deleted is left out. Faults: config/unreadable, input/invalid, bytes/too-large. */
export async function readBucketFolder(folder: string): Promise<ObjectFile[]> {
  const listFile = join(folder, objectListName)
  const text = await readOptionalText(listFile, fileLimits.large)
  const listed = text === undefined ? [] : parseJson(objectList, text, 'input/invalid', listFile).objects
  const known = new Map(listed.map(({ file, ...rest }) => [file, rest]))
  const entries = await readdir(folder, { recursive: true, withFileTypes: true }).catch(cause => {
    throw unreadable(folder, cause)
  })
  const files: ObjectFile[] = []
  for (const entry of entries) {
    const path = join(entry.parentPath, entry.name)
    const file = relative(folder, path).replaceAll(sep, '/')
    if (entry.isDirectory() || file === objectListName) continue
    if (!entry.isFile())
      throw new Fault('input/invalid', `${path} is not a regular file`, {
        hint: 'Remove it, or replace it with a copy. Nothing was stored.',
      })
    const { size } = await stat(path).catch(cause => Promise.reject(unreadable(path, cause)))
    if (size > putBytesMax) throw tooLarge(path, putBytesMax)
    const { key, ...metadata } = known.get(file) ?? { key: file }
    files.push({ path, key, size, metadata })
  }
  return files
}
