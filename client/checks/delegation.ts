// The records that delegate the suffix to its edges, and how the parent zone differs from them.

import { Resolver } from 'node:dns/promises'
import type { RegisteredEdge } from '../../base/api/edge.ts'
import { isPublicName, isServerOfSuffix, tokenPattern } from '../../base/name-server-pair.ts'
import { serverName } from '../../base/text/server-host.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { createDelegationLookup } from '../../resolver/delegation/io/look-up-delegation.ts'
import type { LookupResult } from '../../resolver/delegation/iterative-lookup.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { type CheckResult, failed, ok, warning } from './check-result.ts'
import { type GlueChange, glueAdvice, glueChanges, glueFault } from './glue.ts'

type Edge = Pick<RegisteredEdge, 'peerKey' | 'addresses' | 'dnsPort'>

export interface DelegationCheck {
  /** Records missing from the parent zone, as zone file lines. */
  readonly missing: readonly string[]
  /** Records in the parent zone that point to no edge. */
  readonly outdated: readonly string[]
  /** Why the parent zone could not be read. All records then count as missing. */
  readonly unclear?: string
  /** True if no name server in the parent zone can be an edge, so resolvers find none. */
  readonly isCutOff?: boolean
  /** Number of name servers in the parent zone that answer. Only an open network has it. */
  readonly workingCount?: number
  /** Addresses of name servers that have left the network and still answer. Set only if no other one works. */
  readonly leftServers?: readonly string[]
  /** Set if the edges serve the parent zone. They keep its records themselves, so only its glue can be wrong. */
  readonly ownParent?: {
    readonly domain: string
    readonly glue: readonly GlueChange[]
    readonly fault?: string
  }
}

interface ZoneAbove {
  readonly domain: string
  readonly servers: readonly NameServer[]
}

/** `above` is the closest zone above the suffix whose name servers are known, unless that is a top-level domain. */
export type SuffixParent = LookupResult & { readonly above?: ZoneAbove | undefined }

/** Name servers that fit in a 512-octet response with their addresses. RFC 1034 §4.1 requires two. */
export const serversMax = 6

export const hostOf = (suffix: string, { peerKey }: Pick<Edge, 'peerKey'>): string =>
  `${serverName(peerKey)}.ns.${suffix}`

/**
 * Chooses among the edges at port 53, because resolvers look for name servers nowhere else. The hosts that are
 * `delegated` already come first.
 */
export function nameServersOf(
  suffix: string,
  edges: readonly Edge[],
  delegated: readonly string[] = [],
): NameServer[] {
  const isDelegated = ({ host }: NameServer): number => Number(delegated.includes(host))
  return edges
    .filter(({ dnsPort }) => dnsPort === 53)
    .map(edge => ({ host: hostOf(suffix, edge), addresses: edge.addresses }))
    .sort((a, b) => isDelegated(b) - isDelegated(a))
    .slice(0, Math.max(serversMax, delegated.length))
}

/**
 * Returns edges that are unfit as new name servers, because DNS does not name them. `serving` has the addresses that
 * it names, and is empty if they are unknown.
 */
export function unfitEdges(edges: readonly Edge[], serving: readonly string[]): Edge[] {
  const unfit = edges.filter(({ addresses }) => !addresses.some(address => serving.includes(address)))
  return unfit.length < edges.length ? unfit : []
}

export interface DelegationRecord {
  /** With the final dot, as is the data of an NS record. */
  readonly name: string
  readonly type: 'NS' | 'A' | 'AAAA'
  readonly ttlS: number
  readonly data: string
}

export function recordsOf(suffix: string, servers: readonly NameServer[], ttlS: number): DelegationRecord[] {
  const hosts = servers.map(
    ({ host }): DelegationRecord => ({ name: `${suffix}.`, type: 'NS', ttlS, data: `${host}.` }),
  )
  const glue = servers.flatMap(({ host, addresses }) =>
    addresses.map(
      (data): DelegationRecord => ({ name: `${host}.`, type: data.includes(':') ? 'AAAA' : 'A', ttlS, data }),
    ),
  )
  return [...hosts, ...glue]
}

export const recordLine = ({ name, ttlS, type, data }: DelegationRecord): string =>
  `${name} ${ttlS} IN ${type} ${data}`

