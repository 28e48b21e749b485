// A network mixes only with the previous release, and goes back only to that one (docs/decisions/0115).

import { edgeApi } from '../../../base/api/edge.ts'
import { isOutdated, oldestPeerRelease } from '../../../base/api/features.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { callEdge, type EdgeEndpoint, endpointOf } from '../../../base/io/edge-client.ts'
import { requireCurrentEdges } from '../../../client/edges/edge-features.ts'
import { readNote } from './upgrade-note.ts'
import { goBackSection } from './upgrade-rules.ts'

const meaning = 'The edge and its data are unchanged.'

/** Takes the output of `inxt --version`. Such a release may work beside edges that are too old for this one. */
export const isEarlierRelease = (release: string): boolean =>
  isOutdated(release) || release.split(' ')[0] === oldestPeerRelease

/** An older release may still return to data that no newer one has served from. Fault edge/not-upgraded. */
export async function requireWayBack(release: string, data: string | undefined): Promise<void> {
  if (!isOutdated(release)) return
  if (data !== undefined && isOutdated((await readNote(data))?.release ?? release)) return
  throw new Fault('edge/not-upgraded', `inxt ${release} is too old to go back to`, {
    meaning:
      'It would ignore newer data and rules, so protected pages could become public. Nothing was changed.',
    hint: `Go back to release ${oldestPeerRelease}, or restore a backup that the older release made. ${goBackSection}`,
  })
}

/** A single server may skip releases, and so may one whose peers are stopped. Fault edge/not-upgraded. */
export async function requireCurrentPeers(own: EdgeEndpoint, ownAddress: string): Promise<void> {
  const registered = (await callEdge(own, edgeApi.edges).catch(withoutFault))?.edges ?? []
  const others = registered.map(endpointOf).filter(({ address }) => address !== ownAddress)
  await requireCurrentEdges(others, { code: 'edge/not-upgraded', meaning })
}
