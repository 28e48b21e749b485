// A partner copies zones from their record logs. A domain that was only claimed has none yet, so it gets one here.

import { mapConcurrently } from '../../../base/concurrency/map-concurrently.ts'
import { isFault } from '../../../base/fault.ts'
import type { DomainSession } from '../../../client/domains/domain-session.ts'
import { domainsAtOnce, type OwnDomain, ownDomains, sessionOn } from '../../../client/domains/own-domains.ts'
import { recordsOf } from '../../../client/domains/served-records.ts'
import type { Network } from '../../../client/network/network-profile.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { noSite } from '../../../registry-contract/names/domain-claims.ts'
import { beginZone } from '../../../resolver/changes/begin-zone.ts'

/** Starts the logs that these domains lack, and returns a problem for each failure. Faults: chain/*. */
export async function beginLogs(
  chain: OpenChain,
  network: Network,
  domains: readonly string[],
): Promise<string[]> {
  if (domains.length === 0) return []
  const own = await ownDomains(chain, (await chain.usedWallet()).address.toLowerCase())
  // A domain without a site gets its first records from `inxt domain add`.
  const claims = own.filter(({ claim }) => domains.includes(claim.name) && claim.site !== noSite)
  const begin = async (claimed: OwnDomain): Promise<string[]> => {
    try {
      await beginLog(await sessionOn(chain, { network }, claimed))
      return []
    } catch (error) {
      if (!isFault(error)) throw error
      return [`${claimed.claim.name} could not be prepared for the partner: ${error.message}`]
    }
  }
  return (await mapConcurrently(claims, domainsAtOnce, begin)).flat()
}

/** The log has only an SOA record, so the domain and `www` keep showing the site of the claim. */
export async function beginLog(session: DomainSession): Promise<void> {
  const { zone } = session
  if (zone.log.hasZone || zone.log.settings.primary || (await recordsOf(session)).file !== undefined) return
  await zone.change(await session.author(), 'prepare for a partner', draft => beginZone(draft))
}
