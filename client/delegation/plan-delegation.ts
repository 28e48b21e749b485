// Compares the delegation of an open network's suffix with the edges that work now.

import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { allowedServers } from '../../resolver/delegation/io/allowed-servers.ts'
import type { LookupResult } from '../../resolver/delegation/iterative-lookup.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { type DelegationRecord, hostOf, recordsOf } from '../checks/delegation.ts'
import { type Candidate, chooseNameServers } from './choose-name-servers.ts'
import { filter, isVouchedFor, probesOf, workingEdges } from './probe-name-servers.ts'

/** What the parent zone has for the suffix. */
export interface Delegation {
  readonly suffix: string
  /** With glue, IPv4 first. */
  readonly servers: readonly NameServer[]
  readonly ttlS: number
  readonly ds: readonly Uint8Array[]
}

export interface DelegationPlan {
  /** The chosen name servers; empty if no edge works. */
  readonly servers: readonly NameServer[]
  readonly add: readonly DelegationRecord[]
  readonly remove: readonly DelegationRecord[]
}

/** The longest time for which resolvers keep asking name servers that were replaced. */
export const openTtlS = 3600

export function delegationOf(suffix: string, parent: LookupResult): Delegation {
  if (parent.kind !== 'delegated') return { suffix, servers: [], ttlS: openTtlS, ds: [] }
  const servers = parent.hosts.map(({ name, addresses }) => ({
    host: nameText(name).slice(0, -1).toLowerCase(),
    addresses: addresses.toSorted((a, b) => Number(a.includes(':')) - Number(b.includes(':'))),
  }))
  return { suffix, servers, ttlS: parent.ttlS || openTtlS, ds: parent.ds ?? [] }
}

export const glueOf = ({ servers }: Delegation): string[] => servers.flatMap(({ addresses }) => addresses)

/**
 * Returns the glue of edges that is none of the `registered` addresses, and that a look-up from `roots` may query. The
 * name server of another provider may answer for the suffix too, but has none of its sites.
 */
export function unregisteredGlue(
  present: Delegation,
  registered: readonly string[],
  roots: readonly string[],
): string[] {
  const isAllowed = allowedServers(roots)
  const servers = present.servers.filter(({ host }) => host.endsWith(`.ns.${present.suffix}`))
  return glueOf({ ...present, servers }).filter(one => !registered.includes(one) && isAllowed(one))
}

/** Counts the name servers that lead to one of `addresses`. A host of another zone may do so without glue. */
export function countWorking({ suffix, servers }: Delegation, addresses: readonly string[]): number {
  const works = ({ host, addresses: glue }: NameServer): boolean =>
    glue.length === 0 ? !host.endsWith(`.${suffix}`) : glue.some(one => addresses.includes(one))
  return servers.filter(works).length
}

const isIn =
  ({ suffix, servers }: Delegation) =>
  (edge: Candidate): boolean =>
    servers.some(({ host }) => host === hostOf(suffix, edge))

/** Resolvers ask only port 53. */
export const canServe = ({ dnsPort, address }: Candidate): boolean => dnsPort === 53 && address !== ''

export function findWorking(present: Delegation, candidates: readonly Candidate[]): Promise<Candidate[]> {
  return workingEdges(probesOf(present), candidates.filter(canServe), isIn(present))
}

export function planDelegation(present: Delegation, working: readonly Candidate[]): DelegationPlan {
  const servers = chooseNameServers(working, isIn(present)).map(edge => ({
    host: hostOf(present.suffix, edge),
    addresses: edge.addresses,
  }))
  return changesTo(servers, present)
}

/** Keeps the name servers that the chosen ones still list: this machine may have a bad route, or a lagging endpoint. */
export async function confirmedPlan(
  present: Delegation,
  working: readonly Candidate[],
): Promise<DelegationPlan> {
  const { servers } = planDelegation(present, working)
  const hosts = working.map(edge => hostOf(present.suffix, edge))
  const doubted = present.servers.filter(({ host }) => !hosts.includes(host))
  const kept = await filter(doubted, server => isVouchedFor(present, server, servers))
  return changesTo([...servers, ...kept], present)
}

/** Removes no other name server while fewer than two are wanted, because the fault may be at this machine. */
export function changesTo(servers: readonly NameServer[], present: Delegation): DelegationPlan {
  const { suffix } = present
  const removable = present.servers.filter(
    ({ host }) => servers.length >= 2 || servers.some(server => server.host === host),
  )
  // The addresses of other hosts may serve other purposes.
  const own = removable.map(one => (one.host.endsWith(`.${suffix}`) ? one : { ...one, addresses: [] }))
  const existing = recordsOf(suffix, own, present.ttlS)
  const wanted = recordsOf(suffix, servers, openTtlS)
  const without = (all: readonly DelegationRecord[], others: readonly DelegationRecord[]) =>
    all.filter(({ name, data }) => !others.some(other => other.name === name && other.data === data))
  return { servers, add: without(wanted, existing), remove: without(existing, wanted) }
}
