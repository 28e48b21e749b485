// The records that earlier versions of a published zone file had, and that resolvers may still have.
//
// Edges delete a replaced version after minutes. So each version carries these records, in a file beside the zone.

import * as v from 'valibot'
import { type Infer, parseJson, wholeNumber } from '../../base/schema.ts'

export const replacedFileName = 'replaced'

const entries = v.array(v.object({ ttlS: wholeNumber, data: v.string() }))
const write = v.object({ name: v.string(), type: v.string(), before: v.optional(entries) })
const changes = v.array(v.object({ at: wholeNumber, writes: v.array(write) }))
const file = v.object({ version: v.literal(1), changes })

/** The changes of a log have this form too. */
export type ReplacedRecords = Infer<typeof changes>

/** Fault bytes/malformed. */
export function parseReplaced(text: string): ReplacedRecords {
  return parseJson(file, text, 'bytes/malformed', 'the list of replaced records').changes
}

/** Equal records give equal texts, because the text is part of the version's CID. */
export function replacedText(replaced: ReplacedRecords): string {
  return JSON.stringify(v.parse(file, { version: 1, changes: replaced }))
}
