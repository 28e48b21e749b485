// The edges that the owner of a domain trusts with its secrets, and the name servers that follow from them.

import { isPeerKey } from '../../base/edge-list.ts'
import { Fault } from '../../base/fault.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { isOfSameTeam } from '../../registry-contract/names/domain-rights.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { holderOf } from '../../registry-contract/names/team.ts'
import { admittedList, type ZoneSettings } from '../../resolver/changes/change.ts'
import type { Draft } from '../../resolver/changes/draft.ts'
import { countedEdges } from '../edges/registry-from-edges.ts'
import { addressesOf } from '../network/network-profile.ts'
import { chooseEdges } from '../trust/choose-edges.ts'
import { readTrust } from '../trust/read-trust.ts'
import { askParent } from './ask-parent.ts'
import { chooseAdmitted, storedListOf } from './choose-admitted.ts'
import type { DomainSession } from './domain-session.ts'
import { type Admitted, parseAdmission } from './give-secrets.ts'
import { nameServersToEnter } from './name-servers.ts'
import { teamOf } from './open-zone.ts'

/**
 * Returns the edges of `--edges`, or those that the domain admits already. On an open network, they are among those
 * that its site trusts, and `isNeeded` takes these for a domain without a list.
 * Faults: input/invalid, dns/bogus, and those of `requireTrust`.
 */
export async function admissionOf(
  session: DomainSession,
  typed: string | undefined,
  onWarning: (text: string) => void,
  isNeeded = false,
): Promise<Admitted | undefined> {
  const isPrivate = isPrivateNetwork(await addressesOf(session.network))
  if (isPrivate || (!isNeeded && (typed ?? session.zone.log.settings.edges) === undefined))
    return listOfZone(session, typed, onWarning)
  const chain = await session.chain()
  const { claim, label = '' } = await session.claim()
  const { owner } = await readName(chain.reader, chain.addresses, label)
  if (owner !== holderOf(claim) && !isOfSameTeam(await teamOf(chain, claim.owner), owner, claim)) {
    // The list of another owner must not decide who gets the keys of the domain.
    const isAll = (typed ?? session.zone.log.settings.edges) === 'all'
    const named = isAll ? (await chooseEdges(chain, session.domain, { edges: typed })).join() : typed
    return listOfZone(session, named, onWarning)
  }
  const choice = (await listOfZone(session, typed, onWarning)) ?? { edges: 'all' }
  const read = () => readTrust(chain, session.network.edges, label)
  let trust = await read()
  if (trust?.at === undefined) {
    await session.requireTrust(label, typed)
    trust = await read()
  }
  const trusted = trust?.at !== undefined || choice.edges === 'all' ? trust?.keys : undefined
  const others = choice.admitted?.filter(item => isPeerKey(item) && trusted?.includes(item) === false) ?? []
  if (typed === undefined || others.length === 0) return { ...choice, trusted }
  throw new Fault('input/invalid', `${label} does not trust the edge ${others[0]}`, {
    meaning: `Only the edges of its site get the keys of ${session.domain}.`,
    hint: `\`inxt trust ${label}\` shows them, and changes them with --edges.`,
  })
}

async function listOfZone(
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
    Object.assign(draft.extras, { edges: choice.edges }, choice.admitted && { admitted: choice.admitted })
}

/** Returns the name servers to enter at the registrar. */
export async function nameServersFor(session: DomainSession): Promise<NameServer[]> {
  const edges = admittedList(session.zone.log.settings)
  const chain = await session.chain()
  return nameServersToEnter(chain, (await session.claim()).claim, await countedEdges(chain), edges)
}
