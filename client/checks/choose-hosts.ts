// Chooses the sites and domains whose path is checked. A large network gets a sample, so that the check stays quick.

import { withoutFault } from '../../base/fault.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { impliedRecords } from '../../resolver/changes/implied-records.ts'
import type { RecordSet } from '../../resolver/changes/record-sets.ts'
import { readDomainStates } from '../domains/domain-states.ts'
import { hostOf } from '../domains/guard-domain.ts'
import { openZone } from '../domains/open-zone.ts'
import { ownDomainsIn } from '../domains/own-domains.ts'
import { sitesByName } from '../domains/site-hosts.ts'
import { domainsClaimedBy } from '../edges/account-lists.ts'
import { inBatches } from '../edges/in-batches.ts'
import { listClaims } from '../edges/registry-from-edges.ts'
import type { EdgeReport } from '../edges/status.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

/** A host, and the name of the site that it shows. */
export interface Target {
  readonly host: string
  readonly site?: string | undefined
  /** The host is visited only if it resolves to an edge. */
  readonly isGuess?: boolean
  /** Set if the site has no live version. */
  readonly isOffline?: boolean
}

export interface ChosenDomain {
  readonly domain: string
  readonly claims: readonly (Pick<ClaimEntry, 'token' | 'owner' | 'isAdded'> & {
    readonly site: string | undefined
    /** The hosts that show a site, if the records were read. */
    readonly hosts?: readonly Target[] | undefined
  })[]
}

export interface ChosenHosts {
  /** The names of sites with a version. */
  readonly sites: readonly string[]
  readonly domains: readonly ChosenDomain[]
  /** Total number of domains in the network; `domains` may be a sample. */
  readonly domainCount: number
  /** Set if the endpoint does not list the domains of the site. */
  readonly areDomainsUnknown?: boolean
}

type Claimed = { readonly claim: ClaimEntry; readonly label: string | undefined }

export const noHosts: ChosenHosts = { sites: [], domains: [], domainCount: 0 }

/** Anybody can add a claim, so a domain that is claimed for several sites says nothing about any of them. */
function onlySiteOf({ claims }: ChosenDomain): string | undefined {
  const [site, ...rivals] = new Set(claims.flatMap(({ site }) => site ?? []))
  return rivals.length === 0 ? site : undefined
}

/** Returns the named host, or else a few with different sites. The domain and its `www` are always among them. */
export function targetsOf(chosen: ChosenDomain, namedHost?: string): Target[] {
  const { domain, claims } = chosen
  const site = onlySiteOf(chosen)
  const known =
    (claims.length === 1 ? claims[0]!.hosts : undefined) ??
    (site === undefined ? [] : [{ host: domain, site }])
  const find = (host: string) => known.find(one => one.host === host)
  if (namedHost !== undefined) return [find(namedHost) ?? { host: namedHost }]
  const usual = [domain, `www.${domain}`].map(host => find(host) ?? { host, isGuess: true })
  const ofEachSite = [...Map.groupBy(known, one => one.site).values()].map(([first]) => first!)
  return [...new Set([...usual, ...ofEachSite, ...known])].slice(0, sitesMax)
}

const sitesMax = 8
/** Maximum domains that an edge looks up for one caller at once. */
const domainsMax = 16
/** Domains of a sample whose records are read. Each costs a download of its zone. */
const zonesMax = 4

/** Returns the hosts for which an edge reports a problem. */
export function suspectsIn(reports: readonly EdgeReport[], suffix: string): string[] {
  return reports.flatMap(({ status }) => [
    ...(status?.certificates.problems.map(({ host }) => host) ?? []),
    ...(status?.domains.problems.map(({ domain }) => domain) ?? []),
    ...(status?.problems ?? []).flatMap(({ kind, subjects = [] }) =>
      subjects.map(subject => (kind === 'errors' ? `${subject}.${suffix}` : subject)),
    ),
  ])
}

/**
 * Chooses the suspects, and `size` further sites and domains. The sites of an open network belong to other people, so
 * none is chosen there. Faults of the chain.
 */
export async function sampleHosts(
  chain: OpenChain,
  suspects: readonly string[],
  size = sitesMax,
): Promise<ChosenHosts> {
  const team = await readTeam(chain.rpc, chain.addresses)
  if (team === undefined) return noHosts
  const isSuspect = (host: string): boolean => suspects.includes(host)
  const isSuspectSite = (label: string): boolean => isSuspect(`${label}.${chain.addresses.suffix}`)
  const siteCount = Math.min(sitesMax, size + team.labels().filter(isSuspectSite).length)
  const labels = sample(team.labels(), 2 * siteCount, isSuspectSite)
  const claims = Map.groupBy(team.readableClaims(), ({ name }) => name)
  const all = [...claims.keys()]
  const names = sample(all, Math.min(domainsMax, size + all.filter(isSuspect).length), isSuspect)
  const chooseIn = async (domain: string, i: number): Promise<ChosenDomain> => {
    const claimed = claims.get(domain)!.map(claim => ({ claim, label: team.labelOf(claim.site) }))
    return { domain, claims: await inBatches(claimed, one => claimWithTargets(chain, one, i < zonesMax)) }
  }
  const [published, domains] = await Promise.all([
    publishedAmong(chain, labels),
    Promise.all(names.map(chooseIn)),
  ])
  const sites = labels.filter(label => published.includes(label)).slice(0, siteCount)
  return { sites, domains, domainCount: claims.size }
}

