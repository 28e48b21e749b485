// The format of a data folder: one mark for all files in it that have none of their own, such as blocks, the identity
// and encrypted certificates. docs/reference/files.md lists the files.

import { join } from 'node:path'
import * as v from 'valibot'
import { Fault, withoutFault } from '../../base/fault.ts'
import { readJson, writeWhole } from '../../base/io/file.ts'
import { programVersion } from '../../base/io/version.ts'
import packageJson from '../../package.json' with { type: 'json' }

/** Raised whenever the previous release must not run on the data. `inxt edge upgrade` reads it from package.json. */
export const folderFormat = packageJson.dataFormat

const markSchema = v.object({
  version: v.number(),
  /** Present while some files may still have that format. */
  convertingFrom: v.optional(v.number()),
})
type FormatMark = v.InferOutput<typeof markSchema>

/** Fault state/broken. */
export async function readFormatMark(folder: string): Promise<FormatMark | undefined> {
  const file = join(folder, 'format.json')
  const mark = await readJson(file).catch(error => withoutFault(error) ?? null)
  if (mark === undefined || v.is(markSchema, mark)) return mark
  throw new Fault('state/broken', `${file} does not specify a format`, {
    hint: 'Restart the edge, which writes it again.',
  })
}

/** Returns 1 without a mark. Fault state/broken. */
export const formatOfFolder = async (folder: string): Promise<number> =>
  (await readFormatMark(folder))?.version ?? 1

/** Faults: store/full, state/unwritten. */
export function writeFormatMark(folder: string, convertingFrom?: number): Promise<void> {
  const mark = { version: folderFormat, convertingFrom, writtenBy: programVersion().version }
  return writeWhole(join(folder, 'format.json'), `${JSON.stringify(mark)}\n`)
}
