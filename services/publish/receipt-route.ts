// GET /inxt/receipts/<name>: signs which version of a site this edge serves now
// (services/publish/api/publication-receipt.ts).

import { toHex, utf8 } from '../../base/bytes.ts'
import { Fault, unknownNameMeaning } from '../../base/fault.ts'
import { dateOf, realClock } from '../../base/io/clock.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { deniedFault } from '../../content/deny/guard-blocks.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { ContentPart } from '../content/content-part.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { Network } from '../live-network.ts'
import { receiptApi, receiptText } from './api/publication-receipt.ts'

export function receiptRoute(
  { settings }: EdgeContext,
  chainId: number,
  { follower, overlay }: Network,
  { pinnedSites, versions, denied }: Pick<ContentPart, 'pinnedSites' | 'versions' | 'denied'>,
): Routes {
  return serve(receiptApi.receipt, async ({ params: { name: label } }) => {
    await versions.pending(label)
    if (denied.sites().has(label)) throw deniedFault(label)
    const version = versions.find(label)
    const block = follower.registry.head()
    if (version === undefined || block === undefined)
      throw new Fault('content/missing', `this edge serves no site named ${label}`, {
        meaning: unknownNameMeaning,
        hint: 'Check the name. If it was published just now, try again.',
      })
    const { root, sequence } = version
    if (versions.isUnreachable(root))
      throw new Fault('content/missing', `this edge cannot fetch the live version of ${label}`)
    const facts = {
      chainId,
      host: `${label}.${settings['edge.suffix']}`,
      root,
      sequence,
      block: { number: block.number, hash: block.hash },
      storesAll: pinnedSites.isComplete(parseCid(root)),
      signedAt: dateOf(realClock.now()),
      peerKey: `0x${toHex(overlay.publicKey)}`,
    }
    return { ...facts, signature: `0x${toHex(overlay.sign(utf8(receiptText(facts))))}` }
  })
}
