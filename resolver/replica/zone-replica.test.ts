import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runInSlices } from '../../base/io/yield.ts'
import { createMeter } from '../../base/meter.ts'
import { integerBelow, seededRandom } from '../../base/random.ts'
import { createResponder } from '../authoritative/responder.ts'
import { type BuiltZone, buildServedZone } from '../changes/build-served-zone.ts'
import type { ChangeLog } from '../changes/change-log.ts'
import { copyZone, createCopySigner } from '../changes/copy-zone.ts'
import type { Surroundings } from '../changes/surroundings.ts'
import { adding, date, edited, logWith } from '../changes/testing-changes.ts'
import { ZoneSigner } from '../changes/zone-signer.ts'
import { type KeyPair, signingKey } from '../dnssec/dnskey.ts'
import { copySource, openCopy, packCopy } from '../transfer/copied-zone.ts'
import { types } from '../wire/codes.ts'
import { parseName } from '../wire/name.ts'
import { defaultTtls } from '../zone/suffix-zone.ts'
import { createUnavailableZone, withoutDenials, type Zone } from '../zone/zone.ts'
import { notReplicated } from './not-replicated.ts'
import { ZoneReplica } from './zone-replica.ts'
import { withSource } from './zone-sources.ts'
import { zoneUpdates } from './zone-updates.ts'

const around: Surroundings = {
  site: 'shop',
  sites: { shop: 'bafy', blog: 'bafy' },
  hosts: [{ name: parseName('ns1.token.example.com'), addresses: ['192.0.2.53'] }],
  hostsTtlS: 3600,
  edges: [{ ipv4: '192.0.2.53', httpsPort: 443 }],
  addressTtlS: 30,
  alpn: ['h2'],
  aliases: {},
  serialOffset: 0,
}
const names = { site: () => ({ contentCid: 'bafy', sequence: 1 }), serial: () => 1 }
const nowS = () => date / 1000
/** Ed25519 gives both sides the same signatures. */
const { sign, ...key } = signingKey(parseName('example.com'), false, 15, new Uint8Array(32).fill(1))

function build(log: ChangeLog, keys: readonly KeyPair[], earlier?: BuiltZone): BuiltZone {
  const signerFor = keys.length > 0 ? (records: number) => new ZoneSigner().for(keys, records) : undefined
  const knowledge = { healthy: <T>(servers: T) => servers, rttMs: () => undefined }
  const built = buildServedZone(log, around, { names, nowS, signerFor, knowledge }, earlier?.content)
  withSource(built.zone, { kind: 'log', log, around, keys, hosts: built.content })
  return built
}

function answerOf(zones: readonly Zone[], host: string, type: number) {
  const edges = { near: () => around.edges, servers: () => [] }
  const options = {
    suffixes: [],
    zones: () => zones,
    names,
    edges,
    meter: createMeter(),
    onBug: assert.ifError,
  }
  const packet = Buffer.concat([
    Buffer.from('000100000001000000000001', 'hex'),
    Buffer.from(parseName(`${host}example.com`), 'latin1'),
    Buffer.of(0, 0, type, 0, 1),
    // An OPT record that asks for signatures.
    Buffer.from('00002904d0000080000000', 'hex'),
  ])
  return Buffer.from(createResponder(options)(packet, { address: '192.0.2.1', port: 1 }, 'tcp')!)
}

function follower(): (zones: readonly Zone[]) => readonly Zone[] {
  const replica = new ZoneReplica({ names, nowS, ttls: defaultTtls })
  let sent: readonly Zone[] = []
  return zones => {
    replica.apply(structuredClone(zoneUpdates(sent, zones)))
    sent = zones
    return replica.zones()
  }
}

for (const keys of [[], [key]]) {
  test(`a replica gives the same bytes as the original after each change, with ${keys.length} keys`, async () => {
    const random = seededRandom(1)
    const follow = follower()
    const kinds = ['A 192.0.2.7', 'SITE blog', 'CNAME www', 'ALIAS host-1', 'TXT text', 'NS ns.example.net.']
    let log = await logWith(
      ...Array.from({ length: 100 }, (_, i) => `host-${i} A 192.0.2.${i}`),
      '*.apps SITE blog',
    )
    let built: BuiltZone | undefined
    for (let step = 0; step < 24; step++) {
      log = await edited(log, adding(`new-${step} ${kinds[step % kinds.length]}`))
      built = build(log, keys, built)
      const zones = step === 9 ? [] : step === 16 ? [createUnavailableZone(log.apex)] : [built.zone]
      const copies = follow(zones)
      const changed = [`new-${step}.`, `_dnslink.new-${step}.`, `new-${integerBelow(random, 24)}.`]
      for (const host of ['', 'www.', 'x.apps.', '_acme-challenge.apps.', 'host-50.', ...changed])
        for (const type of [types.A, types.TXT])
          assert.deepEqual(answerOf(copies, host, type), answerOf(zones, host, type), `${step} ${host}`)
      if (step === 0) assert.equal(answerOf(copies, 'new-0.', types.A).readUInt16BE(6), 1 + keys.length)
    }
  })
}

test('checked servers and wrapped zones are left to the main thread', async () => {
  const log = await edited(await logWith(), draft =>
    draft.add('app', 'A', { data: '192.0.2.1', ttlS: 30, check: 'tcp:80' }),
  )
  const { zone } = build(log, [])
  assert.throws(() => answerOf(follower()([zone]), 'app.', types.A), notReplicated)
  assert.throws(() => answerOf(follower()([withoutDenials(zone)]), 'www.', types.A), notReplicated)
})

test('a replica answers from the copy of a partner as the main thread does', async () => {
  const log = await logWith('@ MX 10 mail.example.com.')
  const source = { kind: 'log', log, around, keys: [key], hosts: undefined } as const
  const sites = [{ name: 'shop', hosts: ['example.com'] }]
  const terms = { edge: { ipv4: '192.0.2.99' }, sites, signer: createCopySigner(source), nowS: nowS() }
  const copying = copyZone(source, { ...terms, healthy: servers => servers })
  const copy = { name: 'example.com', ...(await runInSlices(copying)) }
  const follow = follower()
  for (const isAlone of [false, true]) {
    const held = copySource(await runInSlices(packCopy(copy)), isAlone ? ['shop'] : [], isAlone)
    const zones = [withSource(openCopy(held), held)]
    const replicas = follow(zones)
    assert.equal(answerOf(replicas, '', types.A).includes(Buffer.of(192, 0, 2, 99)), isAlone)
    for (const host of ['', '_acme-challenge.', 'missing.'])
      for (const type of [types.A, types.MX, types.TXT])
        assert.deepEqual(answerOf(replicas, host, type), answerOf(zones, host, type))
  }
})
