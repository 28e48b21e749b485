import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { runToEnd } from '../../base/work-in-steps.ts'
import { createResponder } from '../authoritative/responder.ts'
import { createOnlineSigner } from '../dnssec/online-signer.ts'
import { serveUdp } from '../io/udp.ts'
import type { LogSource } from '../replica/zone-sources.ts'
import { copySource, openCopy, packCopy } from '../transfer/copied-zone.ts'
import { classes, types } from '../wire/codes.ts'
import { compareNames, parseName, readName } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import { Reader } from '../wire/reader.ts'
import { createZone } from '../zone/build-zone.ts'
import { createZoneLookup } from '../zone/look-up-name.ts'
import type { Zone } from '../zone/zone.ts'
import { buildServedZone } from './build-served-zone.ts'
import { copyZone } from './copy-zone.ts'
import { logWith } from './testing-changes.ts'
import { recordsIn, signedLog, surroundings, zoneKey } from './testing-surroundings.ts'

const long = 'a'.repeat(62)
const log = await signedLog(
  await logWith(
    '@ MX 10 mail',
    'mail A 192.0.2.25',
    'secret A 192.0.2.7',
    'below.secret A 192.0.2.8',
    `below.${long}a A 192.0.2.8`,
    'deep.empty TXT "text"',
    '*.wild A 192.0.2.9',
    '*.apps SITE blog',
    'sub NS ns.sub',
    'ns.sub A 192.0.2.10',
  ),
)
const nowS = Math.floor(Date.now() / 1000)
const healthy = <T>(servers: T): T => servers

function edgeZone() {
  const signer = createOnlineSigner({ keys: [zoneKey], lifetimeS: 86_400, leadS: 3600, cacheMax: 100 })
  const { zone } = buildServedZone(log, surroundings, {
    names: { site: () => undefined, serial: () => 1 },
    knowledge: { healthy, rttMs: () => undefined },
    signerFor: () => signer,
    nowS: () => nowS,
  })
  return { zone, signer }
}

/** The partner has no IPv6, and names itself for `www`. */
function partnerZone(): Zone {
  const sites = [{ name: 'shop', hosts: ['www.example.com'] }]
  const terms = { edge: { ipv4: '192.0.2.99' }, sites, healthy, signer: edgeZone().signer, nowS }
  const copy = runToEnd(copyZone({ log, around: surroundings } as unknown as LogSource, terms))
  return openCopy(copySource(runToEnd(packCopy({ ...copy, name: 'example.com' })), ['shop'], true))
}

const servers = {
  edge: edgeZone().zone,
  secondary: createZone(recordsIn(edgeZone().zone), log.apex),
  partner: partnerZone(),
}
const ask = (zone: Zone, host: string, type: number = types.A) =>
  createZoneLookup([zone])({ name: parseName(`${host}example.com`), type, class: classes.IN }, true)

function proofOf(zone: Zone, host: string, type?: number) {
  const found = ask(zone, host, type)
  if (found.kind === 'answer') return [...found.records, ...(found.authorities ?? [])]
  if (found.kind === 'referral') return found.authorities
  return found.kind === 'nxdomain' || found.kind === 'nodata' ? found.proof! : []
}

for (const [server, zone] of Object.entries(servers)) {
  test(`no denial of the ${server} has a name that the question lacks`, () => {
    for (const host of ['', 'mail.', 'mail\\000.', 'n.', 'sz.', 'empty.', 'x.empty.', 'x.wild.', 'sub.']) {
      for (const type of [types.A, types.NSEC, types.DS, types.ANY, types.RRSIG]) {
        const text = proofOf(zone, host, type).map(({ name, data }) => name + Buffer.from(dataOctets(data)))
        assert.doesNotMatch(text.join(), /secret|deep|below|apps/, `${host} ${type}`)
      }
    }
  })
}

