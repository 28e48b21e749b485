// The format of a data folder: one mark for all files in it that have none of their own, such as blocks, the identity
// and encrypted certificates. docs/reference/files.md lists the formats.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import * as v from 'valibot'
import { Fault, withoutFault } from '../../base/fault.ts'
import { readJson, writeWhole } from '../../base/io/file.ts'
import { programVersion } from '../../base/io/version.ts'
import packageJson from '../../package.json' with { type: 'json' }
import { readEarlierRelease } from './earlier-releases/folder-note.ts'

/** Raised whenever the previous release must not run on the data. `inxt edge upgrade` reads it from package.json. */
export const folderFormat = packageJson.dataFormat

const markSchema = v.object({
  version: v.number(),
  /** Whether some files may still have an earlier format. */
  isConverting: v.optional(v.boolean()),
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

/** Returns the format in which the first release after 0.5.0 found the folder, or will find it; 0 without a mark. */
export async function earlierFormatOf(folder: string): Promise<number> {
  const noted = readEarlierRelease(folder)
  if (noted !== undefined) return noted.format
  if (!existsSync(join(folder, 'format.json'))) return 0
  return (await formatOfFolder(folder).catch(withoutFault)) ?? folderFormat
}

/** Whether a release after 0.7.0 has created the folder, or will create it. */
export function isNewFolder(folder: string): boolean {
  const noted = readEarlierRelease(folder)
  return noted === undefined ? !existsSync(join(folder, 'format.json')) : noted.isNew === true
}

/** Call it only when the files have today's format, or with `isConverting`. Faults: store/full, state/unwritten. */
export function writeFormatMark(folder: string, state: Pick<FormatMark, 'isConverting'> = {}): Promise<void> {
  const mark = { version: folderFormat, ...state, writtenBy: programVersion().version }
  return writeWhole(join(folder, 'format.json'), `${JSON.stringify(mark)}\n`)
}
