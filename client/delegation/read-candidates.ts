// Reads the edges that could be name servers, with the age of their entries.

import { listedEdgesMax } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { logsSince, requestsOr } from '../../registry-contract/io/contract-logs.ts'
import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
import { blockTime } from '../../registry-contract/io/name-history.ts'
import { readEdge, readEdgeCounter } from '../../registry-contract/io/read-edge.ts'
import { registryOf } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { decodeEvent } from '../../registry-contract/names/decode-events.ts'
import { lapseMs, notRenewedSince } from '../../registry-contract/names/lapse.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { parseQuantity } from '../../registry-contract/sync/parse-answers.ts'
import { Voting } from '../../registry-contract/sync/vote-on-answer.ts'
import { askEdgeLists, listsFromEdges, mergeEdgeLists } from '../edges/ask-edges.ts'
import { inBatches } from '../edges/in-batches.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { type Candidate, longServingMs } from './choose-name-servers.ts'

type Chain = Pick<OpenChain, 'endpoints' | 'addresses' | 'edges'>

/** Steps of the search for the block of a date. */
const guessesMax = 3
const toleranceMs = 3_600_000

/**
 * Only events tell when each entry was made, so they are read if one request lists them all. Otherwise edges supply the
 * list, and only without any edge is the history read in parts. Faults of the chain.
 */
export async function readCandidates(chain: Chain, delegated: readonly NameServer[]): Promise<Candidate[]> {
  const atOnce = await agreed(chain, rpc => fromEvents(rpc, chain, requestsOr(1))).catch(withoutFault)
  const listed = atOnce ?? (await fromEdges(chain, delegated))
  return atOnce ?? (listed.length > 0 ? listed : await agreed(chain, rpc => fromEvents(rpc, chain)))
}

/** An endpoint that decided alone could invent old entries, and so take over the suffix. */
function agreed<T>({ endpoints }: Chain, read: (rpc: Rpc) => Promise<T>): Promise<T> {
  return new Voting({ endpoints, now: realClock.now }).vote('the registered edges', read, JSON.stringify)
}

async function fromEvents(rpc: Rpc, { addresses }: Chain, requestsMax?: number): Promise<Candidate[]> {
  const logs = await logsSince(
    rpc,
    addresses,
    { address: addresses.contracts.EdgeRegistry.address },
    requestsMax,
  )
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

/** Merges the lists of several edges, so that none can hide the others. */
async function fromEdges(chain: Chain, delegated: readonly NameServer[]): Promise<Candidate[]> {
  const { addresses } = chain
  if (!listsFromEdges(chain)) return []
  const servers = delegated.flatMap(({ addresses: [address] }) => (address ? { address, httpPort: 80 } : []))
  const others = chain.edges.filter(edge => !servers.some(({ address }) => address === edge.address))
  // Each name server is awaited, so that quicker edges cannot hide it, and so have it removed.
  const groups = [...servers.map(server => [server]), others]
  const answers = await Promise.all(groups.map(edges => askEdgeLists({ addresses, edges })))
  const lists = new Map(answers.flat().map(({ from, edges }) => [from.address, edges]))
  const { entries, usualLength } = mergeEdgeLists([...lists.values()])
  // Lists are sorted by key, so in one that was cut, new entries can have replaced all others.
  if (usualLength === 0 || usualLength >= listedEdgesMax) return []
  const [found, oldCount = 0] = await Promise.all([
    agreed(chain, rpc => inBatches(entries, edge => readEdge(rpc, addresses, edge))),
    agreed(chain, rpc => countOldEntries(rpc, chain)).catch(withoutFault),
  ])
  return found.flatMap(one => {
    if (one === undefined) return []
    const { edge, entry } = one
    const address = edge.addresses.find(text => !text.includes(':')) ?? ''
    return { ...edge, address, entry, isLongServing: entry <= oldCount }
  })
}

/** Entries are numbered, so their count in an old block tells which are old. The endpoint needs that block's state. */
async function countOldEntries(rpc: Rpc, { addresses }: Chain): Promise<number> {
  const first = addresses.contracts.EdgeRegistry.blockNumber
  let block = parseQuantity(await rpc.call('eth_blockNumber', []), 'block number')
  let [firstAt, at] = await Promise.all([blockTime(rpc, first), blockTime(rpc, block)])
  const wantedAt = at - longServingMs
  for (let guesses = 0; guesses < guessesMax && firstAt > 0 && firstAt < wantedAt; guesses++) {
    block = first + Math.floor(((block - first) * (wantedAt - firstAt)) / (at - firstAt))
    at = await blockTime(rpc, block)
    if (at > 0 && at <= wantedAt + toleranceMs) return readEdgeCounter(rpc, addresses, 'entryCount', block)
  }
  return 0
}
