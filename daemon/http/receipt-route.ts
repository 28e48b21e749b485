// GET /inxt/receipts/<name>: signs which version of a site this edge serves now (base/publication-receipt.ts).

import type { Receipt } from '../../base/api/edge.ts'
import { edgeApi } from '../../base/api/edge.ts'
import { toHex, utf8 } from '../../base/bytes.ts'
import { Fault, unknownNameMeaning } from '../../base/fault.ts'
import { dateOf, realClock } from '../../base/io/clock.ts'
import { receiptText } from '../../base/publication-receipt.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { deniedFault } from '../../content/deny/guard-blocks.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { ContentPart } from '../content/content.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { Network } from '../live-network.ts'

interface ReceiptOptions {
  readonly chainId: number
  readonly suffix: string
  /** Returns the version that this edge serves, or undefined if it serves none. Fault content/denied. */
  readonly versionOf: (
    label: string,
  ) => Promise<{ readonly root: string; readonly sequence: number } | undefined>
  /** Returns the newest block that the edge has read, if there is one. */
  readonly head: () => Receipt['block'] | undefined
  readonly storesAll: (root: string) => boolean
  readonly publicKey: Uint8Array
  readonly sign: (bytes: Uint8Array) => Uint8Array
  /** Returns the system time in ms. */
  readonly now: () => number
}

function createReceiptRoute(options: ReceiptOptions): Routes {
  const { chainId, suffix, versionOf, head, storesAll, publicKey, sign, now } = options
  const peerKey = `0x${toHex(publicKey)}`
  const receiptFor = async (label: string): Promise<Receipt> => {
    const [version, block] = [await versionOf(label), head()]
    if (version === undefined || block === undefined)
      throw new Fault('content/missing', `this edge serves no site named ${label}`, {
        meaning: unknownNameMeaning,
        hint: 'Check the name. If it was published just now, try again.',
      })
    const { root, sequence } = version
    const facts = {
      chainId,
      host: `${label}.${suffix}`,
      root,
      sequence,
      block: { number: block.number, hash: block.hash },
      storesAll: storesAll(root),
      signedAt: now(),
      peerKey,
    }
    return { ...facts, signature: `0x${toHex(sign(utf8(receiptText(facts))))}` }
  }
  return serve(edgeApi.receipt, ({ params }) => receiptFor(params.name))
}

export function receiptRoute(
  { settings }: EdgeContext,
  chainId: number,
  { follower, overlay }: Network,
  { pinnedSites, versions, denied }: Pick<ContentPart, 'pinnedSites' | 'versions' | 'denied'>,
): Routes {
  return createReceiptRoute({
    chainId,
    suffix: settings['edge.suffix'],
    async versionOf(label) {
      await versions.pending(label)
      if (denied.sites().has(label)) throw deniedFault(label)
      return versions.find(label)
    },
    head: follower.registry.head,
    storesAll: root => pinnedSites.isComplete(parseCid(root)),
    publicKey: overlay.publicKey,
    sign: overlay.sign,
    now: () => dateOf(realClock.now()),
  })
}
