// A network mixes only with the previous release, and goes back only to that one (docs/design/operation.md).

import * as v from 'valibot'
import { edgeApi } from '../../../base/api/edge.ts'
import { compareWithOldest, oldestPeerRelease } from '../../../base/api/release.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { callEdge, type EdgeEndpoint, endpointOf } from '../../../base/io/edge-client.ts'
import { refuseTooOld } from '../../../client/edges/status.ts'
import { readNote } from './upgrade-note.ts'
import { goBackSection } from './upgrade-rules.ts'

/** The status of the edge that is being replaced, which may run any release. */
export const healthRoute = {
  ...edgeApi.status,
  response: v.pick(edgeApi.status.response, [
    'address',
    'startedAt',
    'serving',
    'problems',
    'sandbox',
    'chain',
  ]),
}

const isTooOld = (release: string): boolean => compareWithOldest(release) < 0

/** Takes the output of `inxt --version`. Such a release may work beside edges that are too old for this one. */
export const isEarlierRelease = (release: string): boolean => compareWithOldest(release) <= 0

/** An older release may still return to data that no newer one has served from. Fault edge/not-upgraded. */
export async function requireWayBack(release: string, data: string | undefined): Promise<void> {
  if (!isTooOld(release)) return
  if (data !== undefined && isTooOld((await readNote(data))?.release ?? release)) return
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
  await refuseTooOld(others).catch(({ message, hint }: Fault) => {
    throw new Fault('edge/not-upgraded', message, { meaning: 'The edge and its data are unchanged.', hint })
  })
}
