// Looks a domain up at its parent and at the edges.

import type { RegisteredEdge } from '../../base/api/edge.ts'
import { toHex } from '../../base/bytes.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { endpointOf } from '../../base/io/edge-client.ts'
import { proxyFor } from '../../base/io/https-proxy.ts'
import { addressText } from '../../base/ip-address.ts'
import { pairHosts } from '../../base/name-server-pair.ts'
import { isWithinDomain } from '../../base/text/within-domain.ts'
import { settingDefinitions } from '../../config/all-settings.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import {
  type ClaimResult,
  type Delegation,
  evaluateClaims,
  type Security,
  securityOf,
  signingKeys,
} from '../../resolver/delegation/evaluate-claims.ts'
import { createDelegationLookup } from '../../resolver/delegation/io/look-up-delegation.ts'
import type { LookupResult } from '../../resolver/delegation/iterative-lookup.ts'
import { types } from '../../resolver/wire/codes.ts'
import { nameText, parseName } from '../../resolver/wire/name.ts'
import { keysAt, probeZone, type Query, queryAt, rdataIn } from '../delegation/probe-zone.ts'
import { countedEdges, listClaims } from '../edges/registry-from-edges.ts'
import { parentFromEdge, queryEdge } from '../io/edge-dns.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { askParent } from './ask-parent.ts'
import { standingOf } from './name-servers.ts'

/** Edges that are asked for the keys of a domain. */
const askedMax = 4
const keysTimeoutMs = 3000

/** Whether the parent's DS matches the keys that the first answering edge has for the zone. */
export async function securityAt(
  edges: readonly RegisteredEdge[],
  domain: string,
  ds: Delegation['ds'],
): Promise<Security> {
  const asked = edges
    .slice(0, askedMax)
    .map(async edge => (await signingKeysAt(edge, domain)) ?? Promise.reject())
  const keys = await Promise.any(asked).catch(() => undefined)
  return keys === undefined ? 'unclear' : securityOf(parseName(domain), ds, keys)
}

function queryOf(edge: RegisteredEdge): Query {
  return (name, type) => queryEdge(endpointOf(edge), name, type, keysTimeoutMs)
}

/** Whether an edge has a zone for exactly this domain. */
export async function answersFor(edges: readonly RegisteredEdge[], domain: string): Promise<boolean> {
  const asked = edges.slice(0, askedMax).map(edge => probeZone(queryOf(edge), domain).catch(withoutFault))
  return (await Promise.all(asked)).some(probe => probe?.state === 'served')
}

/** Returns the addresses of other servers to which the edges' zone leads the domain or its `www`. */
export async function otherServersOf(edges: readonly RegisteredEdge[], domain: string): Promise<string[]> {
  const questions = [domain, `www.${domain}`].flatMap(host =>
    [types.A, types.AAAA].map(type => [host, type] as const),
  )
  const asked = edges
    .slice(0, askedMax)
    .map(edge =>
      Promise.all(questions.map(async question => (await queryOf(edge)(...question)) ?? Promise.reject())),
    )
  const messages = await Promise.any(asked).catch(() => [])
  const found = messages.flatMap(({ answers }) =>
    answers.flatMap(({ data }) => (data.kind === 'address' ? addressText(data.bytes) : [])),
  )
  return [...new Set(found).difference(new Set(edges.flatMap(({ addresses }) => addresses)))]
}

/** Returns the addresses of the name servers that send no answer of any kind to this machine, if it can ask. */
export async function silentServers(
  domain: string,
  servers: readonly NameServer[],
  edges: readonly RegisteredEdge[],
): Promise<string[]> {
  const addresses = new Set(servers.flatMap(({ addresses }) => addresses.filter(one => !one.includes(':'))))
  const asked = [...addresses].map(async server => {
    if (proxyFor(server, 443) !== undefined) return []
    const port = edges.find(({ addresses }) => addresses[0] === server)?.dnsPort ?? 53
    return (await queryAt({ address: server, port })(domain, types.SOA).catch(withoutFault)) ? [] : [server]
  })
  return (await Promise.all(asked)).flat()
}

