// A change of a zone as it is sent and stored: whole with its signature, or as an excerpt.

import * as v from 'valibot'
import { about, type Infer } from '../../base/schema.ts'

export const changeBytesMax = 2 * 1024 * 1024

export const signedChange = v.object({
  body: about(v.string(), 'The change as JSON text.'),
  signature: about(v.pipe(v.string(), v.maxLength(132)), 'The signature of the owner or of a key.'),
})

export type SignedChange = Infer<typeof signedChange>

export const changeId = v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/))

export const changeExcerpt = v.object({
  id: about(changeId, 'The id of the whole change.'),
  body: about(v.string(), 'The change as JSON text, without its writes to other names.'),
})

export type ChangeExcerpt = Infer<typeof changeExcerpt>
