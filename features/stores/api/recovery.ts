// The route by which the owner of a site recovers its store, and the text that the owner signs.

import * as v from 'valibot'
import { defineRoutes } from '../../../base/api/route.ts'
import { about } from '../../../base/schema.ts'
import { textToSign } from '../../../base/signed-texts.ts'

export const storeApi = defineRoutes({
  recover: {
    method: 'POST',
    path: '/inxt/stores/<name>/recovery',
    summary: 'Continues a store without a majority from its newest copy.',
    caller: 'signer',
    action: 'manage',
    // The check of a signature takes about 2 ms.
    rate: { perS: 2, burst: 20 },
    bytesMax: 1024,
    body: v.object({
      at: about(
        v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(8.64e15)),
        'The time of the signature.',
      ),
      signature: v.pipe(v.string(), v.regex(/^0x[0-9a-fA-F]{130}$/)),
    }),
    response: v.object({
      outcome: about(
        v.picklist(['intact', 'recovered', 'emptied']),
        '`intact`: the store has a leader. `emptied`: no reachable edge has a copy.',
      ),
    }),
  },
})

/** Returns the text to sign (EIP-191). It names one edge, so that nobody can repeat it behind a partition. */
export function recoveryText(network: string, name: string, address: string, at: number): string {
  return textToSign('INXT recovery of a store', { network, name, edge: address, at: new Date(at) })
}