/** Returns the RDATA of the keys that sign an edge's DNSKEY set, or undefined as `keysAt`. */
async function signingKeysAt(edge: RegisteredEdge, domain: string): Promise<Uint8Array[] | undefined> {
  const keys = await keysAt(queryOf(edge), domain)
  const address = edge.addresses[0]!
  // The API gives no signatures, and a zone with one pair of keys has none of another provider.
  if (keys === undefined || keys.length <= 2 || proxyFor(address, 443) !== undefined) return keys
  const signed = await queryAt({ address, port: edge.dnsPort }, true)(domain, types.DNSKEY).catch(
    withoutFault,
  )
  return signingKeys(keys, signed ? rdataIn(signed, types.RRSIG) : [])
}

/** Without port 53, a team's own edges read the parent zone. Those of an open network are not trusted. */
export async function findParent(
  chain: OpenChain,
  domain: string,
  roots: readonly string[],
): Promise<LookupResult> {
  const own = await createDelegationLookup({ roots, timeoutMs: 2000, totalMs: 15_000 }).find(domain)
  if (own.kind !== 'unclear' || chain.addresses.builtIn === undefined) return own
  const edges = (await countedEdges(chain)).slice(0, askedMax)
  const told = await Promise.all(edges.map(edge => parentFromEdge(endpointOf(edge), domain, keysTimeoutMs)))
  return told.find(Boolean) ?? own
}

export interface DomainState {
  readonly claims: Awaited<ReturnType<typeof listClaims>>
  readonly edges: readonly RegisteredEdge[]
  /** Answer of the parent zone. */
  readonly finding: LookupResult
  readonly result: ClaimResult<ClaimEntry>
}

/**
 * The claims to a domain, and the name servers in its parent zone, looked up from `roots` as edges do. Faults of the
 * chain.
 */
export async function domainState(
  chain: OpenChain,
  domain: string,
  roots: readonly string[],
): Promise<DomainState> {
  const [claims, finding, edges] = await Promise.all([
    listClaims(chain, domain),
    findParent(chain, domain, roots),
    countedEdges(chain),
  ])
  const result = await evaluateOn(
    chain,
    claims.map(({ claim }) => claim),
    finding,
  )
  return { claims, edges, finding, result }
}

/** Works like `evaluateClaims`. In a private network, name servers without a token may confirm a claim too. */
export async function evaluateOn(
  chain: OpenChain,
  claims: readonly ClaimEntry[],
  finding: LookupResult,
): Promise<ClaimResult<ClaimEntry>> {
  const result = evaluateClaims(claims, finding)
  if (result.kind !== 'elsewhere' || chain.addresses.builtIn === undefined) return result
  const pair = pairHosts(chain.addresses.suffix)
  const hasPair = result.delegation.hosts.some(({ name }) => pair.includes(nameText(name).slice(0, -1)))
  for (const claim of claims) {
    const { name: domain, owner } = claim
    const isConfirmed =
      (hasPair && (await standingOf(chain, claim)).isTrusted) ||
      (await askParent(chain.edges, { domain, owner })).isDelegated
    if (isConfirmed) return evaluateClaims(claims, { ...result.delegation, owner })
  }
  return result
}

/** Names below the suffix are answered from the chain and cannot be claimed. */
export function requireForeign(domain: string, suffix: string): void {
  if (!isWithinDomain(domain, suffix)) return
  throw new Fault('input/invalid', `${domain} is a name of this network, not a domain of the DNS.`, {
    hint: 'It needs no claim: publish your site under it.',
  })
}

export function requireRoots(text: string | undefined): string[] {
  const { pattern, expected, default: usual } = settingDefinitions['domains.roots']
  if (text === undefined) return usual.split(',')
  if (pattern.test(text)) return text.split(',')
  throw new Fault('input/invalid', `--roots: must be ${expected}`)
}

export function delegationOf(finding: LookupResult): { hosts: NameServer[]; ds?: string[] } {
  if (finding.kind !== 'delegated') return { hosts: [] }
  const hosts = finding.hosts.map(({ name, addresses }) => ({ host: nameText(name), addresses }))
  return { hosts, ...(finding.ds && { ds: finding.ds.map(dsText) }) }
}

/** Formats a DS record as zone files do: tag, algorithm, digest type, digest. */
function dsText(rdata: Uint8Array): string {
  const [high = 0, low = 0, algorithm, digestType] = rdata
  return `${(high << 8) | low} ${algorithm} ${digestType} ${toHex(rdata.subarray(4))}`
}
