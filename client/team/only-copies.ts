// The step before an edge leaves or is removed: other edges take over what only it stores.

import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import {
  awaitSharedValues,
  awaitSharedZones,
  copiesAt,
  handOverCopies,
  OnlyCopyFault,
} from '../content/hand-over-copies.ts'
import { provenEdges } from '../edges/registry-from-edges.ts'
import { createSteps } from '../operations/progress.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

/** Calls this server's edge at `own`, which must answer. Faults: content/missing, net/unreachable, chain/*. */
export async function requireOtherCopies(
  chain: OpenChain,
  { peerKey, own }: { readonly peerKey?: string | undefined; readonly own?: EdgeEndpoint },
  { onProgress, onWarning }: Pick<SignedRequest, 'onProgress' | 'onWarning'>,
): Promise<void> {
  const edges = (await provenEdges(chain)).map(edge => ({ ...edge, address: edge.addresses[0]! }))
  const leaving = own ? { ...own, peerKey: peerKey! } : edges.find(edge => edge.peerKey === peerKey)
  if (leaving === undefined) return
  const copies = await copiesAt(leaving)
  if (copies === undefined) {
    const silence = `${leaving.address} does not answer`
    if (own === undefined)
      return onWarning?.(`${silence}, so data stored only there is lost. \`inxt status\` lists such sites`)
    throw new OnlyCopyFault('net/unreachable', silence, {
      meaning: 'It may have the only copy of a site, a secret or a value, so it stays in the network.',
      hint: 'Start the edge, and try again.',
      terminalHint: '--discard-copies discards such copies.',
    })
  }
  const others = edges.filter(edge => edge.peerKey !== peerKey)
  if (copies.length > 0)
    await createSteps(onProgress).step(`other edges store every version that ${leaving.address} has`, () =>
      handOverCopies({ copies, others }),
    )
  const patienceMs = others.length === 0 ? 0 : undefined
  await awaitSharedValues(leaving, patienceMs)
  await awaitSharedZones(leaving, patienceMs)
}
