// A subdomain is delegated by its parent at the edges. While that parent is still at another provider, resolvers do not
// see this delegation, and the subdomain has not moved either.

import { Resolver } from 'node:dns/promises'
import { isFault, withoutFault } from '../../base/fault.ts'
import { types } from '../../resolver/wire/codes.ts'
import { nameText, parseName } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import { dataOctets } from '../../resolver/wire/rdata.ts'
import type { ResourceRecord } from '../../resolver/wire/record.ts'
import { askParent, otherServersOf, type Parent } from './ask-parent.ts'
import type { DomainSession } from './domain-session.ts'
import type { OwnDomain } from './own-domains.ts'
import { askServers } from './scan-zone.ts'
import { claimsBeside } from './subdomains.ts'

/** Returns the delegation that resolvers follow now. `own` has the owner's domains. Fault net/unreachable. */
export async function parentInUse(session: DomainSession, own: readonly OwnDomain[]): Promise<Parent> {
  const parent = await askParent(session.zone.answering, session.zone.log.id)
  return await atOldProvider(
    session,
    parent,
    own.map(({ claim }) => claim),
  )
}

/**
 * Returns the delegation whose DS records a new signer must keep valid. A look-up sees none if one server of the old
 * provider has both the domain and its parent.
 */
export async function parentForSigning(
  session: DomainSession,
  warn: (text: string) => void,
): Promise<Parent> {
  const { domain, zone } = session
  const parent = await askParent(zone.answering, zone.log.id)
  if (parent.otherServers.length > 0) return parent
  // Some endpoints of open networks cannot list the events of an owner.
  const claims = (await claimsBeside(session).catch(withoutFault)) ?? []
  try {
    const inUse = await atOldProvider(session, parent, claims)
    return inUse.ds.length > 0 ? inUse : parent
  } catch (error) {
    if (!isFault(error, 'net/unreachable')) throw error
    warn(
      `the old provider does not say whether ${domain} is signed (${error.message}). If it is, run ` +
        `\`inxt domain dns sign ${domain} --with ADDRESS\` with its name server before the move.`,
    )
    return parent
  }
}

async function atOldProvider(
  { domain, zone }: DomainSession,
  parent: Parent,
  claims: readonly OwnDomain['claim'][],
): Promise<Parent> {
  if (parent.otherServers.length > 0) return parent
  const above = claims.filter(({ name }) => domain.endsWith(`.${name}`))
  for (const { name, owner } of above.sort((a, b) => b.name.length - a.name.length)) {
    const upper = await askParent(zone.answering, { domain: name, owner })
    if (upper.otherServers.length === 0) continue
    const servers = otherServersOf(upper)
    const apex = parseName(domain)
    const { referral } = await askServers(servers, apex, types.SOA)
    if (leadsToOwnHosts(referral, parent)) return parent
    const { records } = await askServers(servers, apex, types.DS)
    return {
      ...parent,
      isDelegated: false,
      ds: records.filter(({ type }) => type === types.DS).map(({ data }) => dataOctets(data)),
      otherServers: referral.length === 0 ? upper.otherServers : await addressesIn(referral),
    }
  }
  return parent
}

/** Whether the subdomain has moved before its parent, so that the old provider refers resolvers to the edges alone. */
export function leadsToOwnHosts(
  referral: readonly Pick<ResourceRecord, 'data'>[],
  { ownHosts }: Pick<Parent, 'ownHosts'>,
): boolean {
  const own = new Set(ownHosts.map(({ host }) => `${host}.`.toLowerCase()))
  const hosts = referral.flatMap(({ data }) => (data.kind === 'host' ? nameText(data.host) : []))
  return hosts.length > 0 && hosts.every(host => own.has(host.toLowerCase()))
}

/** Hosts without glue are left to the resolver of this machine. */
async function addressesIn(referral: readonly ResourceRecord[]): Promise<string[]> {
  const glue = referral.filter(({ type }) => type === types.A).map(({ data, type }) => dataText(data, type))
  if (glue.length > 0) return glue
  const resolver = new Resolver({ timeout: 2000, tries: 2 })
  const hosts = referral.flatMap(({ data }) => (data.kind === 'host' ? nameText(data.host) : []))
  return (await Promise.all(hosts.slice(0, 4).map(host => resolver.resolve4(host).catch(() => [])))).flat()
}
