import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import type { Network } from '../../daemon/live-network.ts'
import { TestEdges } from '../../overlay/io/testing-channel.ts'
import { confirmedText } from '../../resolver/delegation/save-confirmed-domains.ts'
import { classes, types } from '../../resolver/wire/codes.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { createZoneLookup } from '../../resolver/zone/look-up-name.ts'
import { DomainZones } from './domain-zones.ts'
import { openDomains } from './domains.ts'

test('an edge that starts alone shows the site of a domain at once, and denies nothing', async () => {
  await using stack = new AsyncDisposableStack()
  const folder = await mkdtemp(join(tmpdir(), 'inxt-domains-'))
  stack.defer(() => rm(folder, { recursive: true }))
  const token = 'a'.repeat(32)
  const claims = ['plain.example', 'signed.example'].map(name => ({
    name,
    owner: '0xme',
    site: '0xshop',
    token,
  }))
  const hosts = [{ name: parseName(`${token}.example`), addresses: [] }]
  const saved = claims.map((claim, i) => {
    const ds = i === 0 ? [] : [Uint8Array.of(1, 2, 13, 2, 9)]
    return { claim, delegation: { kind: 'delegated', hosts, ttlS: 300, ds } as const, clearAt: 4e12 }
  })
  await writeFile(join(folder, 'domains.json'), confirmedText(saved))
  const registry = {
    claims: () => claims,
    edges: () => [{ address: 'other' }],
    labelOf: () => 'shop',
    lookup: () => ({ zonehash: '0x' }),
  }
  const overlay = await stack.use(new TestEdges()).add()
  const none = () => []
  const alone = {
    overlay,
    follower: { registry },
    members: none,
    liveEdges: none,
    self: () => ({}),
    onChange() {},
  }
  const network = alone as unknown as Network
  const settings = settingsFrom([{ source: 'test', values: { 'domains.roots': '127.0.0.99' } }])
  const context = { settings, folder, log: silentLog, meter: createMeter(), stack, onReload() {} }
  const names = { site: () => ({ contentCid: 'bafy', sequence: 3 }), serial: () => 1 }
  const domains = await openDomains(context, network, names, 'test')
  const published = {
    zones: none,
    zoneOf: () => undefined,
    awaits: () => false,
    awaited: none,
    onChange() {},
  }
  const zones = await DomainZones.open({
    context,
    network,
    names,
    domains,
    published,
    rttMs: () => undefined,
  })
  const lookUp = createZoneLookup(domains.zones(zones.zones()))
  for (const [name, type, kind] of [
    ['www.plain.example', types.A, 'site'],
    ['plain.example', types.NS, 'answer'],
    ['plain.example', types.MX, 'error'],
    ['mail.plain.example', types.A, 'error'],
    ['signed.example', types.A, 'error'],
  ] as const)
    assert.equal(lookUp({ name: parseName(name), type, class: classes.IN }).kind, kind, name)
  assert.deepEqual(zones.problems(), [])
})
