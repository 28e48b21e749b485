// A receipt: an edge's signed statement which version of a site it serves, and at which block it read that.
//
// The signature is by the key under which the edge is registered on chain, so that a receipt can be checked later
// without the edge. It is over a text with one fact a line, whose first line states the purpose.

import type { Receipt } from '../../../base/api/edge.ts'
import { textToSign } from '../../../base/signed-texts.ts'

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
