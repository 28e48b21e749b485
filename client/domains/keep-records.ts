// Keeps a change of a claim from taking the records of its domain away.

import { Fault, isFault } from '../../base/fault.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { withRegisteredEdges } from '../edges/registry-from-edges.ts'
import type { Network } from '../network/network-profile.ts'
import { cidOf } from '../publish/point-name.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { askParent } from './ask-parent.ts'
import { type Advice, dependsOnEdges, requireReadable, uncheckedMail } from './guard-domain.ts'
import { requireMailKept } from './guard-mail.ts'
import { authorOf, openZone } from './open-zone.ts'
import { readPublishedFile } from './published-file.ts'
import { fileOnChain, keepFileInLog, servedRecords } from './served-records.ts'
import { requireMailOfOthers } from './zone-mail.ts'

interface Claimed {
  readonly claim: ClaimEntry
  readonly label?: string | undefined
}

/**
 * The zone file on the chain belongs to the site, so a domain that moves to another site must name it in its log.
 * Faults if that file or the log cannot be read: net/unreachable, edge/failed, content/missing.
 */
export async function keepZoneOf(claimed: Claimed, chain: OpenChain, wallet: Wallet, network: Network) {
  const { claim, label } = claimed
  if (label === undefined) return
  const root = cidOf((await readName(chain.reader, chain.addresses, label)).zonehash)
  if (root === undefined) return
  const advice = {
    meaning: `The zone file of ${label} may have its records, which would be lost. The domain was not moved.`,
    hint: 'Try again when `inxt status` shows the edges, or release the domain with --drop-mx and claim it again.',
  }
  const zone = await zoneOf(claimed, chain, network, advice)
  if (zone === undefined || zone.log.hasZone) return
  const file = await readPublishedFile(zone.answering, root)
  if (!zone.log.settings.published) requireReadable(claim.name, file, advice)
  if (file.zone === claim.name) await keepFileInLog(zone, await authorOf(chain, wallet, claimed), file)
}

/**
 * Throws Fault `dns/drops-mail` if the edges are still the name servers of a domain with mail. Faults if that is
 * unknown: net/unreachable, edge/failed, content/missing.
 */
export async function requireMailMoved(claimed: Claimed, chain: OpenChain, network: Network): Promise<void> {
  const zone = await zoneOf(claimed, chain, network, uncheckedMail)
  if (zone === undefined) return
  const { answering, log } = zone
  const { domain } = log.id
  const { sets, file } = await servedRecords(domain, log, answering, () =>
    fileOnChain(chain, answering, claimed.label),
  )
  requireReadable(domain, file, uncheckedMail)
  if (sets.length === 0) return
  const parent = await askParent(answering, log.id)
  if (parent.isUnanswered && sets.some(({ type }) => type === 'MX'))
    throw new Fault('net/unreachable', `no edge answers with the name servers of ${domain}`, uncheckedMail)
  if (!dependsOnEdges(parent)) return
  requireMailKept(
    { domain, before: sets, after: [] },
    {
      hint: 'Change the name servers at the registrar first.',
      terminalHint: 'Or use --drop-mx if the domain needs no mail.',
    },
  )
  await requireMailOfOthers({ ...log.id, network, chain: async () => chain }, sets, [])
}

/** Returns undefined if the edges know no such claim, and so serve nothing for it. Faults as `openZone`. */
export async function zoneOf({ claim }: Claimed, chain: OpenChain, network: Network, advice: Advice = {}) {
  try {
    return await openZone(chain, claim, (await withRegisteredEdges(network)).edges)
  } catch (cause) {
    if (!isFault(cause)) throw cause
    if (cause.code === 'name/invalid') return undefined
    const what = `the records of ${claim.name} cannot be read: ${cause.message}`
    throw new Fault(cause.code, what, { ...advice, cause })
  }
}
