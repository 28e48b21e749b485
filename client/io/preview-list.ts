// The previews that this user has published, so that `inxt promote mysite` needs no CID. Without the file, or on
// another machine, the CID must be given.

import { join } from 'node:path'
import * as v from 'valibot'
import { withoutFault } from '../../base/fault.ts'
import { settingsFolder } from '../../base/io/environment-variables.ts'
import { readJson, writeWhole } from '../../base/io/file.ts'
import type { Infer } from '../../base/schema.ts'

const formatVersion = 1

/** The suffix identifies the network. `publishedAt` is in ms since the epoch. */
const knownPreview = v.object({
  suffix: v.string(),
  name: v.string(),
  cid: v.string(),
  publishedAt: v.number(),
  /** Environment whose values the build used. */
  builtFor: v.optional(v.string()),
})
const previewList = v.object({ version: v.literal(formatVersion), previews: v.array(knownPreview) })

export type KnownPreview = Infer<typeof knownPreview>

const previewsMax = 200

const previewsFile = (): string => join(settingsFolder(), 'previews.json')

/** Returns the newest preview first. A damaged file counts as empty. */
export async function listPreviews(): Promise<readonly KnownPreview[]> {
  const json = await readJson(previewsFile()).catch(withoutFault)
  return v.is(previewList, json) ? json.previews : []
}

/** Ignores write errors, because the preview is already published. */
export async function rememberPreview(preview: KnownPreview): Promise<void> {
  const others = (await listPreviews()).filter(
    ({ cid, name }) => cid !== preview.cid || name !== preview.name,
  )
  const previews = [preview, ...others].slice(0, previewsMax)
  const text = JSON.stringify({ version: formatVersion, previews }, null, 2)
  await writeWhole(previewsFile(), `${text}\n`, { folder: 0o700 }).catch(() => {})
}
