// What one edge sees of clients reaches another through the real overlay: gossip for coordinates, the grid for records.

import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { toHex } from '../../base/bytes.ts'
import { eventually } from '../../base/io/eventually.ts'
import { createLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { presets } from '../../config/presets.ts'
import { parsePrefix } from '../../resolver/selection/client-subnet.ts'
import type { LiveEdge } from '../../services/live-edges.ts'
import { openEdgeSelector } from '../../services/selection/select-edges.ts'
import { openOverlay } from './overlay.ts'

/** Subnet for this process alone. All of 127/8 is loopback on Linux. */
const net = `127.93.${1 + (process.pid % 250)}`

const folder = await mkdtemp(join(tmpdir(), 'inxt-clients-grid-'))
const stack = new AsyncDisposableStack()
after(async () => {
  await stack.disposeAsync()
  await rm(folder, { recursive: true })
})

const serving: LiveEdge[] = []
async function edge(i: number) {
  const address = `${net}.${i}`
  const settings = settingsFrom([
    { source: 'devnet', values: presets.devnet },
    {
      source: 'test',
      values: {
        'edge.address': address,
        'overlay.port': 4093,
        'overlay.bootstrap': `${net}.1:4093`,
        'membership.probeIntervalMs': 50,
        'clients.publishMs': 1000,
        'clients.cacheTtlMs': 1000,
        'clients.samplesMin': 1,
      },
    },
  ])
  const ground = {
    settings,
    folder: join(folder, `${i}`),
    log: createLog({ name: 'test', level: 'silent' }),
    meter: createMeter(),
    stack,
    onReload() {},
  }
  await mkdir(ground.folder)
  const overlay = await openOverlay(ground, () => {}, { checkProof: () => undefined })
  serving.push({
    peer: overlay.peer,
    peerKey: `0x${toHex(overlay.publicKey)}`,
    owner: '0x0',
    operatorKey: '0x0',
    address,
    ipv6: '',
    dnsPort: 53,
    httpPort: 80,
    httpsPort: 443,
    overlayPort: 4093,
    stakeWei: 0n,
    withdrawableAt: 0,
  })
  const clients = await openEdgeSelector(ground, {
    serving: () => serving,
    rttMs: overlay.rttMs,
    coordinateOf: overlay.coordinateOf,
    self: overlay.peer,
    records: overlay.records,
    openRequests: () => async () => ({ load: 0, traffic: 0, trafficMax: null, priceMs: 0, penaltyMs: 0 }),
    loads: new Map(),
    ownLoad: () => 0,
  })
  return { overlay, clients }
}

test('an edge learns from another where a client is', async () => {
  const edges = [await edge(1), await edge(2), await edge(3)]
  const client = parsePrefix('9.9.9.0/24')!
  const [first, , third] = edges
  // Once a round trip on loopback is measured, that edge is as near as the third, and takes turns with it.
  const firstChoices = Array.from({ length: 10 }, () => third!.clients.nearestEdges(client, 1)[0]!.peer)
  assert.ok(firstChoices.includes(third!.overlay.peer))
  assert.equal(third!.clients.describe(client).choice.source, 'here')
  await eventually(
    'the first has a coordinate',
    () => (first!.overlay.coordinateOf(first!.overlay.peer)?.base.error ?? 1) < 1,
  )
  await eventually('the third knows', () => {
    first!.clients.rttMeasured('9.9.9.9', 1)
    third!.clients.nearestEdges(client, 1)
    return third!.clients.stats().known === 1
  })
  assert.equal(third!.clients.scopeBits(client), 24)
})
