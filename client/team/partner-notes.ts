// What `inxt domain check` says about partners: the problem `partner` of the edges.

import { printableText } from '../../base/text/printable-text.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import type { Network } from '../network-profile.ts'
import { type EdgeReport, edgeReports } from '../status.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

/** An open network has no partners, so its edges are not asked. */
export async function reportsOnPartners({ addresses }: OpenChain, network: Network): Promise<EdgeReport[]> {
  return isPrivateNetwork(addresses) ? await edgeReports(network) : []
}

/** `own` has the team's domains. A subject of the problem is one of them, or the name of a partner. */
export function partnerNotes(
  reports: readonly EdgeReport[],
  domain: string,
  own: readonly string[],
): string[] {
  const concerns = (subject: string): boolean => subject === domain || !own.includes(subject)
  const notes = reports
    .flatMap(({ status }) => status?.problems ?? [])
    .filter(({ kind, subjects = [domain] }) => kind === 'partner' && subjects.some(concerns))
    .map(({ what, hint }) => printableText(`${what}. ${hint}`))
  return [...new Set(notes)]
}
