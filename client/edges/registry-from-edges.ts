// The registered edges, the claims to a domain, and where the events of a name are. In an open network, edges supply
// these lists, the newest blocks complete them, and the contracts confirm each entry. If no edge answers, the events
// since the deployment are read.

import { edgeApi, listedChangesMax, listedClaimsMax, type RegisteredEdge } from '../../base/api/edge.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { callEdge, endpointOf } from '../../base/io/edge-client.ts'
import { recentLogs } from '../../registry-contract/io/contract-logs.ts'
import type { HistoryHelp } from '../../registry-contract/io/name-history.ts'
import { readEdge, readEdgeCounter } from '../../registry-contract/io/read-edge.ts'
import {
  claimsOn,
  edgesOn,
  presentClaims,
  registryOf,
} from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { type ClaimEntry, domainHash } from '../../registry-contract/names/domain-claims.ts'
import { childNode, isLabel } from '../../registry-contract/names/label.ts'
import { firstAnswer } from '../../registry-contract/sync/first-answer.ts'
import { takeFirstEdges } from '../io/first-reads.ts'
import { addressesOf, isDevnet, type Network, type NetworkEdge } from '../network/network-profile.ts'
import { copiesNeeded } from '../publish/store-copies.ts'
import { type OpenChain, openEndpoints, type Patience } from '../wallet/chain-access.ts'
import { claimsFromEdges, type ListSource, labelOf } from './account-lists.ts'
import { askEdgeLists, askEdges, type EdgeSource, listsFromEdges, mergeEdgeLists } from './ask-edges.ts'
import { edgeReports, isDead } from './status.ts'

/** Edges that are queried at a time. Each of them knows the others, and can look up the holders of a CID. */
const askedMax = 8

/** Maximum concurrent calls. */
const callsMax = 20
/** A command needs the list several times. An entry can lapse without a change of the contract. */
const keptMs = 10_000
const kept = new WeakMap<object, { key: string; until: number; edges: readonly RegisteredEdge[] }>()

/** All registered edges, by key. Fewer than `listsMin` answers of edges count as none. Faults of the chain. */
export async function listEdges(source: EdgeSource, listsMin = 1): Promise<readonly RegisteredEdge[]> {
  const { rpc, addresses } = source
  if (!listsFromEdges(source))
    return (
      source.registered ?? (await edgesOn(rpc, addresses).catch(error => unconfirmedEdges(source, error)))
    )
  const sequence = await readEdgeCounter(rpc, addresses, 'sequence')
  // The first edge of a new network has nobody to ask.
  if (sequence === 0) return []
  const key = `${rpc.url} ${sequence} ${listsMin}`
  const earlier = kept.get(addresses)
  if (earlier?.key === key && Date.now() < earlier.until) return earlier.edges
  const answers = await askEdgeLists(source)
  // Whoever is on the path can forge the answers of all addresses of the network's domain.
  const sources = new Set(answers.map(({ from }) => (source.edges.includes(from) ? from : 'other')))
  const lists = answers.map(({ edges }) => edges)
  const edges = sources.size < listsMin ? [] : await confirmEdges(source, lists)
  if (edges.length === 0) return await edgesOn(rpc, addresses)
  kept.set(addresses, { key, until: Date.now() + keptMs, edges })
  return edges
}

/** For work on many domains: reads the edges once, where `listEdges` would read them for each. Faults of the chain. */
export async function withEdgeList(chain: OpenChain): Promise<OpenChain & EdgeSource> {
  return listsFromEdges(chain) ? chain : { ...chain, registered: await provenEdges(chain) }
}

async function confirmEdges({ rpc, addresses }: EdgeSource, lists: readonly (readonly RegisteredEdge[])[]) {
  const logs = await recentLogs(rpc, { address: addresses.contracts.EdgeRegistry.address })
  const added = registryOf(addresses, logs).edges()
  const changed = new Set(logs.map(({ topics }) => topics[1]))
  const listed = mergeEdgeLists(lists).entries.filter(
    one => !added.some(edge => edge.peerKey === one.peerKey),
  )
  const waiting = [
    ...added,
    ...listed.map(one => (changed.has(one.peerKey) ? { ...one, isLapsed: false } : one)),
  ]
  const found = new Map<string, RegisteredEdge>()
  while (waiting.length > 0)
    // Anybody can make an entry with the key of another edge. The owner that most lists name comes first.
    for (const one of await Promise.all(
      waiting.splice(0, callsMax).map(edge => readEdge(rpc, addresses, edge)),
    ))
      if (one !== undefined && !found.has(one.edge.peerKey)) found.set(one.edge.peerKey, one.edge)
  return [...found.values()].sort((a, b) => (a.peerKey < b.peerKey ? -1 : 1))
}

async function unconfirmedEdges(source: EdgeSource, failure: unknown): Promise<readonly RegisteredEdge[]> {
  const [first] = isFault(failure) ? await askEdgeLists(source) : []
  if (first === undefined) throw failure
  return first.edges
}

/** Returns those of `edges` that gossip has given up. */
export async function findDead(edges: readonly RegisteredEdge[]): Promise<ReadonlySet<RegisteredEdge>> {
  const reports = await edgeReports({ edges: edges.map(endpointOf) })
  const statuses = reports.map(({ status }) => status)
  return new Set(edges.filter((_, i) => !statuses[i] && isDead(reports[i]!.edge.address, statuses)))
}

/** As `listEdges`, without the lapsed entries of dead edges. */
export async function countedEdges(source: EdgeSource): Promise<readonly RegisteredEdge[]> {
  return await withoutAbandoned(await listEdges(source))
}

