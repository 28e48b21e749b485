// What an earlier release left in a data folder, for the behaviour that an upgrade must not change
// (docs/compatibility.md).

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as v from 'valibot'
import { parseChecksummed, withChecksum } from '../../../base/checksummed-json.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { mirrorOf } from '../../../base/io/state-file.ts'

export const noteFile = 'earlier-release.json'
const copiesIn = (folder: string): string[] => [join(folder, noteFile), join(folder, mirrorOf(noteFile))]
const schema = v.object({
  version: v.literal(1),
  /** Format of the folder at the first start of a release after 0.5.0; 0 for a new folder. */
  format: v.number(),
  /** Whether a release after 0.7.0 has created the folder. */
  isNew: v.optional(v.boolean()),
  /** Labels and CIDs of the versions that release 0.4.0 or an earlier one served. */
  sites: v.array(v.string()),
  roots: v.array(v.string()),
})

export type EarlierRelease = Omit<v.InferOutput<typeof schema>, 'version'>
export type IsEarlierVersion = (label: string, root: string) => boolean

export const parseEarlierRelease = (json: unknown): EarlierRelease | undefined =>
  v.is(schema, json) ? json : undefined

/** Returns undefined if neither the file nor its mirror is intact. The next start reports that as damage. */
export function readEarlierRelease(folder: string): EarlierRelease | undefined {
  for (const file of copiesIn(folder))
    try {
      return v.parse(schema, parseChecksummed(readFileSync(file, 'utf8')))
    } catch {
      // The other copy may be intact.
    }
  return undefined
}

/** Faults: store/full, state/unwritten. */
export async function writeEarlierRelease(
  folder: string,
  { format, isNew, sites, roots }: EarlierRelease,
): Promise<void> {
  const json = { version: 1, format, isNew, sites: [...new Set(sites)], roots: [...new Set(roots)] }
  for (const file of copiesIn(folder)) await writeWhole(file, withChecksum(`${JSON.stringify(json)}\n`))
}

/** Reads the file at the first question, because most threads never ask. */
export function earlierVersionsIn(folder: string): IsEarlierVersion {
  let known: { sites: Set<string>; roots: Set<string> } | undefined
  return (label, root) => {
    if (known === undefined) {
      const found = readEarlierRelease(folder)
      known = { sites: new Set(found?.sites), roots: new Set(found?.roots) }
    }
    return known.sites.has(label) && known.roots.has(root)
  }
}

/** Faults: store/full, state/unwritten. */
export async function addEarlierVersion(folder: string, label: string, root: string): Promise<void> {
  const { format = 2, isNew = false, sites = [], roots = [] } = readEarlierRelease(folder) ?? {}
  if (sites.includes(label) && roots.includes(root)) return
  await writeEarlierRelease(folder, { format, isNew, sites: [...sites, label], roots: [...roots, root] })
}
