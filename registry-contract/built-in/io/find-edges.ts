// Finds edges of a private network through DNS.
//
// DNS only gives addresses. An edge counts if it has a known key, or if a chain with the known blocks names it.

import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { Resolver } from 'node:dns/promises'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { chainApi } from '../../../base/api/chain.ts'
import { withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { keyAt } from '../../../base/io/pinned/dial.ts'
import { type Addresses, parseAddresses } from '../../deployment/contract-addresses.ts'
import type { ChainPeer } from '../blocks.ts'
import type { ChainMarks } from '../invitation.ts'
import { peerKeyOf } from '../signatures.ts'
import type { ServerAddress } from '../whereabouts.ts'

export interface Search {
  readonly suffix: string
  readonly known: readonly ChainPeer[]
  /** With the hash of block 0, or its start, other keys count too. Their proof executes the whole chain. */
  readonly genesis?: string
  readonly newest?: ChainMarks['newest']
  readonly lookUp?: (name: string) => Promise<string[]>
}

const placesMax = 8
const handshakeMs = 3000
const answerMs = 5000
const proofMs = 180_000

function addressesOf(name: string, signal?: AbortSignal): Promise<string[]> {
  const resolver = new Resolver({ timeout: 2000, tries: 2 })
  signal?.addEventListener('abort', () => resolver.cancel(), { once: true })
  return resolver.resolve4(name).catch(() => [])
}

/** Returns the addresses of the suffix, with the ports of the known edges. */
export async function addressesInDns(
  { suffix, known, lookUp }: Search,
  signal?: AbortSignal,
): Promise<ServerAddress[]> {
  const isLocal = lookUp === undefined && known.every(({ address }) => address.startsWith('127.'))
  if (isLocal || !suffix.includes('.')) return []
  const ports = [...new Set(known.map(({ httpPort }) => httpPort))]
  const named = await (lookUp?.(suffix) ?? addressesOf(suffix, signal))
  return named.flatMap(address => ports.map(httpPort => ({ address, httpPort }))).slice(0, placesMax)
}

/** Returns candidates, whose answers the caller still checks by their keys. The list is empty if there is none. */
export async function findEdges(search: Search): Promise<ChainPeer[]> {
  const { known, genesis, newest } = search
  const places = await addressesInDns(search)
  const found = (await Promise.all(places.map(place => greet(place).catch(withoutFault)))).flatMap(
    one => one ?? [],
  )
  const moved = found.flatMap(({ peer }) =>
    known.some(({ peerKey }) => peerKey === peer.peerKey) ? peer : [],
  )
  if (moved.length > 0 || genesis === undefined) return moved
  for (const { peer, addresses } of found) {
    if (!addresses.builtIn?.genesis.startsWith(genesis)) continue
    const edges = await registeredEdges(peer, addresses, newest).catch(withoutFault)
    if (edges?.some(({ peerKey }) => peerKey === peer.peerKey)) return [peer]
  }
  return []
}

/** Returns what a server says of itself. */
export async function greet(
  place: ServerAddress,
  signal?: AbortSignal,
): Promise<{ peer: ChainPeer; addresses: Addresses }> {
  const body = { id: randomUUID(), method: 'inxt_addresses', params: [] }
  const limit = AbortSignal.timeout(handshakeMs)
  const peer = { ...place, peerKey: await keyAt(place, signal ? AbortSignal.any([signal, limit]) : limit) }
  const { result } = await callEdge(peer, chainApi.rpc, {
    body,
    timeoutMs: answerMs,
    ...(signal && { signal }),
  })
  return { peer, addresses: parseAddresses(result, 'the answer of the edge') }
}

/** Verifies the chain of the peer as a new edge does, in a temporary folder. */
async function registeredEdges(
  peer: ChainPeer,
  addresses: Addresses,
  newest: Search['newest'],
): Promise<readonly ChainPeer[]> {
  const [{ ChainCopy }, { httpTransport }, { openLedger }, { Replica }] = await Promise.all([
    import('./chain-copy.ts'),
    import('./http-transport.ts'),
    import('./open-ledger.ts'),
    import('./replica.ts'),
  ])
  await using stack = new AsyncDisposableStack()
  const folder = stack.use(await mkdtempDisposable(join(tmpdir(), 'inxt-chain-'))).path
  const { chainId, builtIn, contracts } = addresses
  const key = generateKeyPairSync('ed25519').privateKey
  const { members, genesis } = builtIn!
  const ledger = openLedger({
    folder,
    chainId,
    members,
    genesis,
    edgeRegistry: contracts.EdgeRegistry.address,
    key,
  })
  stack.defer(() => ledger.close())
  const log = { info() {}, warn() {}, error() {} }
  const roleFile = join(folder, 'role.json')
  const copy = await ChainCopy.open({
    ledger,
    roleFile,
    self: peerKeyOf(key),
    bootstrap: [peer],
    log,
    onBlocks() {},
  })
  const place = { address: '0.0.0.0', httpPort: 0 }
  const replica = new Replica({
    copy,
    ledger,
    key,
    place,
    transport: httpTransport,
    log,
    possibleEdges: async () => [],
  })
  stack.defer(realClock.after(proofMs, () => void replica.stop()))
  await replica.download()
  if (newest !== undefined && !(await ledger.hashAt(newest.number))?.startsWith(newest.hash)) return []
  return copy.tip.edges
}
