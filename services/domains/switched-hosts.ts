// Finds the hosts whose visitors a proposed change would move from another server to the edges.

import { runInSlices } from '../../base/io/yield.ts'
import { parentHost } from '../../base/text/wildcard-names.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import { readChangeInSteps } from '../../resolver/changes/change.ts'
import type { ChangeLog, LogContent } from '../../resolver/changes/change-log.ts'
import { hasAddresses } from '../../resolver/changes/implied-records.ts'
import { relativeName } from '../../resolver/changes/record-sets.ts'
import type { SignedChange } from '../../resolver/changes/signed-change.ts'
import { ZoneRecords } from '../../resolver/changes/zone-records.ts'
import { nameText, parseName } from '../../resolver/wire/name.ts'
import { challengeLabel } from '../../resolver/zone/acme-challenges.ts'
import type { Names } from '../../resolver/zone/registered-names.ts'
import type { Claimant } from './change-logs.ts'
import { hostText } from './confirm-claims.ts'
import type { PartnerServers } from './domain-routes.ts'
import type { Domains } from './domains.ts'

export interface Proposal extends Claimant {
  readonly proposed: SignedChange
}

export interface SwitchedHost {
  /** Host name or wildcard. */
  readonly host: string
  /** Data of the zone's CAA records that govern the host after the change. */
  readonly caa: readonly string[]
  /** Why the edges cannot answer a DNS-01 challenge for the host. */
  readonly obstacle: string | undefined
}

interface SwitchSources {
  readonly domains: Domains
  readonly names: Pick<Names, 'site'>
  readonly partnerServers?: PartnerServers | undefined
  readonly isEdge: (address: string) => boolean
  /** The zone as it is served now. */
  readonly before: ZoneRecords | undefined
}

/** Stores nothing. Faults: access/denied, bytes/*. */
export async function findSwitchedHosts(proposal: Proposal, sources: SwitchSources): Promise<SwitchedHost[]> {
  const { domains, names, before, isEdge } = sources
  const { domain, owner } = proposal
  if (before === undefined || domains.confirmedOf(domain)?.claim.owner !== owner) return []
  const after = await logAfter(proposal, domains)
  if (after === undefined) return []
  const sites = { ...before.around.sites }
  for (const name of after.names.marked('SITE')) {
    const label = after.entriesOf(name, 'SITE')[0]!.data
    sites[label] = names.site(label)?.contentCid ?? ''
  }
  const hosts = [...new ZoneRecords(after, { ...before.around, sites }, false).sites]
    .filter(([name, label]) => sites[label] && !before.sites.has(name))
    .map(([name]) => nameText(name).slice(0, -1))
    // No authority issues for other names, such as those with an underscore.
    .filter(host => /^(\*\.)?[a-z0-9.-]+$/.test(host) && domains.parentOf(`_.${host}`) === domain)
    .map(host => ({ host, path: pathToApex(after, host) }))
    .filter(({ path }) => leadsElsewhere(before, path, isEdge))
  const foreign = hosts.length === 0 ? undefined : await foreignServers(domain, sources)
  if (foreign === undefined) return []
  return hosts.map(({ host, path }) => {
    const validated = host.startsWith('*.') ? path.slice(1) : path
    const caa = validated.map(name => after.entriesOf(name, 'CAA')).find(({ length }) => length > 0) ?? []
    const obstacle =
      foreign.length > 0
        ? `the name server ${foreign[0]} would not have the challenge`
        : delegatedChallenge(before.log, validated)
    return { host, caa: caa.map(({ data }) => data), obstacle }
  })
}

/** Returns undefined if the author may not make the change. The attempt to store it will say why. */
async function logAfter(proposal: Proposal, { logs }: Domains): Promise<ChangeLog | undefined> {
  const log = logs.get(proposal)
  const change = await runInSlices(readChangeInSteps(proposal.proposed))
  if ((log.refusalOf(change) ?? logs.rights.refusalOf(log, change)) !== undefined) return undefined
  const after = await runInSlices(
    log.addRead([change], signerOfText, logs.date(), logs.rights.ownersOf(log.id)),
  )
  return after.hasZone && !after.settings.primary ? after : undefined
}

/** Returns the relative names from `host` up to `@`. */
function pathToApex(log: ChangeLog, host: string): string[] {
  if (host === log.id.domain) return ['@']
  return [relativeName(parseName(host), log.apex), ...pathToApex(log, parentHost(host))]
}

const below = (label: string, name: string): string => (name === '@' ? label : `${label}.${name}`)

/** Whether a host has addresses of other servers, of its own or from a wildcard. */
function leadsElsewhere(
  zone: ZoneRecords,
  path: readonly string[],
  isEdge: SwitchSources['isEdge'],
): boolean {
  const candidates = [path[0]!, ...path.slice(1).flatMap(name => [below('*', name), name])]
  const source = candidates.find(name => zone.log.names.setsAt(name).length > 0)
  if (source === undefined || path.indexOf(source) > 0 || !hasAddresses(zone.log, source)) return false
  const found = zone.addressesOf([source])[0]?.[1]
  return found?.kind === 'servers'
    ? !found.servers.some(({ address }) => isEdge(address))
    : found === undefined
}

function delegatedChallenge(log: LogContent, path: readonly string[]): string | undefined {
  const challenge = below(challengeLabel, path[0]!)
  if (log.entriesOf(challenge, 'CNAME').length > 0) return `${challenge} has a CNAME record`
  const cut = [challenge, ...path.slice(0, -1)].find(name => log.entriesOf(name, 'NS').length > 0)
  return cut && `${cut} has NS records`
}

/** Returns the name servers beside the edges and their partners, or undefined if resolvers ask no edge yet. */
async function foreignServers(
  domain: string,
  { domains, partnerServers, isEdge }: SwitchSources,
): Promise<string[] | undefined> {
  const known = domains.confirmedOf(domain)?.delegation
  // The owner may have changed the name servers since the last look-up.
  const found = known?.pending?.kind === 'elsewhere' ? await domains.lookUp(domain) : known
  if (found?.kind !== 'delegated' || (found === known && known.pending !== undefined)) return undefined
  const others = found.hosts
    .filter(server => !domains.addressesBehindPair(hostText(server)) && !server.addresses.some(isEdge))
    .map(hostText)
  if (found !== known && others.length === found.hosts.length) return undefined
  return others.filter(server => !partnerServers?.includes(domain, server))
}
