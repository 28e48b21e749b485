// Serves an owner's published zone as an edge does, without a chain or peers, for a test in the lab's network
// namespace. The zone is validated on a worker thread and addresses are selected for each query from the presigned
// ones.
//
// Arguments: the signed zone file, the file of presigned addresses, and the listen addresses. The edges take turns.

import { readFile } from 'node:fs/promises'
import { realClock } from '../../base/io/clock.ts'
import { createLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { createResponder } from '../../resolver/authoritative/responder.ts'
import { createZoneValidator } from '../../resolver/dnssec/io/validation-workers.ts'
import { serveTcp } from '../../resolver/io/tcp.ts'
import { serveUdp } from '../../resolver/io/udp.ts'
import { OwnerZones } from '../../resolver/owner-zones/owner-zones.ts'
import { placedEdges } from './lab-zones.ts'

const [zoneFile, presignedFile, ...addresses] = process.argv.slice(2) as [string, string, ...string[]]
const log = createLog({ name: 'owner', level: 'info' })
const meter = createMeter()
const zones = new OwnerZones(
  {
    claimOf: () => ({ root: 'published', sequence: 1, owner: 'A' }),
    labels: () => [],
    read: async () => ({ zone: await readFile(zoneFile), addresses: await readFile(presignedFile) }),
    validate: createZoneValidator(new AbortController().signal),
    serves: () => true,
    withSite: zone => zone,
    retain: () => {},
    save: () => {},
    clock: realClock,
    wallNow: Date.now,
    zonesMax: 1,
    bytesMax: 2 ** 24,
    log,
    meter,
  },
  [],
)
zones.refresh(['owner'])
await zones.idle()

let turn = 0
const respond = createResponder({
  suffixes: [],
  zones: () => zones.zones(),
  names: { site: () => undefined, serial: () => 0 },
  edges: {
    near: () => [...placedEdges.slice(turn++ % placedEdges.length), ...placedEdges],
    servers: () => [],
  },
  meter,
  onBug: error => log.error({ err: error }, 'a DNS query failed because of a bug'),
})
for (const address of addresses) {
  const serving = { address, port: 53, respond, meter, log }
  await serveUdp(serving)
  await serveTcp(serving)
}
