// Asks each registered edge of a private network for its features, before a change that cannot be undone.

import type { Feature } from '../../base/api/features.ts'
import { Fault } from '../../base/fault.ts'
import { endpointOf } from '../../base/io/edge-client.ts'
import { edgesOn } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { missingFeature, readFeatures } from '../edge-features.ts'
import type { TeamChain } from './members.ts'

const answerMs = 5000

/** `leaving` is the key of an edge that does not count. Faults of the chain. */
export async function surveyEdges({ rpc, addresses }: TeamChain, feature: Feature, leaving?: string) {
  const edges = (await edgesOn(rpc, addresses)).filter(({ peerKey }) => peerKey !== leaving)
  const reports = await readFeatures(edges.map(endpointOf), answerMs)
  const silentEdges = reports.flatMap(({ edge, status }) => (status === undefined ? edge.address : []))
  return { missing: missingFeature(reports, feature), silentEdges: silentEdges.sort() }
}

/** Also refuses if an edge does not answer. Faults: edge/failed, and those of the chain. */
export async function requireAtAllEdges(chain: TeamChain, feature: Feature, effect: string): Promise<void> {
  const { missing, silentEdges } = await surveyEdges(chain, feature)
  if (missing !== undefined)
    throw new Fault('edge/failed', missing.what, {
      meaning: `${effect} Nothing was changed.`,
      hint: missing.hint,
    })
  if (silentEdges.length > 0)
    throw new Fault('edge/failed', silentEdges.map(address => `${address} does not answer`).join(', '), {
      meaning: 'Every edge must confirm that it supports this change. Nothing was changed.',
      hint: 'Start every edge. Remove one that is gone with `inxt network remove ADDRESS`.',
    })
}
