// Lists and replaces the keys of a zone where they are: at the team of a private network, or in a folder.

import { withoutFault } from '../../base/fault.ts'
import { isEdgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import { findNetwork } from '../io/find-network.ts'
import {
  prepareInFolder,
  type RollRequest,
  rollInFolder,
  type ZoneKeyList,
  type ZoneKeysRequest,
} from './key-requests.ts'

/** Returns the keys of a zone, after it has made or advanced them on request. Faults: input/invalid, config/*. */
export async function prepareZoneKeys(request: ZoneKeysRequest): Promise<ZoneKeyList> {
  return (await atTeam(request)) ?? (await prepareInFolder(request))
}

/** Begins or continues the replacement of a key. Faults: input/invalid, config/*. */
export async function rollZoneKey(request: RollRequest): Promise<ZoneKeyList> {
  return (await atTeam(request, request)) ?? (await rollInFolder(request))
}

async function atTeam(request: ZoneKeysRequest, roll?: RollRequest): Promise<ZoneKeyList | undefined> {
  if (request.keys !== undefined) return undefined
  const network = await findNetwork(request.team ?? {}).catch(withoutFault)
  if (network === undefined || !isEdgeUrls(network.rpc)) return undefined
  return (await import('./team-key-requests.ts')).useTeamKeys(request, roll)
}