export async function withoutAbandoned(edges: readonly RegisteredEdge[]): Promise<readonly RegisteredEdge[]> {
  if (!edges.some(({ isLapsed }) => isLapsed)) return edges
  const dead = await findDead(edges)
  return edges.filter(edge => !(edge.isLapsed && dead.has(edge)))
}

/** As `listEdges`, but never an unconfirmed list, not even while the chain of a private network is silent. */
export async function provenEdges(source: EdgeSource, listsMin = 1): Promise<readonly RegisteredEdge[]> {
  if (listsFromEdges(source)) return await listEdges(source, listsMin)
  return source.registered ?? (await edgesOn(source.rpc, source.addresses))
}

/** Valid claims to a domain, with the names of their sites. Faults of the chain. */
export async function listClaims(
  source: ListSource,
  domain: string,
): Promise<{ claim: ClaimEntry; label: string | undefined }[]> {
  const { rpc, reader, addresses } = source
  const lists = listsFromEdges(source)
    ? await askEdges(source, (edge, call) =>
        callEdge(edge, edgeApi.domainClaims, { ...call, params: { domain } }),
      )
    : []
  const named = lists
    .flatMap(({ claims }) => claims.slice(0, listedClaimsMax))
    .filter(({ label }) => isLabel(label))
  const labels = new Map(named.map(({ label }) => [childNode(addresses.suffixNode, label), label]))
  const confirm = async (): Promise<ClaimEntry[] | undefined> => {
    // One edge could hide a claim. Anybody can claim a domain, and so push its owner's claim off the list.
    if (lists.length === 1 || lists.some(({ claims }) => claims.length >= listedClaimsMax))
      return claimsFromEdges(source, ({ name }) => name === domain)
    const filter = { address: addresses.contracts.DomainClaims.address, topics: [null, domainHash(domain)] }
    const recent = (await recentLogs(rpc, filter)).flatMap(({ topics }) => topics[2] ?? [])
    const owners = [...named.map(({ owner }) => owner), ...recent.map(topic => `0x${topic.slice(26)}`)]
    return presentClaims(
      reader,
      addresses,
      owners.map(owner => ({ name: domain, owner })),
    )
  }
  const claims = (lists.length > 0 ? await confirm() : undefined) ?? (await claimsOn(rpc, addresses, domain))
  return Promise.all(
    claims.map(async claim => ({
      claim,
      label: labels.get(claim.site) ?? (await labelOf(source, claim.site)),
    })),
  )
}

/** Lets the history of a name ask edges for its blocks, and warn of changes that nobody lists. */
export function historyHelp(source: EdgeSource & Pick<OpenChain, 'onWarning'>, label: string): HistoryHelp {
  return {
    async blocks() {
      const lists = await askEdges(source, (edge, call) =>
        callEdge(edge, edgeApi.nameChanges, { ...call, params: { label } }),
      )
      return [...new Set(lists.flatMap(({ blocks }) => blocks.slice(0, listedChangesMax)))]
    },
    onMissing: ({ message, hint }) => source.onWarning?.(`${message} ${hint}`),
  }
}

export async function edgesInRegistry(source: EdgeSource): Promise<NetworkEdge[]> {
  const registered = await countedEdges(source)
  return registered
    .flatMap(({ addresses: [address], dnsPort, httpPort, httpsPort, overlayPort, peerKey }) =>
      address === undefined ? [] : [{ address, dnsPort, httpPort, httpsPort, overlayPort, peerKey, pid: 0 }],
    )
    .sort((a, b) => a.address.localeCompare(b.address, 'en', { numeric: true }))
    .map((edge, i) => ({ number: i + 1, ...edge }))
}

/** Except for a devnet, the registry decides. If no endpoint answers, the edges of the profile are used. */
export async function withRegisteredEdges(network: Network, patience?: Patience): Promise<Network> {
  if (isDevnet(network)) return network
  const endpoints = openEndpoints(network.rpc, patience)
  try {
    const addresses = await addressesOf(network)
    const edges =
      takeFirstEdges(addresses, network.rpc) ??
      (await firstAnswer(endpoints, rpc => edgesInRegistry({ rpc, addresses, edges: network.edges })))
    return edges.length === 0 ? network : { ...network, edges }
  } catch (error) {
    if (!isFault(error) || network.edges.length === 0) throw error
    if (network.edges.every(({ peerKey }) => peerKey !== undefined)) return network
    // An attacker who briefly blocks the endpoint must not be able to force a plaintext upload.
    return {
      ...network,
      edges: network.edges.map(edge => (edge.peerKey ? edge : { ...edge, lacksKey: true })),
    }
  } finally {
    await Promise.all(endpoints.map(endpoint => endpoint.close()))
  }
}

/** Throws Fault content/missing unless enough edges store all of the content with this CID. */
export async function requireStored(chain: OpenChain, root: string): Promise<void> {
  const edges = (await edgesInRegistry(chain)).slice(0, askedMax)
  const needed = copiesNeeded(edges.length)
  let copies = 0
  const isStored = async (edge: NetworkEdge): Promise<void> => {
    const { holders } = await callEdge(edge, edgeApi.holders, { params: { cid: root } })
    copies = Math.max(copies, holders.length)
    if (holders.length < needed) throw new Fault('content/missing', `${edge.address} knows too few copies`)
  }
  await Promise.any(edges.map(isStored)).catch(cause => {
    throw new Fault(
      'content/missing',
      copies === 0 ? `no edge stores ${root}` : `only ${copies} of ${needed} edges store ${root}`,
      {
        hint: 'Publish the content first, or use --force to point the name to it anyway.',
        cause,
      },
    )
  })
}
