// One devnet of five edges for the suites that only need a running network. `test/groups.ts` runs them in one process.
// A suite that stops an edge continues it.

import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before } from 'node:test'
import type { Network } from '../../client/network/network-profile.ts'
import { devnetChainId } from '../../registry-contract/deployment/known-chains.ts'
import { type Devnet, startDevnet } from '../harness/launcher.ts'
import { type Place, reservePlace } from '../harness/place.ts'
import { until } from '../harness/processes.ts'
import { edgeView } from './edge-view.ts'

export interface SharedDevnet {
  readonly devnet: Devnet
  readonly network: Network
  /** Commands take this folder as `--data`. */
  readonly data: string
  /** An empty folder for this suite alone. */
  readonly folder: string
}

/** The edges expect gateways of IPFS at this port and the next one, and a DNS server at this port. */
export const outsideIpfs = { address: `127.0.${2 + (process.pid % 250)}.200`, port: 11_080 }

const edgeCount = 5
let suites = 0
let running: Promise<{ place: Place; devnet: Devnet }> | undefined

/** Call it in the body of a suite. The devnet runs from the first test of the first suite to the last of the last. */
export function shareDevnet(title: string): SharedDevnet {
  suites++
  let shared: SharedDevnet | undefined
  before(async () => {
    running ??= start()
    const { place, devnet } = await running
    const network = await devnet.network()
    await allServe(network)
    const folder = join(place.folder, title)
    await mkdir(folder)
    shared = { devnet, network, data: join(place.folder, '.inxt'), folder }
  })
  after(async () => {
    suites--
    if (suites > 0 || running === undefined) return
    const { place, devnet } = await running
    await devnet.stop()
    await place.remove()
  })
  const get = (): SharedDevnet => {
    if (shared === undefined) throw new Error('the devnet is not up yet')
    return shared
  }
  return {
    get devnet() {
      return get().devnet
    },
    get network() {
      return get().network
    },
    get data() {
      return get().data
    },
    get folder() {
      return get().folder
    },
  }
}

async function start(): Promise<{ place: Place; devnet: Devnet }> {
  const place = await reservePlace(edgeCount)
  const { address, port } = outsideIpfs
  const settings = {
    // The suites stop several edges at once, which could be all edges of a partition.
    'pgrid.replicas': edgeCount,
    'ipfs.gateways': `http://${address}:${port},http://${address}:${port + 1}`,
    'ipfs.routers': '',
    'ipfs.dnsServers': `${address}:${port}`,
    'ens.rpc': `http://127.0.0.1:${place.ports.chain}`,
    'ens.chainId': devnetChainId,
  }
  const set = Object.entries(settings).map(entry => entry.join('='))
  return { place, devnet: await startDevnet({ ...place, set }) }
}

/** Resolves when every edge finds all others alive. */
export function allServe({ edges }: Network): Promise<true> {
  return until('every edge finds all others alive', 120_000, async () => {
    const views = await Promise.all(edges.map(edgeView))
    return views.every(({ aliveAddresses }) => aliveAddresses.length === edges.length) || undefined
  })
}
