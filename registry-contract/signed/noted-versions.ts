// The form of a note that lists a preview or the kept versions of a site. version-note.ts has its signed text.

import * as v from 'valibot'
import { about, type Infer, wholeNumber } from '../../base/schema.ts'

/** Versions retained per name, including the live one. */
export const keptVersionsMax = 10
export const messageLengthMax = 200

const line = (lengthMax: number) => v.pipe(v.string(), v.maxLength(lengthMax), v.regex(/^\P{Cc}+$/u))

export const versionNote = v.object({
  at: about(v.pipe(wholeNumber, v.maxValue(8.64e15)), 'A later note replaces an earlier one.'),
  isPreview: about(v.boolean(), 'A preview is one version. Otherwise the note lists all kept versions.'),
  versions: v.pipe(
    v.array(
      v.object({
        root: v.pipe(v.string(), v.regex(/^b[a-z2-7]{9,119}$/)),
        branch: v.optional(line(255)),
        commit: v.optional(v.pipe(v.string(), v.regex(/^[0-9a-f]{40,64}$/))),
        isModified: about(v.optional(v.boolean()), 'The files had changes that were not committed.'),
        message: v.optional(line(messageLengthMax)),
      }),
    ),
    v.minLength(1),
    v.maxLength(keptVersionsMax),
  ),
  signature: v.pipe(v.string(), v.regex(/^0x[0-9a-fA-F]{130}$/)),
})

export type VersionNote = Infer<typeof versionNote>
export type NotedVersion = VersionNote['versions'][number]

/**
 * Whether a list of kept versions has all that may stay on the disks. Such a list names its oldest version twice, which
 * edges of every release accept and pass on.
 */
export const deletesEarlier = ({ versions }: VersionNote): boolean =>
  versions.at(-1)!.root === versions.at(-2)?.root
