// The answers that an edge selects for each client, without the rest of an edge, for a test in the lab's network
// namespace: a zone signed by its owner, presigned addresses, and an operator's client map.
//
// Arguments: the listen address, and a folder with `zone`, `bundle` and `map`. Three edges serve, 203.0.113.1 to .3;
// the first is the nearest.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { assignmentLayer } from '../../config/io/read-settings.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { createResponder } from '../../resolver/authoritative/responder.ts'
import { decodePresignedAddresses } from '../../resolver/dnssec/presigned-addresses-codec.ts'
import { viewPresignedAddresses } from '../../resolver/dnssec/presigned-addresses-view.ts'
import { serveTcp } from '../../resolver/io/tcp.ts'
import { serveUdp } from '../../resolver/io/udp.ts'
import { createZone } from '../../resolver/zone/build-zone.ts'
import { readZone } from '../../resolver/zone/parse-zone-file.ts'
import { withPresignedAddresses } from '../../resolver/zone/presigned-zone.ts'
import type { LiveEdge } from '../../services/live-edges.ts'
import { withoutAreas } from '../../services/selection/io/testing-selector.ts'
import { openEdgeSelector } from '../../services/selection/select-edges.ts'

const [address, folder] = process.argv.slice(2) as [string, string]
const edges = [1, 2, 3].map(
  (i): LiveEdge => ({
    peer: `peer ${i}`,
    peerKey: '0x',
    owner: '0x',
    operatorKey: '0x',
    stakeWei: 0n,
    withdrawableAt: 0,
    address: `203.0.113.${i}`,
    ipv6: '',
    dnsPort: 53,
    httpPort: 80,
    httpsPort: 0,
    overlayPort: 4001,
  }),
)
const log = createLog({ name: 'clients', level: 'warn' })
const meter = createMeter()
const stack = new AsyncDisposableStack()
const settings = settingsFrom([assignmentLayer([`clients.map=${join(folder, 'map')}`])])
const clients = await openEdgeSelector(
  { settings, folder, log, meter, stack, onReload() {} },
  {
    serving: () => edges,
    rttMs: peer => 30 * edges.findIndex(edge => edge.peer === peer),
    coordinateOf: () => undefined,
    self: edges[0]!.peer,
    ...withoutAreas,
    openRequests: () => async () => ({ load: 0, traffic: 0, trafficMax: null, priceMs: 0, penaltyMs: 0 }),
    loads: new Map(),
    ownLoad: () => 0,
  },
)
const bytes = readFileSync(join(folder, 'bundle'))
const bundle = decodePresignedAddresses(bytes)
const { records } = readZone(readFileSync(join(folder, 'zone'), 'utf8'), bundle.zone)
const zones = [
  withPresignedAddresses(createZone(records, bundle.zone), {
    site: 'site',
    owners: bundle.owners,
    sets: viewPresignedAddresses(bytes),
  }),
]
const respond = createResponder({
  suffixes: [],
  zones: () => zones,
  names: { site: () => undefined, serial: () => 0 },
  edges: {
    near: (_site, client, countMax) =>
      clients.nearestEdges(client, Math.min(countMax, 1)).map(({ address: ipv4 }) => ({ ipv4 })),
    scopeBits: clients.scopeBits,
    servers: () => [],
  },
  meter,
  onBug: error => log.error({ err: error }, 'a DNS query failed because of a bug'),
})
const serving = { address, port: 53, respond, meter, log }
await serveUdp(serving)
await serveTcp(serving)
