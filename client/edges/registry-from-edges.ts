// What edges tell of the registry: its edges, the claims to a domain, and where the events of a name are. Commands read
// the chain themselves if their endpoint lists enough events.

import { edgeApi, type RegisteredEdge } from '../../base/api/edge.ts'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint, endpointOf } from '../../base/io/edge-client.ts'
import {
  claimsOn,
  confirmClaims,
  edgesOn,
  labelOn,
} from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { childNode, isLabel } from '../../registry-contract/names/label.ts'
import { readEdgeEntry } from '../../registry-contract/payments/io/read-payments.ts'
import { firstAnswer } from '../../registry-contract/sync/first-answer.ts'
import { takeFirstEdges } from '../io/first-reads.ts'
import { addressesOf, isDevnet, type Network, type NetworkEdge } from '../network/network-profile.ts'
import { copiesNeeded } from '../publish/store-copies.ts'
import { type OpenChain, openEndpoints, type Patience } from '../wallet/chain-access.ts'
import { edgeReports, isDead } from './status.ts'

/** Edges that are queried at a time. Each of them knows the others, and can look up the holders of a CID. */
const askedMax = 8

type EdgeSource = Pick<OpenChain, 'rpc' | 'addresses' | 'edges'>

/** The first answer of an edge. If there is none, `failure` is thrown: why the chain was not read. */
function askEdges<T>(
  edges: readonly EdgeEndpoint[],
  failure: Fault,
  ask: (edge: EdgeEndpoint) => Promise<T>,
): Promise<T> {
  return Promise.any(edges.slice(0, askedMax).map(ask)).catch(() => {
    throw failure
  })
}

/** An edge that has not read the chain yet lists nothing, and must not be the first to answer. */
function requireSome<T>(list: readonly T[]): readonly T[] {
  if (list.length === 0) throw new Fault('edge/failed', 'the edge knows nothing yet')
  return list
}

/**
 * All registered edges, from the chain, or from an edge if the endpoint cannot list the events since the deployment.
 * Faults of the chain.
 */
export async function listEdges({ rpc, addresses, edges }: EdgeSource): Promise<readonly RegisteredEdge[]> {
  try {
    return await edgesOn(rpc, addresses)
  } catch (error) {
    if (!isFault(error)) throw error
    return askEdges(edges, error, async edge => requireSome((await callEdge(edge, edgeApi.edges)).edges))
  }
}

/** Returns those of `edges` that gossip has given up. */
export async function findDead(edges: readonly RegisteredEdge[]): Promise<ReadonlySet<RegisteredEdge>> {
  const reports = await edgeReports({ edges: edges.map(endpointOf) })
  const statuses = reports.map(({ status }) => status)
  return new Set(edges.filter((_, i) => !statuses[i] && isDead(reports[i]!.edge.address, statuses)))
}

/** As `listEdges`, without the lapsed entries of dead edges. An edge of release 0.7.0 serves without renewing. */
export async function countedEdges(source: EdgeSource): Promise<readonly RegisteredEdge[]> {
  return await withoutAbandoned(await listEdges(source))
}

export async function withoutAbandoned(edges: readonly RegisteredEdge[]): Promise<readonly RegisteredEdge[]> {
  if (!edges.some(({ isLapsed }) => isLapsed)) return edges
  const dead = await findDead(edges)
  return edges.filter(edge => !(edge.isLapsed && dead.has(edge)))
}

/** As `listEdges`, but the key and the IPv4 address in the list of an edge are confirmed on the chain. */
export async function provenEdges(source: EdgeSource): Promise<readonly RegisteredEdge[]> {
  const { rpc, addresses } = source
  const fromChain = await edgesOn(rpc, addresses).catch(withoutFault)
  if (fromChain !== undefined) return fromChain
  const proven: RegisteredEdge[] = []
  for (const edge of await listEdges(source)) {
    const { ipv4 } = await readEdgeEntry(
      rpc,
      addresses.contracts.EdgeRegistry.address,
      edge.peerKey,
      edge.owner,
    )
    if (ipv4 === edge.addresses[0]) proven.push(edge)
  }
  return proven
}

/**
 * Valid claims to a domain with the names of their sites, from the chain, or from an edge as above: then each claim is
 * checked on the chain. Faults of the chain.
 */
export async function listClaims(
  { rpc, reader, addresses, edges }: EdgeSource & Pick<OpenChain, 'reader'>,
  domain: string,
): Promise<{ claim: ClaimEntry; label: string | undefined }[]> {
  try {
    const claims = await claimsOn(rpc, addresses, domain)
    return await Promise.all(
      claims.map(async claim => ({ claim, label: await labelOn(rpc, addresses, claim.site) })),
    )
  } catch (error) {
    if (!isFault(error)) throw error
    const { claims } = await askEdges(edges, error, edge =>
      callEdge(edge, edgeApi.domainClaims, { params: { domain } }),
    )
    const named = claims.filter(({ label }) => isLabel(label))
    const labels = new Map(named.map(({ label }) => [childNode(addresses.suffixNode, label), label]))
    const confirmed = await confirmClaims(reader, addresses, domain, named)
    return confirmed.map(claim => ({ claim, label: labels.get(claim.site) }))
  }
}

/** The newest blocks in which a name changed, from an edge. `failure` as in `askEdges`. */
export async function changeBlocksOf(
  { edges }: Pick<EdgeSource, 'edges'>,
  label: string,
  failure: Fault,
): Promise<readonly number[]> {
  return askEdges(edges, failure, async edge =>
    requireSome((await callEdge(edge, edgeApi.nameChanges, { params: { label } })).blocks),
  )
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
