// A folder whose files are the objects of a bucket. The path of a file is its key. An optional list, which
// `inxt edge extract` writes, has their metadata and the keys that cannot be paths.

import { join } from 'node:path'
import * as v from 'valibot'
import { Fault } from '../../../base/fault.ts'
import { fileLimits, readOptionalText, tooLarge } from '../../../base/io/file.ts'
import { type Infer, parseJson } from '../../../base/schema.ts'
import { scanAllFiles, skipText } from '../../../content/io/scan-folder.ts'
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

/**
 * Follows symbolic links within the folder, and refuses any other. A listed file that was deleted is left out.
 * Faults: config/unreadable, content/unsupported, input/invalid, bytes/too-large.
 */
export async function readBucketFolder(folder: string): Promise<ObjectFile[]> {
  const listFile = join(folder, objectListName)
  const text = await readOptionalText(listFile, fileLimits.large)
  const listed = text === undefined ? [] : parseJson(objectList, text, 'input/invalid', listFile).objects
  const known = new Map(listed.map(({ file, ...rest }) => [file, rest]))
  const scan = await scanAllFiles(folder)
  // A script may delete the folder after a success, so no file is left out.
  const [skipped] = scan.skipped
  if (skipped !== undefined)
    throw new Fault('input/invalid', join(folder, skipText(skipped)), {
      meaning: 'Nothing was stored.',
      hint: 'Remove it, or replace it with a regular file.',
    })
  const files: ObjectFile[] = []
  for (const [file, { source: path, sizeBytes: size }] of scan.files) {
    if (file === objectListName) continue
    if (size > putBytesMax) throw tooLarge(path, putBytesMax)
    const { key, ...metadata } = known.get(file) ?? { key: file }
    files.push({ path, key, size, metadata })
  }
  return files
}
