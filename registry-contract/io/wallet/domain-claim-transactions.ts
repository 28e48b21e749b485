// Domains of the DNS on chain: the transactions of a claim, and who claims a domain, for which site, and which edges
// can be its name servers.
//
// Reads events as edges do, but only those of one domain, so no follower is needed. They are applied to an empty
// registry: the same rules decide which claims and which edges count.

import { domainToASCII } from 'node:url'
import { Interface } from 'ethers/abi'
import type { RegisteredEdge } from '../../../base/api/edge.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { onFirstUse } from '../../../base/memoize.ts'
import type { Addresses, ContractName } from '../../deployment/contract-addresses.ts'
import { claimCalls } from '../../deployment/contract-functions.ts'
import { decodeEvent } from '../../names/decode-events.ts'
import { type ClaimEntry, domainHash, noSite, tokenOf } from '../../names/domain-claims.ts'
import { claimSpelling } from '../../names/domain-spelling.ts'
import { followedContracts, type Source } from '../../names/event-signatures.ts'
import { childNode, requireLabel } from '../../names/label.ts'
import { lapseMs, minedAtOf, notRenewedSince } from '../../names/lapse.ts'
import { createRegistry, type Registry } from '../../names/registry.ts'
import type { MinedLog } from '../../sync/parse-answers.ts'
import { createChain } from '../chain-endpoint.ts'
import { createViewCaller } from '../contract-call.ts'
import { logsSince, MissingHistory } from '../contract-logs.ts'
import type { Rpc } from '../json-rpc.ts'
import { readTeam } from '../read-team.ts'
import { type Call, createReader, type Reader } from './contract-reader.ts'

const claims = onFirstUse(() => new Interface(claimCalls))
const counters = onFirstUse(() => new Interface(['function sequence() view returns (uint64)']))

/** The domain as claims spell it: A-labels in lower case, no dot at the end. Fault `name/invalid`. */
export function requireDomain(typed: string): string {
  const text = typed.replace(/\.$/, '')
  const name = text.includes('/') ? text.toLowerCase() : domainToASCII(text)
  // Only a slash after a number delegates addresses (RFC 2317). Any other is that of a path.
  const hasPath = /\/[^.]*$/.test(name) || /[^0-9]\//.test(name)
  if (domainHash(name) !== undefined && !/^[0-9.]+$/.test(name) && !hasPath) return name
  throw new Fault('name/invalid', `${JSON.stringify(typed.slice(0, 80))} is not a domain.`, {
    meaning: 'A domain has no scheme, port or path, and is not an IP address.',
    hint: 'Give a name such as example.com, or 2.0.192.in-addr.arpa for a reverse zone.',
  })
}

/** The claim of `owner` to `domain`, as `requireDomain` spells it, before it is made. */
export function claimOf(addresses: Addresses, domain: string, owner: string, label: string): ClaimEntry {
  const hash = domainHash(domain)!
  const site = childNode(addresses.suffixNode, requireLabel(label))
  return { domain: hash, name: domain, owner, site, token: tokenOf(hash, owner) }
}

export function claimCall({ contracts }: Addresses, { name, site }: ClaimEntry): Call {
  return {
    to: contracts.DomainClaims.address,
    data: claims().encodeFunctionData('claim', [claimSpelling(name), site]),
  }
}

export function releaseCall({ contracts }: Addresses, domain: string): Call {
  return {
    to: contracts.DomainClaims.address,
    data: claims().encodeFunctionData('release', [domainHash(domain)]),
  }
}

/** Valid claims to `domain`, by owner. Faults: `access/denied`, `chain/unreachable`, `bytes/malformed`. */
export async function claimsOn(rpc: Rpc, addresses: Addresses, domain: string): Promise<ClaimEntry[]> {
  const team = await readTeam(rpc, addresses, [], domain)
  if (team !== undefined) return team.claims().filter(({ name }) => name === domain)
  return claimsIn(rpc, addresses, [null, domainHash(domain)!])
}

/** Valid claims that `owner` has made in the contract. Faults as above. */
export function claimsBy(rpc: Rpc, addresses: Addresses, owner: string): Promise<ClaimEntry[]> {
  return claimsIn(rpc, addresses, [null, null, `0x${owner.slice(2).padStart(64, '0')}`])
}

async function claimsIn(rpc: Rpc, addresses: Addresses, topics: (string | null)[]): Promise<ClaimEntry[]> {
  const made = await logsFrom(rpc, addresses, 'DomainClaims', topics)
  const sites = new Set(made.flatMap(log => log.topics[3] ?? []))
  // A claim ends with the tenure of its site's owner.
  const moved = await Promise.all(
    [...sites].map(site => logsFrom(rpc, addresses, 'NameRegistry', [null, site])),
  )
  const valid = registryOf(addresses, [...moved.flat(), ...made]).claims()
  return valid.map(({ domain, name, owner, site, token }) => ({ domain, name, owner, site, token }))
}

/** Maximum concurrent calls. */
const callsMax = 20

