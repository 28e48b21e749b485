// The route by which the owner of a name offers its data to the next owner, and the text that the owner signs.

import * as v from 'valibot'
import { defineRoutes } from '../../base/api/route.ts'
import { about, type Infer } from '../../base/schema.ts'
import { textToSign } from '../../base/signed-texts.ts'

/** Lifetime of an offer. */
export const offerMs = 30 * 86_400_000

const offer = v.object({
  to: about(
    v.nullable(v.pipe(v.string(), v.regex(/^0x[0-9a-f]{40}$/))),
    'The account that gets the data. Null withdraws an offer.',
  ),
  at: about(
    v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(8.64e15)),
    'The time of the signature.',
  ),
  signature: v.pipe(v.string(), v.regex(/^0x[0-9a-fA-F]{130}$/)),
})

export const handoverApi = defineRoutes({
  offer: {
    method: 'POST',
    path: '/inxt/handover/<name>',
    summary: 'Offers the data of a site to its next owner. The edge accepts only the signature of the owner.',
    caller: 'anybody',
    // The check of a signature takes about 2 ms.
    rate: { perS: 2, burst: 20 },
    bytesMax: 1024,
    body: offer,
    response: v.object({
      isShared: about(v.optional(v.boolean()), 'Edges that have missed the offer get it from this one.'),
    }),
  },
})

/** Returns the text to sign (EIP-191). */
export function offerText(
  network: string,
  name: string,
  { to, at }: Omit<Infer<typeof offer>, 'signature'>,
): string {
  return textToSign('INXT hand-over of data', { network, name, to: to ?? 'nobody', at: new Date(at) })
}
