// The edges that the owner of a domain trusts with its secrets, and the name servers that follow from them.

import { Fault } from '../../base/fault.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { admittedList, type ZoneSettings } from '../../resolver/changes/change.ts'
import type { Draft } from '../../resolver/changes/draft.ts'
import { countedEdges } from '../edges/registry-from-edges.ts'
import { addressesOf } from '../network/network-profile.ts'
import { askParent } from './ask-parent.ts'
import { chooseAdmitted, storedListOf } from './choose-admitted.ts'
import type { DomainSession } from './domain-session.ts'
import { type Admitted, parseAdmission } from './give-secrets.ts'
import { nameServersToEnter } from './name-servers.ts'

/**
 * Returns the edges of `--edges`, or those that the domain admits already. A private network admits all its edges.
 * Faults: input/invalid, dns/bogus.
 */
export async function admissionOf(
  session: DomainSession,
  typed: string | undefined,
  onWarning: (text: string) => void,
): Promise<Admitted | undefined> {
  const { log } = session.zone
  const { edges: before, admitted } = log.settings
  const named = typed === undefined ? undefined : parseAdmission(typed)
  if (named === 'all') return { edges: named }
  // A key of the domain cannot change the list.
  if (named === undefined && (typeof before !== 'object' || session.key !== undefined)) {
    const edges = before ?? (isPrivateNetwork(await addressesOf(session.network)) ? 'all' : undefined)
    return edges && { edges, admitted }
  }
  const stored = storedListOf(log)
  const chosen = await chooseAdmitted(await session.chain(), named, stored, onWarning)
  if (named === undefined) return chosen
  await requireNameServers(session, chosen.edges as readonly string[])
  const kept = [chosen.edges, chosen.admitted ?? []].flat()
  if (before === 'all' || stored.items.some(item => !kept.includes(item)))
    onWarning('Edges that are no longer admitted know the current secrets. Replace the keys of the domain.')
  return chosen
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
export function admit(draft: Draft, choice: Admitted | undefined): void {
  const textOf = ({ edges, admitted }: ZoneSettings): string => `${edges} ${admitted}`
  if (choice !== undefined && textOf(choice) !== textOf(draft.log.settings))
    Object.assign(draft.extras, choice)
}

/** Returns the name servers to enter at the registrar. */
export async function nameServersFor(session: DomainSession): Promise<NameServer[]> {
  const edges = admittedList(session.zone.log.settings)
  const chain = await session.chain()
  return nameServersToEnter(chain, (await session.claim()).claim, await countedEdges(chain), edges)
}
