import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { confirmedText } from '../../resolver/delegation/save-confirmed-domains.ts'
import { classes, types } from '../../resolver/wire/codes.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { createZoneLookup } from '../../resolver/zone/look-up-name.ts'
import { HealthChecks } from '../health/health-checks.ts'
import { DomainZones } from './domain-zones.ts'
import { openDomains } from './domains.ts'
import { openDomainSockets } from './io/domain-sockets.ts'
import { hostOnDisk } from './testing-domain-host.ts'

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
  const none = () => []
  const host = hostOnDisk(stack, folder, registry)
  const sockets = openDomainSockets(host.settings)
  const names = { site: () => ({ contentCid: 'bafy', sequence: 3 }), serial: () => 1 }
  const domains = await openDomains(host, names, sockets)
  const published = {
    zones: none,
    zoneOf: () => undefined,
    awaits: () => false,
    awaited: none,
    onChange() {},
  }
  const zones = await DomainZones.open({
    host,
    checks: await HealthChecks.open(host),
    names,
    domains,
    published,
    sockets,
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