export function delegationRecords(suffix: string, servers: readonly NameServer[], ttlS = 86_400): string[] {
  return recordsOf(suffix, servers, ttlS).map(recordLine)
}

export function tooFewText(suffix: string, workingCount: number): string {
  return `the parent zone of ${suffix} lists ${workingCount === 0 ? 'no' : 'only one'} name server that works`
}

export function onlyLeftText(suffix: string, addresses: readonly string[]): string {
  return `only name servers that have left the network answer for ${suffix}: ${addresses.join(', ')}`
}

export const keepRunningHint = 'Keep them running until the parent zone lists an edge that works.'

/** Queries the parent zone's servers directly, starting at the `roots`, so that no cache delays the result. */
export async function checkDelegation(
  suffix: string,
  edges: readonly Edge[],
  roots: readonly string[],
): Promise<DelegationCheck> {
  return compareDelegation(suffix, edges, await readParent(suffix, roots))
}

export async function readParent(suffix: string, roots: readonly string[]): Promise<SuffixParent> {
  const { find } = createDelegationLookup({ roots, timeoutMs: 2000, totalMs: 10_000 })
  const [finding, above] = await Promise.all([find(suffix), findZoneAbove(suffix, find)])
  return { ...finding, above }
}

export async function findZoneAbove(
  suffix: string,
  find: (domain: string) => Promise<LookupResult>,
): Promise<ZoneAbove | undefined> {
  const labels = suffix.split('.')
  let closest: ZoneAbove | undefined
  for (let count = 2; count < labels.length; count++) {
    const domain = labels.slice(-count).join('.')
    const found = await find(domain)
    if (found.kind === 'unclear') break
    if (found.kind !== 'delegated') continue
    const servers = found.hosts.map(({ name, addresses }) => ({
      host: nameText(name).slice(0, -1),
      addresses,
    }))
    closest = { domain, servers }
  }
  return closest
}

/** Returns the zone above the suffix if the edges are its only name servers. */
export function parentAtEdges(
  suffix: string,
  edges: readonly Edge[],
  { above }: SuffixParent,
): ZoneAbove | undefined {
  const isOwn = (server: NameServer): boolean =>
    isServerOfSuffix(server.host, suffix) || leadsTo(edges, server)
  return above?.servers.every(isOwn) ? above : undefined
}

const leadsTo = (edges: readonly Edge[], { addresses }: NameServer): boolean =>
  edges.some(edge => edge.addresses.some(one => addresses.includes(one)))

function compareGlue(
  suffix: string,
  edges: readonly Edge[],
  { domain, servers }: ZoneAbove,
  answering: readonly Edge[],
): DelegationCheck {
  const token = servers.flatMap(({ host }) => host.split('.')).find(label => tokenPattern.test(label)) ?? ''
  const isCutOff = !servers.some(server => leadsTo(answering, server))
  // An outage is no reason to change glue, unless no other edge can be found.
  const glue = glueChanges({ name: domain, token }, servers, isCutOff ? answering : edges, suffix)
  const isDown = isCutOff && servers.some(server => leadsTo(edges, server))
  const fault = isDown ? 'points to no edge that answers' : glueFault(glue, edges)
  const ownParent = { domain, glue, ...((isCutOff || glue.length > 0) && { fault }) }
  return { missing: [], outdated: [], isCutOff, ownParent }
}

export function compareDelegation(
  suffix: string,
  edges: readonly Edge[],
  finding: SuffixParent,
  serving: readonly string[] = [],
): DelegationCheck {
  const own = parentAtEdges(suffix, edges, finding)
  if (own !== undefined) {
    // An edge that DNS leaves out may still answer queries.
    const silent = finding.kind === 'unclear' ? unfitEdges(edges, serving) : []
    return compareGlue(
      suffix,
      edges,
      own,
      edges.filter(edge => !silent.includes(edge)),
    )
  }
  const servers = (finding.kind === 'delegated' ? finding.hosts : []).map(({ name, addresses }) => {
    const host = nameText(name).replace(/\.$/, '').toLowerCase()
    // The addresses of other hosts belong to other zones.
    return { host, addresses: host.endsWith(`.${suffix}`) ? addresses : [] }
  })
  const present = delegationRecords(suffix, servers)
  // An outage is no reason to change the parent zone, so a delegated edge stays.
  const leftOut = unfitEdges(edges, serving).filter(
    edge => !servers.some(({ host }) => host === hostOf(suffix, edge)),
  )
  const wanted = delegationRecords(
    suffix,
    nameServersOf(
      suffix,
      edges.filter(edge => !leftOut.includes(edge)),
      servers.map(({ host }) => host),
    ),
  )
  const mayBeEdge = (server: NameServer): boolean =>
    !server.host.endsWith(`.${suffix}`) || leadsTo(edges, server)
  return {
    missing: wanted.filter(record => !present.includes(record)),
    outdated: present.filter(record => !wanted.includes(record)),
    ...(finding.kind === 'unclear' ? { unclear: finding.why } : { isCutOff: !servers.some(mayBeEdge) }),
  }
}

