// What the parent zone says of a domain. Edges look it up, because they know the root servers of their network, and a
// user's own network often blocks such queries.

import { fromHex } from '../../base/bytes.ts'
import { withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import type { ListenAddress } from '../../base/io/listen.ts'
import { domainHash, tokenOf } from '../../registry-contract/names/domain-claims.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { type DelegationResponse, domainApi } from '../../services/domains/api/domains.ts'

export interface Parent {
  /** False if no edge got an answer, or the edges disagree. */
  readonly isClear: boolean
  /** True if no edge answered, which makes the other fields meaningless. */
  readonly isUnanswered?: boolean
  /** True if no edge has ever reached the parent of this added domain, as in a network without root servers. */
  readonly wasNeverFound?: boolean
  /** `glue` is what the referral has for a name of the pair that lies within another domain. */
  readonly hosts: readonly (NameServer & { readonly glue?: readonly string[] | undefined })[]
  /** RDATA of the DS records. */
  readonly ds: readonly Uint8Array[]
  /** The hosts that lead to the edges for this owner: by its token, or in a private network by any name. */
  readonly ownHosts: readonly NameServer[]
  readonly isDelegated: boolean
  /** Whether an edge answers for the domain, possibly because of its TXT record. */
  readonly isServed: boolean
  /** Addresses of another provider's name servers. Excludes partners, which have the edges' zone and keys. */
  readonly otherServers: readonly string[]
  /** Name servers of partners to add or remove at the registrar, as sentences. */
  readonly partnerAdvice?: readonly string[] | undefined
}

const askedMax = 3
const timeoutMs = 30_000

/** Returns the first few name servers of another provider. */
export function otherServersOf({ otherServers }: Pick<Parent, 'otherServers'>): ListenAddress[] {
  return otherServers.slice(0, 4).map(address => ({ address, port: 53 }))
}

export async function askParent(
  edges: readonly EdgeEndpoint[],
  { domain, owner }: { readonly domain: string; readonly owner: string },
): Promise<Parent> {
  const call = { params: { domain }, timeoutMs, waitsIfLimited: true }
  const ask = (edge: EdgeEndpoint) => callEdge(edge, domainApi.delegation, call).catch(withoutFault)
  const answers = (await Promise.all(edges.slice(0, askedMax).map(ask))).filter(
    answer => answer !== undefined,
  )
  const clear = answers.filter(({ isClear }) => isClear)
  const textOf = ({ hosts, ds }: DelegationResponse): string =>
    JSON.stringify([hosts.map(({ host }) => host), ds])
  const isClear = new Set(clear.map(textOf)).size === 1
  const { hosts = [], ds = [] } = isClear ? clear[0]! : {}
  // Only the edge that talks to the partners knows which zones they have.
  const partnerAdvice = [...new Set(clear.flatMap(answer => answer.partnerAdvice ?? []))]
  const token = tokenOf(domainHash(domain)!, owner)
  const isServed = answers.some(({ servedFor }) => servedFor === owner)
  const isOurs = ({ host, isEdge = false }: DelegationResponse['hosts'][number]): boolean =>
    host.split('.').includes(token) || (isServed && isEdge)
  // One edge alone must not name the server from which a zone is imported.
  const isAgreed = (address: string): boolean =>
    clear.every(answer => answer.hosts.some(({ addresses }) => addresses.includes(address)))
  const others = hosts
    .filter(host => !isOurs(host) && !host.isPartner)
    .flatMap(({ addresses }) => addresses.filter(isAgreed))
  return {
    isClear,
    isUnanswered: answers.length === 0,
    wasNeverFound: answers.length > 0 && answers.every(answer => answer.wasNeverFound),
    hosts,
    ownHosts: hosts.filter(isOurs),
    ds: ds.map(text => fromHex(text)!),
    isDelegated: hosts.some(isOurs),
    isServed,
    ...(isClear && partnerAdvice.length > 0 && { partnerAdvice }),
    otherServers: [...new Set(others)].sort((a, b) => Number(a.includes(':')) - Number(b.includes(':'))),
  }
}
