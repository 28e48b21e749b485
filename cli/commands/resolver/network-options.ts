// What the local resolver needs of a network: its contracts, endpoints and edges.

import { mkdir } from 'node:fs/promises'
import { withoutFault } from '../../../base/fault.ts'
import { startInterval } from '../../../base/io/interval.ts'
import type { Log } from '../../../base/io/log.ts'
import { addressesOf, type Network } from '../../../client/network/network-profile.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import type { ResolverNetwork } from '../../../local-resolver/io/network-names.ts'
import { createRpcs } from '../../../registry-contract/io/json-rpc.ts'
import { createQuorumHeaders, type HeaderSource } from '../../../registry-contract/sync/header-sources.ts'
import { openHeaders } from '../../../services/chain/io/trusted-headers.ts'

const edgesEveryMs = 10 * 60_000
/** Allows one more try after status 429. Clients of DNS give up after 5 s, and the edges have proofs too. */
const rateWaitMsMax = 1200

/** Headers by the signatures of validators, in place of a majority of the endpoints. */
export interface BeaconOptions {
  /** Comma-separated beacon node URLs. */
  readonly beacon: string
  readonly checkpoint: string
  /** Same format as `chain.forks`. */
  readonly forks: string
  /** Keeps the newest block that was verified. */
  readonly folder: string
  readonly log: Log
}

/**
 * Faults: config/unreadable, config/invalid, input/invalid. An unreachable endpoint is not an error: it may recover.
 */
export async function resolverNetwork(
  network: Network,
  stack: AsyncDisposableStack,
  log: Log,
  beacon?: BeaconOptions,
): Promise<ResolverNetwork> {
  const endpoints = createRpcs(network.rpc, { rateWaitMsMax })
  // Listing the attesters takes many requests. No query waits for it, so it may wait out rate limits.
  const patient = createRpcs(network.rpc)
  for (const endpoint of [...endpoints, ...patient]) stack.defer(() => endpoint.close())
  let { edges } = network
  const update = async (): Promise<void> => {
    // Loaded after the start, because it needs much code to read the registry.
    const { withRegisteredEdges } = await import('../../../client/edges/registry-from-edges.ts')
    edges = (await withRegisteredEdges(network)).edges
  }
  // After a Fault, the known edges stay.
  void update().catch(withoutFault)
  stack.defer(startInterval(edgesEveryMs, update, withoutFault))
  const addresses = await addressesOf(network)
  const reader = async () =>
    (await import('./read-attesters.ts')).attesterReader(patient, addresses, network.edges)
  return {
    attesters: addresses.builtIn
      ? undefined
      : { edges: async () => (await reader()).edges(), draw: async keys => (await reader()).draw(keys) },
    acceptsAttested: beacon === undefined,
    addresses,
    endpoints,
    beacons: beacon?.beacon,
    hasLatest: beacon === undefined,
    headers:
      beacon === undefined
        ? // As `inxt name show`: people want to know how things stand now, and answers live for seconds.
          withoutClock(createQuorumHeaders({ endpoints, depth: 0 }), log)
        : await openBeaconHeaders(beacon, stack, { addresses, endpoints }),
    edges: () => edges,
  }
}

const farFuture = Number.MAX_SAFE_INTEGER
const clockErrorMsMax = 5 * 60_000

/** A majority of endpoints knows the time better than a machine whose clock is wrong. */
function withoutClock(headers: HeaderSource, log: Log): HeaderSource {
  let isReported = false
  return {
    async newest(now) {
      const header = await headers.newest(farFuture)
      const isBehind = header.minedAt > now + clockErrorMsMax
      if (isBehind && !isReported)
        log.warn(`the clock of this machine is behind: the chain has a block of ${dateText(header.minedAt)}`)
      isReported = isBehind
      return header
    },
    at: number => headers.at(number, farFuture),
  }
}

function dateText(at: number): string {
  return `${new Date(at).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}

/** The light client of an edge. */
async function openBeaconHeaders(
  { beacon, checkpoint, forks, folder, log }: BeaconOptions,
  stack: AsyncDisposableStack,
  chain: Pick<ResolverNetwork, 'addresses' | 'endpoints'>,
): Promise<HeaderSource> {
  const values = { 'chain.beacon': beacon, 'chain.checkpoint': checkpoint, 'chain.forks': forks }
  const settings = settingsFrom([{ source: '--beacon, --checkpoint and --fork', values }])
  await mkdir(folder, { recursive: true })
  return openHeaders({ settings, folder, log, stack }, chain)
}