/** Whether the parent zone leads resolvers to the edge with this key, and to no other that `answers`. */
export async function isLastNameServer(
  suffix: string,
  edges: readonly Edge[],
  peerKey: string,
  parent: SuffixParent,
  answers: (address: string) => Promise<boolean>,
): Promise<boolean> {
  const isCutOff = (some: readonly Edge[]) => compareDelegation(suffix, some, parent).isCutOff === true
  const others = edges.filter(edge => edge.peerKey !== peerKey)
  if (!isCutOff([]) || isCutOff(edges.filter(edge => !others.includes(edge)))) return false
  const delegated = others.filter(edge => !isCutOff([edge])).flatMap(edge => edge.addresses)
  return !(await Promise.all(delegated.map(answers))).includes(true)
}

/** A suffix of one label or an internal one has no parent zone, and resolvers ask no other port than 53. */
export function isDelegable(suffix: string, edges: readonly Pick<Edge, 'dnsPort'>[]): boolean {
  return isPublicName(suffix) && edges.some(({ dnsPort }) => dnsPort === 53)
}

/** The resolvers of a company may send the suffix to the edges at these addresses, without any public record. */
export async function isResolvedInternally(
  suffix: string,
  parent: LookupResult,
  addresses: readonly string[],
): Promise<boolean> {
  if (parent.kind !== 'undelegated') return false
  const found = await new Resolver({ timeout: 1000, tries: 1 }).resolve4(suffix).catch((): string[] => [])
  return found.some(address => addresses.includes(address))
}

export function delegationResult(
  suffix: string,
  { missing, outdated, unclear, isCutOff, workingCount, leftServers = [], ownParent }: DelegationCheck,
): CheckResult {
  const name = 'delegation'
  if (ownParent !== undefined) {
    const { domain, glue, fault } = ownParent
    if (fault === undefined) return ok(name, `the edges keep the records of ${suffix} in ${domain}`)
    const what = `the glue of ${domain} ${fault}, and ${suffix} with its name servers depends on it`
    return (isCutOff ? failed : warning)(name, what, glue.map(glueAdvice).join('\n'))
  }
  if (unclear !== undefined) {
    const what = `the parent zone of ${suffix} could not be read: ${unclear}`
    return warning(name, what, 'Check that this machine can reach other name servers at port 53.')
  }
  const removals = outdated.map(record =>
    / IN NS /.test(record) && !record.endsWith(`.${suffix}.`)
      ? `remove ${record} unless that is a secondary server of the edges`
      : `remove ${record}`,
  )
  const changes = missing.map(record => `add ${record}`).concat(removals)
  if (workingCount !== undefined && workingCount < 2) {
    const advice =
      changes.length > 0
        ? [`The holder of ${suffix} must change that zone:`, ...changes]
        : ['The network needs more edges.']
    if (leftServers.length > 0)
      return warning(name, onlyLeftText(suffix, leftServers), [keepRunningHint, ...advice].join('\n'))
    return (isCutOff ? failed : warning)(name, tooFewText(suffix, workingCount), advice.join('\n'))
  }
  if (changes.length === 0) return ok(name, `the parent zone of ${suffix} lists the edges`)
  if (isCutOff) return failed(name, `the parent zone of ${suffix} lists no edge`, changes.join('\n'))
  // Resolvers that follow a wrong address wait for a timeout, or reach somebody else's server.
  const hasWrongGlue = outdated.some(record => / IN (A|AAAA) /.test(record))
  const what = hasWrongGlue ? 'has an outdated address' : 'differs from the edges'
  return warning(name, `the parent zone of ${suffix} ${what}`, changes.join('\n'))
}
