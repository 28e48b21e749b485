// The form of a pin, and of the signed note in which edges pass it on. pinning-key.ts signs and verifies notes.

import * as v from 'valibot'
import { about, type Infer, recordOf, wholeNumber } from '../../base/schema.ts'

/** Pin object of the Pinning Service API. */
export const pinObject = v.object({
  cid: v.pipe(v.string(), v.maxLength(256)),
  name: v.optional(v.pipe(v.string(), v.maxLength(255))),
  origins: v.optional(v.array(v.pipe(v.string(), v.maxLength(400)))),
  meta: v.optional(recordOf(v.pipe(v.string(), v.maxLength(255)), v.pipe(v.string(), v.maxLength(1024)))),
})

export const pinNote = v.object({
  key: about(v.pipe(v.string(), v.regex(/^[a-z2-7]{52}$/)), 'The public pinning key, in base32.'),
  permit: about(
    v.pipe(v.string(), v.regex(/^0x[0-9a-f]{130}$/)),
    'A publisher of the name has signed the key.',
  ),
  at: about(v.pipe(wholeNumber, v.maxValue(8.64e15)), 'A later note replaces an earlier one.'),
  pin: about(v.optional(pinObject), 'Without a pin, the name has no site.'),
  signature: v.pipe(v.string(), v.regex(/^[\w-]{86}$/)),
})

export type Pin = Infer<typeof pinObject>
export type PinNote = Infer<typeof pinNote>
