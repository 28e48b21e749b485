// The NS and DS records of an old provider that a zone at the edges has for a subdomain at the same edges.
//
// The edges add their own DS record beside the old one. Without an old one, they withhold theirs for as long as the
// NS records can lead resolvers to that provider (services/domains/child-zones.ts).

import { isFault, withoutFault } from '../../base/fault.ts'
import { typedLine } from '../../base/io/shell.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import type { Entry, Signing } from '../../resolver/changes/change.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { otherServers } from '../../resolver/changes/delegations.ts'
import { dataOfEntry } from '../../resolver/changes/record-sets.ts'
import { securityOf } from '../../resolver/delegation/evaluate-claims.ts'
import { dataOf } from '../../resolver/dnssec/canonical-form.ts'
import { types } from '../../resolver/wire/codes.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import { dataOctets } from '../../resolver/wire/rdata.ts'
import { labelOf } from '../edges/account-lists.ts'
import { nameServersFor } from './admit-edges.ts'
import { askParent, type Parent } from './ask-parent.ts'
import { changeZone } from './change-zone.ts'
import type { DomainSession } from './domain-session.ts'
import { keyOctets } from './guard-domain.ts'
import { parentAmong, sessionOn } from './own-domains.ts'
import { claimsBeside } from './subdomains.ts'

type Keys = Pick<Signing, 'keys' | 'otherKeys'>

export interface OldDelegation {
  /** The subdomain, relative to the parent. */
  readonly name: string
  readonly ns: readonly Entry[]
  readonly ds: readonly Entry[]
  /** Until then, resolvers may have NS records that the parent no longer has. In seconds since the epoch. */
  readonly cachedUntilS: number
}

/** What the owner of a subdomain has to know about a parent at the same edges. */
export interface ParentZone {
  readonly domain: string
  readonly hasMoved: boolean
  /** Commands that remove the parent's records for the old provider, in their order. */
  readonly removals: readonly string[]
}

const nameIn = (parent: string, domain: string): string => domain.slice(0, -parent.length - 1)

/** Returns the data of those of `ds` that only the other provider's keys match. */
export function dsOfOtherProvider(domain: string, ds: readonly Uint8Array[], signing: Keys): string[] {
  const theirs = keyOctets(signing.otherKeys.filter(key => !signing.keys.includes(key)))
  return ds
    .filter(rdata => securityOf(parseName(domain), [rdata], theirs) === 'secure')
    .map(rdata => dataText(dataOf(types.DS, rdata), types.DS))
}

/** `servers` are the names of the edges for the subdomain. */
export function oldDelegationIn(
  parent: Pick<ChangeLog, 'id' | 'entriesOf' | 'loggedSet'>,
  domain: string,
  servers: readonly NameServer[],
  signing: Keys,
): OldDelegation {
  const name = nameIn(parent.id.domain, domain)
  const hosts = servers.map(({ host, addresses }) => ({ name: parseName(host), addresses }))
  const isOld = (entry: Entry): boolean =>
    dsOfOtherProvider(domain, [dataOctets(dataOfEntry('DS', entry))], signing).length > 0
  const { writes = [] } = parent.loggedSet({ name, type: 'NS' }) ?? {}
  const expiries = writes.flatMap(({ change, write }) =>
    otherServers(write.before ?? [], hosts).map(({ ttlS }) => change.at / 1000 + ttlS),
  )
  return {
    name,
    ns: otherServers(parent.entriesOf(name, 'NS'), hosts),
    ds: parent.entriesOf(name, 'DS').filter(isOld),
    cachedUntilS: Math.max(0, ...expiries),
  }
}

export function removalsOf(parent: string, { name, ns, ds }: OldDelegation): string[] {
  const present = [...(ns.length > 0 ? ['NS'] : []), ...(ds.length > 0 ? ['DS'] : [])]
  return present.map(type => typedLine(['inxt', 'domain', 'dns', 'remove', parent, name, type]))
}

/** Opens the closest zone above the domain that its team or owner has. Faults: chain/*, and those of `sessionOn`. */
export async function openParentZone(session: DomainSession): Promise<DomainSession | undefined> {
  const claims = new Map((await claimsBeside(session)).map(claim => [claim.name, claim]))
  const claim = claims.get(parentAmong(session.domain, claims) ?? '')
  if (claim === undefined) return undefined
  const chain = await session.chain()
  const { rpc, addresses } = chain
  const label = (await readTeam(rpc, addresses))?.labelOf(claim.site) ?? (await labelOf(chain, claim.site))
  const above = await sessionOn(chain, session, { claim, label })
  return above.zone.log.hasZone ? above : undefined
}

/** Returns undefined unless the edges serve the zone above a signed domain, and the account can read it. */
export async function describeParentZone(session: DomainSession): Promise<ParentZone | undefined> {
  const { signing } = session.zone.log.settings
  const above = signing ? await openParentZone(session).catch(withoutFault) : undefined
  if (!signing || above === undefined) return undefined
  const { isServed, isDelegated } = await askParent(above.zone.answering, above.zone.log.id)
  if (!isServed) return undefined
  const old = oldDelegationIn(above.zone.log, session.domain, await nameServersFor(session), signing)
  return { domain: above.domain, hasMoved: isDelegated, removals: removalsOf(above.domain, old) }
}

/**
 * Copies the DS records that the old provider serves for a subdomain into its parent at the edges. Exports often lack
 * them, and the subdomain would lose DNSSEC when the parent moves.
 */
export async function keepOldDs(
  session: DomainSession,
  parent: Parent,
  warn: (text: string) => void,
): Promise<void> {
  const { domain, zone } = session
  const { signing } = zone.log.settings
  const served = signing ? dsOfOtherProvider(domain, parent.ds, signing) : []
  if (!signing || served.length === 0) return
  const claims = (await claimsBeside(session).catch(withoutFault)) ?? []
  const upper = parentAmong(domain, new Set(claims.map(({ name }) => name)))
  if (upper === undefined) return
  const name = nameIn(upper, domain)
  try {
    const above = await openParentZone(session)
    if (above === undefined || oldDelegationIn(above.zone.log, domain, [], signing).ds.length > 0) return
    const { ttlS } = above.zone.log.entriesOf(name, 'NS')[0] ?? signing
    await changeZone(above, `keep the DS records of ${domain}`, draft => {
      for (const data of served) draft.add(name, 'DS', { ttlS, data })
    })
    warn(`${upper} lacked the DS records that the old provider serves for ${domain}, so they were added`)
  } catch (error) {
    if (!isFault(error)) throw error
    const commands = served.map(
      data => `\`${typedLine(['inxt', 'domain', 'dns', 'add', upper, name, 'DS', data])}\``,
    )
    warn(
      `${domain} loses DNSSEC if ${upper} moves without its DS records, which could not be added ` +
        `(${error.message}). Run ${commands.join(' and ')}.`,
    )
  }
}