/**
 * Returns those of the reported claims that are valid now, each with its present site. The first deployment has no such
 * view, and rejects the call. Faults as above, and `chain/reverted`.
 */
export async function presentClaims(
  reader: Pick<Reader, 'read'>,
  addresses: Addresses,
  reported: readonly Pick<ClaimEntry, 'name' | 'owner'>[],
): Promise<ClaimEntry[]> {
  const to = addresses.contracts.DomainClaims.address
  const read = async ({ name, owner }: Pick<ClaimEntry, 'name' | 'owner'>): Promise<ClaimEntry[]> => {
    const domain = domainHash(name)
    if (domain === undefined) return []
    const site = await reader.read({ to, data: claims().encodeFunctionData('siteOf', [domain, owner]) })
    return site === noSite ? [] : [{ domain, name, owner, site, token: tokenOf(domain, owner) }]
  }
  const waiting = [...new Map(reported.map(claim => [`${claim.name} ${claim.owner}`, claim])).values()]
  const found: ClaimEntry[] = []
  while (waiting.length > 0) found.push(...(await Promise.all(waiting.splice(0, callsMax).map(read))).flat())
  return found.sort((a, b) => (a.domain + a.owner < b.domain + b.owner ? -1 : 1))
}

/** The label of a node; undefined for one that was never registered. Faults as above. */
export async function labelOn(rpc: Rpc, addresses: Addresses, node: string): Promise<string | undefined> {
  if (node === noSite) return undefined
  const source = addresses.format === 1 ? 'NameRegistrar' : 'NameRegistry'
  for (const log of await logsFrom(rpc, addresses, source, [null, node])) {
    const event = decodeEvent(source, log)
    if (event?.event === 'NameRegistered' && childNode(addresses.suffixNode, event.label) === node)
      return event.label
  }
  return undefined
}

/** All registered edges. If the endpoint lacks the time of a block, none counts as lapsed. Faults as above. */
export async function edgesOn(rpc: Rpc, addresses: Addresses): Promise<RegisteredEdge[]> {
  const chain = createChain(rpc)
  const [now, logs] = await Promise.all([
    addresses.builtIn ? undefined : minedAtOf(chain, 'latest').catch(withoutFault),
    logsFrom(rpc, addresses, 'EdgeRegistry', []),
  ])
  const edges = registryOf(addresses, logs).edges()
  const old =
    now === undefined
      ? []
      : await notRenewedSince(edges, now - lapseMs, block => minedAtOf(chain, block)).catch(withoutFault)
  const lapsed = new Set(old?.map(({ peerKey }) => peerKey))
  return edges.map(({ address, ipv6, peerKey, owner, operatorKey, ...ports }) => {
    const addresses = [address, ipv6].filter(text => text !== '')
    const { dnsPort, httpPort, httpsPort, overlayPort } = ports
    return {
      peerKey,
      owner,
      operatorKey,
      addresses,
      dnsPort,
      httpPort,
      httpsPort,
      overlayPort,
      ...(lapsed.has(peerKey) && { isLapsed: true }),
    }
  })
}

/** Applies logs of any blocks as if they were in one. */
export function registryOf(addresses: Addresses, logs: MinedLog[]): Registry {
  const registry = createRegistry(followedContracts(addresses))
  logs.sort((a, b) => a.blockNumber - b.blockNumber || a.blockIndex - b.blockIndex)
  registry.apply({ number: 1, hash: '', parentHash: '', logs })
  return registry
}

const countedEvents: Partial<Record<Source, 'edges' | 'claims'>> = {
  EdgeRegistry: 'edges',
  DomainClaims: 'claims',
}

/** Returns the number of the last event of a contract in `countedEvents`. Faults of the chain. */
export async function readEventCount(
  rpc: Rpc,
  { chainId, contracts }: Addresses,
  source: Source & ContractName,
): Promise<number> {
  const callView = createViewCaller(createReader({ rpc, chainId }))
  return Number((await callView(contracts[source].address, counters(), 'sequence'))[0])
}

export async function logsFrom(
  rpc: Rpc,
  addresses: Addresses,
  source: Source & ContractName,
  topics: readonly (string | null)[],
): Promise<MinedLog[]> {
  const { address } = addresses.contracts[source]
  const read = async (filter: object) =>
    (await logsSince(rpc, addresses, { address, ...filter })).filter(log => log.address === address)
  const counter = addresses.builtIn || addresses.format === 1 ? undefined : countedEvents[source]
  if (counter === undefined) return read({ topics })
  // These contracts count their events, which reveals an endpoint that omits some. So all of them are read.
  const count = await readEventCount(rpc, addresses, source)
  const logs = await read({})
  const found = registryOf(addresses, logs).eventCounts()
  if (found.hasGap || found[counter] < count)
    throw new MissingHistory(`${rpc.host} lists fewer than the ${count} events of ${source}.`)
  return logs.filter(log =>
    topics.every((topic, i) => topic === null || topic.toLowerCase() === log.topics[i]),
  )
}
