// The mark that `inxt edge restore` leaves in a data folder. While it names the original edge, the folder may be a mere
// test restore, and must not act for that edge (docs/design/backups.md). An empty mark only delays the first start.

import { join } from 'node:path'
import * as v from 'valibot'
import { readOptionalText, writeWhole } from '../../base/io/file.ts'
import { type Infer, parseJson, wholeNumber } from '../../base/schema.ts'

const schema = v.object({
  version: v.literal(1),
  address: v.string(),
  httpPort: wholeNumber,
  /** Set once the original was seen running. The copy then no longer starts. */
  wasRunning: v.boolean(),
})
export type Original = Omit<Infer<typeof schema>, 'version'>

/** Completes the sentence "Until it replaces its original, …". */
export const testRestoreEffect =
  'it runs no application or scheduled function, orders no certificate, and sends no heartbeat, notification or NOTIFY'

export const restoreMarkIn = (folder: string): string => join(folder, 'chain', 'from-backup')

export const confirmationHint = (folder: string): string =>
  `If the original is permanently lost, run \`sudo inxt edge restore --original-is-gone --data ${folder}\`.`

/** Returns undefined unless the folder is a copy that has not replaced its original. Fault state/broken. */
export async function readOriginal(folder: string): Promise<Original | undefined> {
  const text = await readOptionalText(restoreMarkIn(folder))
  return text ? parseJson(schema, text, 'state/broken', restoreMarkIn(folder)) : undefined
}

export function writeRestoreMark(folder: string, original: Original | undefined): Promise<void> {
  const text = original === undefined ? '' : JSON.stringify({ version: 1, ...original })
  return writeWhole(restoreMarkIn(folder), text, { forOtherUser: true })
}
