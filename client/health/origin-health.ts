// The health of the origins of one site, for the commands that set and show them.

import { withoutFault } from '../../base/fault.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import type { TargetHealth } from '../../services/health/api/health.ts'
import { addressesOf } from '../network/network-profile.ts'
import { openWayToEdges } from '../operations/signed-request.ts'
import { type SiteRequest, siteOf } from '../operations/site-request.ts'
import { awaitFirstResults } from './first-results.ts'
import { openHealthReader } from './read-health.ts'

interface Occasion {
  /** Whether the origin has just been set, so that its first result is awaited. */
  readonly isNew?: boolean
  /** Whether the owner has named a check. Only then does an open network run one, and is a wallet asked. */
  readonly hasCheck?: boolean
}

/** Returns nothing if the edges cannot tell, because that must not fail the command. */
export async function readOriginHealth(
  request: SiteRequest,
  { isNew, hasCheck }: Occasion = {},
): Promise<readonly TargetHealth[]> {
  const ask = async (): Promise<readonly TargetHealth[]> => {
    if (!hasCheck && !isPrivateNetwork(await addressesOf(request.network))) return []
    const site = await siteOf(request)
    await using stack = new AsyncDisposableStack()
    const readAll = await openHealthReader(await openWayToEdges(request, stack))
    const read = async () => (await readAll({ site })).filter(({ kind }) => kind === 'origin')
    return await (isNew ? awaitFirstResults(read) : read())
  }
  return (await ask().catch(withoutFault)) ?? []
}
