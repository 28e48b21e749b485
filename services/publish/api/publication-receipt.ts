// A receipt: an edge's signed statement which version of a site it serves, and at which block it read that.
//
// The signature is by the key under which the edge is registered on chain, so that a receipt can be checked later
// without the edge. It is over a text with one fact a line, whose first line states the purpose.

import * as v from 'valibot'
import { defineRoutes } from '../../../base/api/route.ts'
import { about, type Infer, wholeNumber } from '../../../base/schema.ts'
import { textToSign } from '../../../base/signed-texts.ts'

const receipt = v.object({
  chainId: wholeNumber,
  host: about(v.string(), 'The name of the site with its suffix.'),
  root: about(v.string(), 'The CID of the version.'),
  sequence: about(wholeNumber, 'The number of the last change of the name.'),
  block: about(
    v.object({ number: wholeNumber, hash: v.string() }),
    'The newest block that the edge had read.',
  ),
  storesAll: about(v.boolean(), 'If this is false, the edge fetches files from other edges.'),
  signedAt: wholeNumber,
  peerKey: about(v.string(), 'The Ed25519 key under which the edge is registered.'),
  signature: v.string(),
})
export type Receipt = Infer<typeof receipt>

export const receiptApi = defineRoutes({
  receipt: {
    method: 'GET',
    path: '/inxt/receipts/<name>',
    summary: 'Returns a signed statement of which version of a site the edge serves now.',
    caller: 'anybody',
    response: receipt,
  },
})

export function receiptText(receipt: Omit<Receipt, 'signature'>): string {
  const { chainId, host, root, sequence, block, storesAll, signedAt, peerKey } = receipt
  return textToSign('INXT receipt', {
    chain: chainId,
    site: host,
    version: root,
    change: sequence,
    block: `${block.number} ${block.hash}`,
    'stores all': storesAll ? 'yes' : 'no',
    signed: new Date(signedAt),
    edge: peerKey,
  })
}
