// The sites that an account may publish, with their domains.

import { domainsClaimedBy, namesHeldBy } from '../registry-contract/io/wallet/held-names.ts'
import { holderOf } from '../registry-contract/names/team.ts'
import { cidOf, followsText } from './publish/point-name.ts'
import { listClaims } from './registry-from-edges.ts'
import type { OpenChain } from './wallet/chain-access.ts'

export interface OwnSite {
  readonly name: string
  /** It is false for a delegate, who may publish but not transfer the name. */
  readonly isOwner: boolean
  /** The time is in ms since the epoch. */
  readonly expiresAt: number
  /** It is null if the name has no live version. */
  readonly cid: string | null
  /** A site that follows a source has no CID on chain, and says so here. */
  readonly follows?: string | undefined
  /** The account has claimed these domains for this site. */
  readonly domains: readonly string[]
}

/** Faults of the chain. */
export async function ownSites(chain: OpenChain, account: string): Promise<OwnSite[]> {
  const { rpc, addresses } = chain
  const owner = account.toLowerCase()
  const [names, claimed] = await Promise.all([
    namesHeldBy(chain, owner),
    domainsClaimedBy(rpc, addresses, owner),
  ])
  const domains = await Promise.all(
    claimed.map(async domain => {
      const own = (await listClaims(chain, domain)).find(({ claim }) => holderOf(claim) === owner)
      return { domain, site: own?.claim.site }
    }),
  )
  return names.map(({ label, node, owner: holder, expiresAt, contenthash }) => ({
    name: label,
    isOwner: holder === owner,
    expiresAt,
    cid: cidOf(contenthash) ?? null,
    ...(followsText(contenthash) && { follows: followsText(contenthash) }),
    domains: domains.flatMap(({ domain, site }) => (site === node ? [domain] : [])),
  }))
}
