// The list of the edges that a site of an open network trusts, and the routes that read and replace it.

import * as v from 'valibot'
import { defineRoutes } from '../../base/api/route.ts'
import { about, hex, type Infer, wholeNumber } from '../../base/schema.ts'
import { textToSign } from '../../base/signed-texts.ts'

/** A full list fits into the room that every name has in the table of statements. */
export const trustedEdgesMax = 100

export const trustList = v.object({
  owner: about(hex(20), 'The owner of the name. The list does not count for the next one.'),
  edges: about(
    v.pipe(v.array(hex(32)), v.minLength(1), v.maxLength(trustedEdgesMax)),
    'The keys of the trusted edges.',
  ),
  at: about(v.pipe(wholeNumber, v.maxValue(8.64e15)), 'A later list replaces an earlier one.'),
  by: about(hex(20), 'The signer.'),
  signature: hex(65),
})

export type TrustList = Infer<typeof trustList>

export const trustApi = defineRoutes({
  read: {
    method: 'GET',
    path: '/inxt/trust/<name>',
    summary: 'Returns the edges that a site of an open network trusts.',
    caller: 'anybody',
    rate: { perS: 20, burst: 200 },
    response: v.object({
      list: v.optional(trustList),
      inherited: about(
        v.optional(v.array(hex(32))),
        'For a site that is older than the lists: the keys of the edges that were registered at the upgrade.',
      ),
    }),
  },
  replace: {
    method: 'POST',
    path: '/inxt/trust/<name>',
    summary: 'Replaces the trusted edges of a site. The edge answers when the list is on its disk.',
    caller: 'signer',
    action: 'trust',
    rate: { perS: 5, burst: 50 },
    bytesMax: 8192,
    body: trustList,
    response: v.object({}),
  },
})

/** Returns the text to sign (EIP-191). */
export function trustText(
  network: string,
  name: string,
  { owner, edges, at }: Pick<TrustList, 'owner' | 'edges' | 'at'>,
): string {
  return textToSign('INXT trusted edges', { name, owner, edge: edges, at: new Date(at), network })
}
