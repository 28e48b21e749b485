// Keeps a change of a claim from taking the records of its domain away.

import { isFault } from '../../base/fault.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import type { Network } from '../network-profile.ts'
import { withRegisteredEdges } from '../registry-from-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { askParent } from './ask-parent.ts'
import { dependsOnEdges, requireMailKept } from './guard-domain.ts'
import { authorOf, openZone } from './open-zone.ts'
import { fileOnChain, keepFileInLog, servedRecords } from './served-records.ts'

interface Claimed {
  readonly claim: ClaimEntry
  readonly label?: string | undefined
}

/** The zone file on the chain belongs to the site, so a domain that moves to another site must name it in its log. */
export async function keepZoneOf(claimed: Claimed, chain: OpenChain, wallet: Wallet, network: Network) {
  const zone = await zoneOf(claimed, chain, network)
  const file = zone && (await fileOnChain(chain, zone.answering, claimed.label))
  if (zone && file?.zone === claimed.claim.name)
    await keepFileInLog(zone, await authorOf(chain, wallet, claimed), file)
}

/** Throws Fault `dns/drops-mail` if the edges are still the name servers of a domain with mail. */
export async function requireMailMoved(claimed: Claimed, chain: OpenChain, network: Network): Promise<void> {
  const zone = await zoneOf(claimed, chain, network)
  if (zone === undefined) return
  const { answering, log } = zone
  const { sets } = await servedRecords(log.id.domain, log, answering, () =>
    fileOnChain(chain, answering, claimed.label),
  )
  if (sets.some(({ type }) => type === 'MX') && dependsOnEdges(await askParent(answering, log.id)))
    requireMailKept(log.id.domain, sets, [], {
      hint: 'Change the name servers at the registrar first, or use --drop-mx if the domain needs no mail.',
    })
}

/** Returns undefined if no edge answers. A claim can be changed with the chain alone. */
export async function zoneOf({ claim }: Claimed, chain: OpenChain, network: Network) {
  try {
    return await openZone(chain, claim, (await withRegisteredEdges(network)).edges)
  } catch (error) {
    if (isFault(error)) return undefined
    throw error
  }
}
