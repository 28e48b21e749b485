// Takes the previews and earlier versions that were dropped after a backup out of its unpacked files.

import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import * as v from 'valibot'
import { withoutFault } from '../../../base/fault.ts'
import { fileLimits, readJson, writeWhole } from '../../../base/io/file.ts'
import { noteText } from '../../../registry-contract/signed/version-note.ts'
import { isWanted, type SiteLists } from '../../../services/partners/backups/access-list.ts'
import { parsePreviews } from '../../../services/publish/io/previews.ts'
import { noteSchema } from '../../../services/publish/note-statements.ts'
import { type EdgeKey, readStatements, writeStatements } from './saved-statements.ts'

/** `roots` has the live versions of the backup. They stay, because a list of kept versions counts only with them. */
export async function dropVersions(
  data: string,
  lists: SiteLists,
  roots: ReadonlyMap<string, string | undefined>,
  { signer, network }: EdgeKey,
): Promise<void> {
  const notes: [string, unknown][] = []
  for (const [site, stored] of await readStatements(data, 'versions')) {
    if (!v.is(noteSchema, stored)) continue
    const { isPreview, at } = stored.note
    const versions = stored.note.versions.filter(
      ({ root }) => isWanted(lists, site, root, isPreview) || (!isPreview && root === roots.get(site)),
    )
    if (versions.length === stored.note.versions.length) notes.push([site, stored])
    else if (versions.length > 0) {
      // With an earlier time, it gives way to the list of any edge that returns.
      const terms = { at: at - 1, isPreview, versions }
      const note = { ...terms, signature: await signer.signMessage(noteText(network, site, terms)) }
      notes.push([site, { ...stored, by: signer.address.toLowerCase(), note }])
    }
  }
  await writeStatements(data, 'versions', notes)
  const file = join(data, 'previews.json')
  const saved = parsePreviews(await readJson(file, fileLimits.large).catch(withoutFault)) ?? []
  const previews = saved.filter(({ name, root }) => isWanted(lists, name, root, true))
  await writeWhole(file, JSON.stringify({ version: 1, previews }))
  // It names the versions that stand in for a live one that cannot be fetched.
  await rm(join(data, 'versions.json'), { force: true })
}
