// What a zone depends on beside its log. It is plain data, so an edge can compare it with that of the last build.

import type { Name } from '../wire/name.ts'
import type { EdgeAddress } from '../zone/edge-name-servers.ts'
import type { Entry } from './change.ts'

export interface Surroundings {
  /** The claim's site; undefined if it has none, or if that is not registered. */
  readonly site: string | undefined
  /** Sites that the domain may serve, each with its content CID or an empty string. */
  readonly sites: Readonly<Record<string, string>>
  /** Sites that get no DNSLink record. */
  readonly unlinked?: readonly string[]
  /** Name servers listed in the parent zone. */
  readonly hosts: readonly NameServerHost[]
  readonly hostsTtlS: number
  /** Names of the `hosts` that lead to a live edge. The SOA record names the first. */
  readonly liveHosts?: readonly Name[]
  /** Whether the parent is known to have no DS record. */
  readonly lacksDs?: boolean | undefined
  readonly children?: readonly Child[]
  /** The few edges that represent the network in static records. */
  readonly edges: readonly EdgeAddress[]
  readonly addressTtlS: number
  readonly alpn: readonly string[]
  /** Addresses of ALIAS targets. Unresolved targets are absent. */
  readonly aliases: Readonly<Record<string, readonly string[]>>
  readonly aliasTtlsS?: Readonly<Record<string, number>>
  /** Hosts that keep their previous addresses until the target of their new ALIAS is resolved. */
  readonly interim?: readonly (readonly [name: string, addresses: HostAddresses])[]
  readonly serialOffset: number
  /** Set where edges, sites and targets are unknown, so that their hosts have no addresses. */
  readonly hidesHosts?: boolean
}

export interface NameServerHost {
  readonly name: Name
  readonly addresses: readonly string[]
}

/** A zone directly below, which the same edges serve. */
export interface Child {
  readonly apex: Name
  readonly hosts: readonly NameServerHost[]
  readonly ttlS: number
  /** The DS records that it wants. Empty until no resolver can have answers that they would not validate. */
  readonly ds: readonly Entry[]
  /** Data of the DNSKEY records that it serves. Undefined if they are unknown. */
  readonly keys: readonly string[] | undefined
}

/** One address of a host, with the entry that says when it is chosen. */
export interface Server {
  readonly address: string
  readonly entry: Entry
  /** The host whose record has the health check. Absent without a check. */
  readonly host?: string
}

export interface CheckedServer extends Server {
  /** Whether the host has another address of the same family without a check. */
  readonly hasUncheckedSpare: boolean
}

/** With `family`, the host has no address of the other one. */
export type HostAddresses =
  | { readonly kind: 'site'; readonly site: string; readonly family?: Entry['family'] }
  | { readonly kind: 'servers'; readonly servers: readonly Server[]; readonly ttlS: number }
  | { readonly kind: 'unknown'; readonly family?: Entry['family'] }

export const bareSurroundings: Surroundings = {
  site: undefined,
  sites: {},
  hosts: [],
  hostsTtlS: 0,
  edges: [],
  addressTtlS: 0,
  alpn: [],
  aliases: {},
  serialOffset: 0,
  hidesHosts: true,
}
