// The edges that the owner of a domain trusts with its secrets, and the name servers that follow from them.

import { Fault } from '../../base/fault.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import type { Draft } from '../../resolver/changes/draft.ts'
import { listEdges } from '../edges/registry-from-edges.ts'
import { addressesOf } from '../network/network-profile.ts'
import { askParent } from './ask-parent.ts'
import type { DomainSession } from './domain-session.ts'
import { type Admission, parseAdmission } from './give-secrets.ts'
import { nameServersToEnter } from './name-servers.ts'

/**
 * Returns the edges of `--edges`, or those that the domain admits already. A private network admits all its edges.
 * Faults: input/invalid, dns/bogus.
 */
export async function admissionOf(
  session: DomainSession,
  typed: string | undefined,
  onWarning: (text: string) => void,
): Promise<Admission | undefined> {
  const { edges: before } = session.zone.log.settings
  if (typed === undefined)
    return before ?? (isPrivateNetwork(await addressesOf(session.network)) ? 'all' : undefined)
  const addresses = parseAdmission(typed)
  if (addresses === 'all') return addresses
  await requireNameServers(session, addresses)
  if (before === 'all' || before?.some(address => !addresses.includes(address)))
    onWarning('Edges that are no longer admitted know the current secrets. Replace the keys of the domain.')
  return addresses
}

/** A name server without the zone-signing key could not answer. */
async function requireNameServers(
  { zone, network, domain }: DomainSession,
  admitted: readonly string[],
): Promise<void> {
  const { hosts, ds, isDelegated } = await askParent(zone.answering, zone.log.id)
  const isLeftOut = (address: string): boolean =>
    !admitted.includes(address) && network.edges.some(edge => edge.address === address)
  const left =
    isDelegated && ds.length > 0 ? hosts.flatMap(({ addresses }) => addresses.filter(isLeftOut)) : []
  if (left.length === 0) return
  throw new Fault(
    'dns/bogus',
    `${left.join(', ')} would not be admitted, but serves as a name server of ${domain}`,
    {
      hint: 'Admit it too, or change the name servers at the registrar first.',
    },
  )
}

/** Adds the admitted edges to a change if they differ from those of the log. */
export function admit(draft: Draft, edges: Admission | undefined): void {
  if (edges !== undefined && `${edges}` !== `${draft.log.settings.edges}`) draft.extras.edges = edges
}

/** Returns the name servers to enter at the registrar. */
export async function nameServersFor(session: DomainSession): Promise<NameServer[]> {
  const { edges } = session.zone.log.settings
  const chain = await session.chain()
  return nameServersToEnter(chain, (await session.claim()).claim, await listEdges(chain), edges)
}
