// Reads the edges that could be name servers, with the age of their entries.

import { edgeApi, listedEdgesMax, type RegisteredEdge } from '../../base/api/edge.ts'
import { isFault, withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
import { blockTime } from '../../registry-contract/io/name-history.ts'
import { logsFrom, registryOf } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { decodeEvent } from '../../registry-contract/names/decode-events.ts'
import { lapseMs, notRenewedSince } from '../../registry-contract/names/lapse.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { readEdgeEntry } from '../../registry-contract/payments/io/read-payments.ts'
import { parseQuantity } from '../../registry-contract/sync/parse-answers.ts'
import { Voting } from '../../registry-contract/sync/vote-on-answer.ts'
import { inBatches } from '../payments/paid-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { type Candidate, longServingMs } from './choose-name-servers.ts'

type Chain = Pick<OpenChain, 'endpoints' | 'addresses' | 'edges'>

const askedMax = 16
/** Limit on the entries beyond the usual length of a list. Each costs a request to the endpoints. */
const extraMax = 100
const timeoutMs = 3000
const idPattern = /^0x[0-9a-f]{64} 0x[0-9a-f]{40}$/

/** Reads the chain alone, unless the endpoints cannot list the events since the deployment. Faults of the chain. */
export async function readCandidates(chain: Chain, delegated: readonly NameServer[]): Promise<Candidate[]> {
  try {
    return await agreed(chain, rpc => fromEvents(rpc, chain))
  } catch (error) {
    const listed = isFault(error) ? await fromEdges(chain, delegated) : []
    if (listed.length === 0) throw error
    return listed
  }
}

/** An endpoint that decided alone could invent old entries, and so take over the suffix. */
function agreed({ endpoints }: Chain, read: (rpc: Rpc) => Promise<Candidate[]>): Promise<Candidate[]> {
  return new Voting({ endpoints, now: realClock.now }).vote('the registered edges', read, JSON.stringify)
}

async function fromEvents(rpc: Rpc, { addresses }: Chain): Promise<Candidate[]> {
  const logs = await logsFrom(rpc, addresses, 'EdgeRegistry', [])
  const edges = registryOf(addresses, logs).edges()
  /** Block of each registration, oldest first. */
  const blocks: number[] = []
  const positions = new Map<number | string, number>()
  const entries = new Map<string, number>()
  for (const log of logs) {
    const event = decodeEvent('EdgeRegistry', log)
    if (event?.event !== 'EdgeChanged' && event?.event !== 'EdgeRegistered') continue
    // The first deployment does not number its entries.
    const id = 'entry' in event ? event.entry : event.peerKey
    if (!positions.has(id)) positions.set(id, blocks.push(log.blockNumber) - 1)
    entries.set(`${event.peerKey} ${event.owner}`, positions.get(id)!)
  }
  const now = await blockTime(rpc, parseQuantity(await rpc.call('eth_blockNumber', []), 'block number'))
  const longServing = await countLongServing(rpc, blocks, now)
  const lapsed = new Set(await notRenewedSince(edges, now - lapseMs, block => blockTime(rpc, block)))
  return edges.map(edge => {
    const { peerKey, owner, address, ipv6, dnsPort, httpPort, overlayPort } = edge
    const entry = entries.get(`${peerKey} ${owner}`) ?? blocks.length
    const place = { address, addresses: [address, ipv6].filter(Boolean), dnsPort, httpPort, overlayPort }
    return { peerKey, owner, ...place, entry, isLongServing: entry < longServing, isLapsed: lapsed.has(edge) }
  })
}

async function countLongServing(rpc: Rpc, blocks: readonly number[], now: number): Promise<number> {
  let [low, high] = [0, blocks.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (now - (await blockTime(rpc, blocks[middle]!)) >= longServingMs) low = middle + 1
    else high = middle
  }
  return low
}

/** Merges the lists of several edges, so that none can hide the others. The age of an entry stays unknown. */
async function fromEdges(chain: Chain, delegated: readonly NameServer[]): Promise<Candidate[]> {
  const servers = delegated.flatMap(({ addresses: [address] }) => (address ? { address, httpPort: 80 } : []))
  const answers = await Promise.all(
    [...servers, ...chain.edges]
      .slice(0, askedMax)
      .map(edge => callEdge(edge, edgeApi.edges, { timeoutMs }).catch(withoutFault)),
  )
  const lists = answers
    .flatMap(answer => (answer?.edges.length ? [answer.edges] : []))
    .sort((a, b) => a.length - b.length)
  const usualLength = lists[(lists.length - 1) >> 1]?.length ?? 0
  // Lists are sorted by key, so in one that was cut, new entries can have replaced all others.
  if (usualLength === 0 || usualLength >= listedEdgesMax) return []
  const copies = lists.flatMap(list => [...new Map(list.map(edge => [idOf(edge), edge])).values()])
  const valid = copies.filter(edge => idPattern.test(idOf(edge)))
  // Entries that many edges list come first, so that invented ones cannot crowd them out.
  const listed = commonFirst(valid, idOf)
    .slice(0, usualLength + extraMax)
    .map(group => commonFirst(group, edge => `${edge.isLapsed} ${edge.httpPort} ${edge.overlayPort}`)[0]![0]!)
  const registry = chain.addresses.contracts.EdgeRegistry.address
  const confirm = async (rpc: Rpc, edge: RegisteredEdge): Promise<Candidate[]> => {
    const { entry, hasLeft, ipv4: address } = await readEdgeEntry(rpc, registry, edge.peerKey, edge.owner)
    if (entry === 0 || hasLeft) return []
    // Only the IPv4 address is confirmed, so another one counts if the parent zone has it already.
    const glue = delegated.find(server => server.addresses[0] === address)?.addresses ?? []
    const addresses = [address, ...glue.filter(one => one.includes(':'))]
    return [{ ...edge, address, addresses, dnsPort: 53, entry, isLongServing: false }]
  }
  return await agreed(chain, async rpc => (await inBatches(listed, edge => confirm(rpc, edge))).flat())
}

const idOf = ({ peerKey, owner }: RegisteredEdge): string => `${peerKey} ${owner}`

function commonFirst<T>(items: readonly T[], keyOf: (item: T) => string): T[][] {
  return [...Map.groupBy(items, keyOf).values()].sort((a, b) => b.length - a.length)
}
