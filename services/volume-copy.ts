// A copy of the volumes of an application, as its machines and the manifest of a backup describe it.

import * as v from 'valibot'
import type { Infer } from '../base/schema.ts'
import { position } from './lease.ts'

export const membersMax = 3
export const peerId = v.pipe(v.string(), v.maxLength(100))
export const copyId = v.pipe(v.string(), v.regex(/^[0-9a-f]{16}$/))
/** A snapshot. Its index is its date, or higher if a clock is behind. Without members, the initial ones apply. */
export const copy = v.object({
  id: copyId,
  ...position.entries,
  members: v.pipe(v.array(peerId), v.maxLength(membersMax)),
})
export type Copy = Infer<typeof copy>
