// What `inxt domain check` says about partners: changes at the registrar, and the problem `partner`.

import { printableText } from '../../base/text/printable-text.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { type EdgeReport, edgeReports } from '../edges/status.ts'
import type { Network } from '../network/network-profile.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

/** An open network has no partners, so its edges are not asked. */
export async function reportsOnPartners({ addresses }: OpenChain, network: Network): Promise<EdgeReport[]> {
  return isPrivateNetwork(addresses) ? await edgeReports(network) : []
}

/**
 * `advice` has the changes that the registrar of one domain needs. They must wait until the domain is delegated to the
 * edges. The reports of the edges may concern another domain, so they are only notes.
 */
export function partnerFindings(
  reports: readonly EdgeReport[],
  advice: readonly string[],
  isDelegated: boolean,
): { problems: string[]; notes: string[] } {
  const reported = reports
    .flatMap(({ status }) => status?.problems ?? [])
    .filter(({ kind }) => kind === 'partner')
    .map(({ what, hint }) => `${what}. ${hint}`)
  const notes = [...new Set(reported)].map(text => printableText(text))
  const changes = advice.map(text => printableText(text))
  if (isDelegated) return { problems: changes, notes }
  const later = changes.map(text => `${text} Do that when you change the name servers.`)
  return { problems: [], notes: [...later, ...notes] }
}
