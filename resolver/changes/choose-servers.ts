// Chooses the addresses of a host for each query: the edges of a site, or the owner's servers by health, distance and
// weight. Distances and weights count as for the instances of a service (distance-bands.ts).

import type { ClientPrefix } from '../selection/client-subnet.ts'
import { bandsOf, inProportion } from '../selection/distance-bands.ts'
import { types } from '../wire/codes.ts'
import type { EdgeAddress } from '../zone/edge-name-servers.ts'
import type { HostChoice, NodeSet, ZoneNode } from '../zone/zone.ts'
import type { HostAddresses, Server } from './surroundings.ts'

export interface ServerKnowledge {
  /** Returns the servers that pass their health checks. A server without a check passes. */
  healthy<T extends Server>(servers: readonly T[]): readonly T[]
  /** Returns the round trip from a client to the edge at an address, or undefined if it is unknown. */
  rttMs(edge: string, client: ClientPrefix): number | undefined
}

interface Choice {
  readonly knowledge: ServerKnowledge
  /** Limits the edges of sites to a list (base/edge-list.ts). */
  readonly admitted: ReadonlySet<string> | undefined
  readonly hasSiteHttps: boolean
}

export function withChosenAddresses(node: ZoneNode, host: HostAddresses, choice: Choice): ZoneNode {
  const { knowledge, admitted, hasSiteHttps } = choice
  const setOf = (type: number): NodeSet => {
    if (host.kind === 'unknown') return { kind: 'unavailable' }
    if (host.kind === 'site') return { kind: 'site', site: host.site, admitted }
    const servers = host.servers.filter(({ address }) => address.includes(':') === (type === types.AAAA))
    return { kind: 'site', site: '', hosts: choiceOf(servers, host.ttlS, knowledge) }
  }
  // A site has A records even while no edge is alive, because their absence would be cached.
  const isPresent = (type: number, family: 4 | 6): boolean => {
    if (node.rrset(type) !== undefined) return true
    if (host.kind === 'servers' || (host.family ?? family) !== family) return false
    return host.kind === 'unknown' || family === 4
  }
  const ipv4 = isPresent(types.A, 4) ? setOf(types.A) : undefined
  const ipv6 = isPresent(types.AAAA, 6) ? setOf(types.AAAA) : undefined
  // The record for each query has address hints of both families.
  const isWholeSite = hasSiteHttps && host.kind === 'site' && host.family === undefined
  const https = isWholeSite ? setOf(types.HTTPS) : node.rrset(types.HTTPS)
  return {
    empty: false,
    get sets() {
      return node.sets ?? []
    },
    rrset(type) {
      if (type === types.HTTPS) return https
      return type === types.A ? ipv4 : type === types.AAAA ? ipv6 : node.rrset(type)
    },
  }
}

/** Returns a function that gives the servers in use. `servers` are those of one family, and at least one. */
export function createPool<T extends Server>(
  servers: readonly T[],
  healthy: ServerKnowledge['healthy'],
): () => readonly T[] {
  const isUsual = ({ entry }: Server): boolean => !entry.isBackup && entry.weight !== 0
  const usual = servers.filter(isUsual)
  const spare = servers.filter(server => !isUsual(server))
  // If every server fails, the checks are more likely wrong than an empty answer is useful.
  return () => [healthy(usual), healthy(spare), usual, spare].find(({ length }) => length > 0)!
}

function choiceOf(all: readonly Server[], ttlS: number, { healthy, rttMs }: ServerKnowledge): HostChoice {
  const servers = all.map(server => {
    const { address } = server
    const answer: EdgeAddress = address.includes(':') ? { ipv6: address } : { ipv4: address }
    return { ...server, answer }
  })
  const poolNow = createPool(servers, healthy)
  const isWeighted = servers.some(({ entry }) => entry.weight !== undefined)
  let turn = 0
  return {
    ttlS,
    near(client, countMax) {
      const pool = poolNow()
      const nearest = bandsOf(pool, ({ entry }) => (entry.near ? rttMs(entry.near, client) : undefined))[0]!
      // Resolvers shuffle an answer, so weights have an effect only on a single address.
      const count = isWeighted ? 1 : countMax
      return inProportion([nearest], turn++, count, ({ entry }) => entry.weight || 1).map(
        ({ answer }) => answer,
      )
    },
  }
}