/** Returns one site with its domains, as far as the endpoint lists them. Faults of the chain. */
export async function hostsOfSite(chain: OpenChain, site: string): Promise<ChosenHosts> {
  const { rpc, reader, addresses } = chain
  const [{ node, owner }, team] = await Promise.all([
    readName(reader, addresses, site),
    readTeam(rpc, addresses),
  ])
  const claimsOfOwner = async (): Promise<ClaimEntry[]> => {
    const names = await domainsClaimedBy(chain, owner)
    return (await inBatches(names, name => listClaims(chain, name))).flat().map(({ claim }) => claim)
  }
  const all = team?.claims() ?? (await claimsOfOwner().catch(withoutFault))
  const own = all?.filter(claim => claim.site === node) ?? []
  const domains = own
    .slice(0, domainsMax)
    .map(({ name, token, owner, isAdded }) => ({ domain: name, claims: [{ token, owner, isAdded, site }] }))
  return { sites: [site], domains, domainCount: own.length, areDomainsUnknown: all === undefined }
}

/** Returns every host of the wallet's domains that shows the site, also by a SITE record. Faults of the chain. */
export async function hostsShowing(chain: OpenChain, site: string) {
  const team = await readTeam(chain.rpc, chain.addresses)
  const domains = await ownDomainsIn(chain, team, (await chain.usedWallet()).address.toLowerCase())
  const claims = domains.map(({ claim }) => claim)
  const states = await readDomainStates(chain.edges, claims).catch(withoutFault)
  let isComplete = team?.isPartial !== true
  const hosts = await inBatches(domains, async claimed => {
    const { claim, label } = claimed
    if (label !== site && states?.get(claim.name)?.sites?.includes(site) === false) return []
    const sets = await readSets(chain, claimed).catch(withoutFault)
    isComplete &&= sets !== undefined
    return [...sitesByName(claim.name, sets ?? [])].flatMap(([name, shown = label]) =>
      shown === site ? hostOf(name, claim.name) : [],
    )
  })
  return { hosts: hosts.flat(), isComplete }
}

/** Faults of the chain. */
export async function hostsOfDomain(chain: OpenChain, domain: string, host?: string): Promise<ChosenHosts> {
  const claims = await inBatches(await listClaims(chain, domain), one =>
    claimWithTargets(chain, one, true, host),
  )
  return { sites: [], domains: [{ domain, claims }], domainCount: 1 }
}

/** Keeps only the hosts that will be visited, and marks those whose site is offline. Faults of the chain. */
async function claimWithTargets(chain: OpenChain, claimed: Claimed, readsZone: boolean, namedHost?: string) {
  const domain = claimed.claim.name
  const sets = readsZone ? await readSets(chain, claimed).catch(withoutFault) : undefined
  const claim = await claimWithHosts(chain, claimed, sets)
  const hosts = claim.hosts ?? [{ host: domain, site: claimed.label, isGuess: claim.site === undefined }]
  const targets = targetsOf({ domain, claims: [{ ...claim, hosts }] }, namedHost).filter(({ site }) => site)
  const sites = targets.map(({ site }) => site!)
  const live = await publishedAmong(chain, sites)
  return { ...claim, hosts: targets.map(one => ({ ...one, isOffline: !live.includes(one.site!) })) }
}

/** `sets` is undefined for a caller who may not read the records. Faults of the chain. */
export async function claimWithHosts(
  chain: OpenChain,
  { claim, label }: Claimed,
  sets: readonly RecordSet[] | undefined,
): Promise<ChosenDomain['claims'][number]> {
  const [site] = await publishedAmong(chain, label === undefined ? [] : [label])
  const hosts = [...sitesByName(claim.name, sets ?? [])]
    // The owner may have removed the `www` that the claim implies.
    .map(([name, shown]) => ({
      host: hostOf(name, claim.name),
      site: shown ?? site,
      isGuess: !shown && name !== '@',
    }))
    .filter(target => target.site !== undefined && !target.host.startsWith('*'))
  return { ...claim, site, hosts: sets && hosts }
}

async function readSets(chain: OpenChain, { claim, label }: Claimed): Promise<readonly RecordSet[]> {
  // `inxt rule` loads this module for every site, and many have no domain.
  const { fileOnChain, servedRecords } = await import('../domains/served-records.ts')
  const { log } = await openZone(chain, claim, chain.edges)
  const onChain = () => fileOnChain(chain, chain.edges, label)
  const { sets, file } = await servedRecords(claim.name, log, chain.edges, onChain)
  return file === undefined ? [...sets, ...impliedRecords(log, label)] : sets
}

async function publishedAmong(
  { reader, addresses }: OpenChain,
  labels: readonly string[],
): Promise<string[]> {
  const read = [...new Set(labels)].map(async label => {
    const { contenthash, expiresAt } = await readName(reader, addresses, label)
    return contenthash !== '0x' && expiresAt > Date.now() ? label : []
  })
  return (await Promise.all(read)).flat()
}

/** Suspects come first. The others are taken at even steps, so that two runs check the same ones. */
export function sample(all: readonly string[], count: number, isSuspect: (one: string) => boolean): string[] {
  const sorted = all.toSorted()
  const step = Math.ceil(sorted.length / count)
  return [...new Set([...sorted.filter(isSuspect), ...sorted.filter((_, i) => i % step === 0)])].slice(
    0,
    count,
  )
}
