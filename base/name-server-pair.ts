// The two name servers below the suffix to which domains are delegated, and the edges behind them.
//
//   a.ns.SUFFIX, b.ns.SUFFIX                the same for all domains of a team
//   TOKEN.a.ns.SUFFIX, TOKEN.b.ns.SUFFIX    for one claim
//
// Edges stand on a ring in the order of their hashes, so that a query costs no hashing. A token takes the edges that
// follow it (consistent hashing, Karger et al. 1997), and deals them out to its two names.

import { hash } from 'node:crypto'
import { isListed, type ListableEdge } from './edge-list.ts'

export const pairLabels: readonly string[] = ['a', 'b']
export const tokenPattern = /^[0-9a-f]{32}$/

/**
 * TTL of the first name. With its addresses cached, a resolver reaches a domain in one round trip. The second name
 * keeps a short TTL, so that the resolver still finds the live edges if all the cached ones are gone.
 */
export const firstNameTtlHours = 3

export const keepAddressHint =
  `Keep the server's IP addresses for at least ${firstNameTtlHours} hours: ` +
  'resolvers may still send queries there.'

/** The addresses of both names fit into a response of 512 octets. */
const sharedCountMax = 8
/** Four remain available without any two edges. */
const countPerTokenMax = 4

/** Names that the public DNS never delegates (RFC 6762 appendix G, RFC 8375). */
const internalNames = /(^|\.)(internal|intranet|private|corp|home|lan|local|home\.arpa)$/

/** A name of one label or an internal one has no parent zone in the public DNS. */
export const isPublicName = (name: string): boolean => name.includes('.') && !internalNames.test(name)

export function pairHosts(suffix: string, token?: string): string[] {
  return pairLabels.map(label => `${token === undefined ? '' : `${token}.`}${label}.ns.${suffix}`)
}

/** Whether `host` is a name of the pair, with or without a token, or that of a single edge. */
export const isServerOfSuffix = (host: string, suffix: string): boolean => host.endsWith(`.ns.${suffix}`)

export interface RingMember extends ListableEdge {
  readonly hasIpv6: boolean
  readonly dnsPort: number
}

export class ServerRing<Member extends RingMember> {
  readonly #ring: readonly { readonly position: string; readonly member: Member }[]

  /** Resolvers ask only port 53. A devnet has no edge there, so all of its edges count. */
  constructor(members: readonly Member[]) {
    const usual = members.filter(({ dnsPort }) => dnsPort === 53)
    this.#ring = (usual.length > 0 ? usual : members)
      .map(member => ({ position: hash('sha256', member.address), member }))
      .sort((a, b) => (a.position < b.position ? -1 : 1))
  }

  /** Returns the edges behind each name. With `admitted`, only the edges of that list count. */
  pair(token?: string, admitted?: readonly string[]): [Member[], Member[]] {
    const ring = admitted ? this.#ring.filter(({ member }) => isListed(admitted, member)) : this.#ring
    const start = token === undefined ? -1 : ring.findIndex(({ position }) => position >= token)
    const length = Math.min(ring.length, token === undefined ? sharedCountMax : countPerTokenMax)
    const chosen = Array.from({ length }, (_, i) => ring[(Math.max(start, 0) + i) % ring.length]!.member)
    if (chosen.length === 1) return [chosen, chosen]
    // Registries want two name servers for each address family, so the edges with IPv6 are dealt out first.
    chosen.sort((a, b) => Number(b.hasIpv6) - Number(a.hasIpv6))
    return [chosen.filter((_, i) => i % 2 === 0), chosen.filter((_, i) => i % 2 === 1)]
  }
}
