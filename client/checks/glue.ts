// Compares the addresses of name servers that the registrars of connected domains have (glue) with those of the edges.

import type { RegisteredEdge } from '../../base/api/edge.ts'
import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { realClock } from '../../base/io/clock.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import {
  type NameServer,
  needsGlue,
  pairOf,
  serversBelowDomain,
} from '../../registry-contract/names/name-servers.ts'
import { createDelegationLookup } from '../../resolver/delegation/io/look-up-delegation.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { glueHolderOf } from '../../services/domains/api/registered-hosts.ts'

type Claim = Pick<ClaimEntry, 'name' | 'token'>
type Edge = Pick<RegisteredEdge, 'peerKey' | 'addresses' | 'dnsPort'>

export interface GlueChange {
  /** The domain at whose registrar the addresses are changed. */
  readonly domain: string
  readonly host: string
  /** Empty if the registrar does not have the name server. */
  readonly present: readonly string[]
  readonly wanted: readonly string[]
}

export interface GlueCheck {
  readonly glue: readonly GlueChange[]
  /** Domains whose parent zone timed out. */
  readonly uncheckedDomains: readonly string[]
}

const lookupsMax = 16
const checkMs = 30_000

/** Asks the parent of each domain, which it finds from the `roots`. */
export async function checkGlue(
  claims: readonly Claim[],
  edges: readonly Edge[],
  suffix: string,
  roots: readonly string[],
): Promise<GlueCheck> {
  const lookup = createDelegationLookup({ roots, timeoutMs: 2000, totalMs: 10_000 })
  const endsAt = realClock.now() + checkMs
  const byDomain = Map.groupBy(claims, ({ name }) => name)
  const glue: GlueChange[] = []
  const uncheckedDomains: string[] = []
  await mapConcurrently(byDomain, lookupsMax, async ([domain, ofDomain]) => {
    const found = realClock.now() < endsAt ? await lookup.find(domain) : undefined
    if (found === undefined || found.kind === 'unclear') uncheckedDomains.push(domain)
    if (found?.kind !== 'delegated') return
    const servers = found.hosts.map(({ name, addresses }) => ({
      host: nameText(name).replace(/\.$/, ''),
      addresses,
    }))
    glue.push(...ofDomain.flatMap(claim => glueChanges(claim, servers, edges, suffix)))
  })
  return {
    glue: [...new Map(glue.map(change => [change.host, change])).values()].sort((a, b) =>
      a.host.localeCompare(b.host),
    ),
    uncheckedDomains: uncheckedDomains.sort(),
  }
}

/** The pair has glue in the domain that contains the suffix. Its registry repeats that for its other domains. */
export function glueChanges(
  claim: Claim,
  servers: readonly NameServer[],
  edges: readonly Edge[],
  suffix: string,
): GlueChange[] {
  const pairs = [undefined, claim.token].flatMap(token => pairOf(suffix, token, edges))
  const isOfPair = ({ host }: NameServer): boolean => pairs.some(one => one.host === host)
  const ofPair = servers.flatMap(({ host, addresses: present }) => {
    const wanted = pairs.find(one => one.host === host)?.addresses ?? []
    return (needsGlue(claim.name, { host }) || present.length > 0) && wanted.length > 0
      ? { domain: glueHolderOf(claim.name, host), host, present, wanted }
      : []
  })
  return [
    ...changesOfPair(ofPair, edges, ofPair.length === servers.length),
    ...changesBelowDomain(claim, servers, edges, isOfPair),
  ]
}

/**
 * Every new edge changes the addresses behind the pair, but any edge can answer for either name. So glue stays unless
 * it is missing, has an address of no edge, or makes the domain depend on one of several edges.
 */
function changesOfPair(
  hosts: readonly GlueChange[],
  edges: readonly Edge[],
  hasNoOthers: boolean,
): GlueChange[] {
  const edgeAt = (address: string) => edges.find(({ addresses }) => addresses.includes(address))
  const broken = hosts.filter(({ present }) => present.length === 0 || !present.every(edgeAt))
  const used = new Set(hosts.flatMap(one => (broken.includes(one) ? one.wanted : one.present)).map(edgeAt))
  const isOnOneEdge = hasNoOthers && hosts.length > 1 && used.size === 1
  const spare = hosts.find(({ wanted }) => isOnOneEdge && !wanted.some(one => used.has(edgeAt(one))))
  return hosts.filter(one => broken.includes(one) || one === spare)
}

export function glueAdvice({ domain, host, present, wanted }: GlueChange): string {
  const addresses = wanted.join(' and ')
  if (present.length === 0) return `at the registrar of ${domain}, enter ${host} with ${addresses}`
  return `at the registrar of ${domain}, change ${host} from ${present.join(' and ')} to ${addresses}`
}

export function staleAddresses({ present }: GlueChange, edges: readonly Pick<Edge, 'addresses'>[]): string[] {
  return present.filter(address => !edges.some(({ addresses }) => addresses.includes(address)))
}

/** Says what is wrong with glue that needs these changes, as a phrase that follows "the glue". */
export function glueFault(changes: readonly GlueChange[], edges: readonly Pick<Edge, 'addresses'>[]): string {
  const stale = changes.flatMap(change => staleAddresses(change, edges))
  if (stale.length > 0) return `has addresses of no edge (${[...new Set(stale)].join(', ')})`
  return changes.some(({ present }) => present.length === 0) ? 'is missing' : 'points to only one edge'
}

const isSame = (a: readonly string[], b: readonly string[]): boolean =>
  `${a.toSorted()}` === `${b.toSorted()}`

/**
 * A host stays with the edge that has one of its addresses. Any other host gets an edge that the domain lacks, which is
 * the moved one after a move. Hosts without the token of the claim may be another provider's.
 */
function changesBelowDomain(
  claim: Claim,
  servers: readonly NameServer[],
  edges: readonly Edge[],
  isOfPair: (server: NameServer) => boolean,
): GlueChange[] {
  const own = servers.filter(
    server =>
      needsGlue(claim.name, server) && !isOfPair(server) && server.host.split('.').includes(claim.token),
  )
  const all = [...serversBelowDomain(claim, edges), ...edges.filter(({ dnsPort }) => dnsPort === 53)]
  const machines = [...new Map(all.map(({ addresses }) => [addresses[0], addresses])).values()]
  const machineOf = ({ addresses }: NameServer) =>
    machines.find(machine => machine.some(one => addresses.includes(one)))
  const unnamed = machines.filter(machine => !servers.some(server => machineOf(server) === machine))
  const changes = own.flatMap((server, i) => {
    const { host, addresses: present } = server
    const wanted = machineOf(server) ?? unnamed.shift() ?? machines[i % machines.length]
    if (wanted === undefined || isSame(wanted, present)) return []
    return { domain: claim.name, host, present, wanted }
  })
  const isOnOneEdge = own.length === servers.length && machines.length - unnamed.length === 1
  if (!isOnOneEdge || unnamed.length === 0) return changes
  // A domain that was connected to the only edge would fail with that edge, also in a larger network.
  const free = [1, 2].map(n => `ns${n}.${claim.token}.${claim.name}`).find(host => host !== own[0]!.host)!
  const { host, addresses: present } = own[1] ?? { host: free, addresses: [] }
  const second = { domain: claim.name, host, present, wanted: unnamed[0]! }
  return [...changes.filter(change => change.host !== host), second]
}
