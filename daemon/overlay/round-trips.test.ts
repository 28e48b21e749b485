// What one edge sees of clients reaches another over the real channel between edges.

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
import { installedCountryFile, readCountryFile } from '../../services/io/country-file.ts'
import type { LiveEdge } from '../../services/live-edges.ts'
import { reportRequests } from '../../services/selection/edge-requests.ts'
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

const { memory } = await readCountryFile(installedCountryFile()!)
let serving: readonly LiveEdge[] = []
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
        'http.tlsPort': 443,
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
  const overlay = await openOverlay(
    ground,
    () => {},
    { checkProof: () => undefined },
    { edges: () => serving },
  )
  serving = serving.concat({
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
    measuredMs: overlay.measuredMs,
    countryDatabase: () => memory,
    openReportRequests: reportRequests(overlay.channel, ground.log),
    openRequests: () => async () => ({ load: 0, traffic: 0, trafficMax: null, priceMs: 0, penaltyMs: 0 }),
    loads: new Map(),
    ownLoad: () => 0,
  })
  return { overlay, clients }
}

test('an edge learns from another which edge is near a country', async () => {
  const edges = [await edge(1), await edge(2), await edge(3)] as const
  for (const { overlay } of edges) overlay.registryChanged()
  const [first, , third] = edges
  const client = parsePrefix('86.130.11.0/24')!
  assert.equal(third.clients.areaOf(client), '')
  first.clients.rttMeasured('::ffff:86.130.10.10', 20)
  await eventually('the third knows', () => third.clients.distanceMs('GB', first.overlay.peer) === 20)
  assert.equal(third.clients.areaOf(client), 'GB')
  const { answer } = third.clients.explain(client, () => third.clients.nearestEdges(client, 1))
  assert.equal(answer[0]!.peer, first.overlay.peer)
})
