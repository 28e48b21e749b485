// Protects the mail of a team's other domains, whose MX records may name a host of the zone that changes.

import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { withoutFault } from '../../base/fault.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import type { DomainSession } from './domain-session.ts'
import { endedServers, type MailChange, requireOtherMailKept } from './guard-mail.ts'
import { openZone } from './open-zone.ts'
import { claimsBeside } from './subdomains.ts'

const zonesAtOnce = 8

/**
 * Reads the other zones only if a host loses its server, and skips those that the signer cannot read. Fault
 * dns/drops-mail.
 */
export async function requireMailOfOthers(session: DomainSession, change: MailChange): Promise<void> {
  const ended = session.key === undefined ? endedServers(change) : undefined
  if (!ended?.size) return
  const chain = await session.chain()
  const claims = (await claimsBeside(session).catch(withoutFault)) ?? []
  const part = { names: ['@'], by: 'owner', areEdgesOwn: isPrivateNetwork(chain.addresses) }
  const others = claims.filter(({ name }) => name !== session.domain)
  await mapConcurrently(others, zonesAtOnce, async claim => {
    const zone = await openZone(chain, claim, session.network.edges, { part }).catch(withoutFault)
    requireOtherMailKept(ended, claim.name, zone?.log.recordSets() ?? [])
  })
}