test('no denial of an edge covers an existing name, whatever is asked', () => {
  const existing = ['secret.', 'below.secret.', `below.${long}a.`].map(host =>
    parseName(`${host}example.com`),
  )
  for (const host of ['secret\\000.', 'secres.', 'secreu.', '\\000.secret.', `${long}b.`]) {
    const links = proofOf(servers.edge, host).filter(({ type }) => type === types.NSEC)
    assert.equal(links.length, 2)
    for (const { name, data } of links) {
      const next = readName(new Reader(dataOctets(data)))
      assert(!existing.some(one => compareNames(name, one) < 0 && compareNames(one, next) < 0), host)
    }
  }
})

test('ANY gets an answer at a host that has only the addresses of a site', () => {
  assert.equal(ask(servers.edge, 'x.apps.', types.ANY).kind, 'answer')
})

test('a random name costs one signature when its answer is sent, and evicts none of the zone', () => {
  const { zone, signer } = edgeZone()
  const costOf = (work: () => unknown): number => {
    const { signed } = signer.counts
    work()
    return signer.counts.signed - signed
  }
  const hosts = Array.from({ length: 300 }, (_, i) => `random-${i}.`)
  proofOf(zone, 'mail.')
  proofOf(zone, 'first.')
  const costs = [
    costOf(() => hosts.map(host => ask(zone, host))),
    costOf(() => hosts.map(host => proofOf(zone, host))),
    costOf(() => proofOf(zone, 'mail.')),
  ]
  assert.deepEqual(costs, [0, 300, 0])
})

const skip = spawnSync('delv', ['-v']).error !== undefined && 'delv is not installed (apt: bind9-dnsutils)'
const answer = /^; fully validated/m
const noType = /ncache nxrrset.*\n; negative response, fully validated/
const noName = /ncache nxdomain.*\n; negative response, fully validated/
const rows: readonly (readonly [host: string, type: string, status: RegExp])[] = [
  ['mail.', 'A', answer],
  ['www.', 'A', answer],
  ['a.b.wild.', 'A', answer],
  ['x.apps.', 'A', answer],
  ['mail.', 'AAAA', noType],
  ['empty.', 'A', noType],
  ['x.wild.', 'TXT', noType],
  ['sub.', 'DS', noType],
  ['no.thing.', 'A', noName],
  ['no.empty.', 'A', noName],
  ['secret\\000.', 'A', noName],
]
const rowsOf: Record<string, typeof rows> = {
  edge: [
    ['mail.', 'NSEC', answer],
    ['x.apps.', 'AAAA', noType],
  ],
  secondary: [['www.', 'AAAA', answer]],
  partner: [['www.', 'AAAA', noType]],
}

for (const [server, zone] of Object.entries(servers)) {
  test(`delv validates every kind of answer of the ${server}`, { skip }, async t => {
    const meter = createMeter()
    const respond = createResponder({
      suffixes: [],
      zones: () => [zone],
      meter,
      names: { site: () => undefined, serial: () => 0 },
      edges: { near: () => [{ ipv4: '192.0.2.54' }], servers: () => [] },
    })
    const udp = await serveUdp({ address: '127.0.0.1', port: 0, respond, meter, log: silentLog })
    t.after(() => udp.close())
    const folder = await mkdtemp(join(tmpdir(), 'inxt-enumeration-'))
    t.after(() => rm(folder, { recursive: true }))
    const anchor = join(folder, 'anchor')
    const key = Buffer.from(zoneKey.bytes).toString('base64')
    await writeFile(anchor, `trust-anchors { example.com. static-key 256 3 15 "${key}"; };\n`)
    for (const [host, type, status] of [...rows, ...rowsOf[server]!]) {
      const args = ['@127.0.0.1', '-p', `${udp.port}`, '-a', anchor, '+root=example.com']
      const { stdout, stderr } = await promisify(execFile)('delv', [...args, `${host}example.com`, type])
      assert.match(stderr + stdout, status, `${host} ${type}: ${stderr}${stdout}`)
    }
  })
}
