import assert from 'node:assert/strict'
import { test } from 'node:test'
import { signingKey } from '../dnssec/dnskey.ts'
import { createOnlineSigner } from '../dnssec/online-signer.ts'
import { recordsOf } from '../dnssec/rrsig.ts'
import { validateZone } from '../dnssec/validate-zone.ts'
import { classes, types } from '../wire/codes.ts'
import { type Name, nameText, parseName } from '../wire/name.ts'
import { createZone } from '../zone/build-zone.ts'
import { createServiceNodes, type ServiceInstance } from '../zone/dns-sd-records.ts'
import { createZoneLookup } from '../zone/look-up-name.ts'
import type { Rrset } from '../zone/rrset.ts'
import type { Zone } from '../zone/zone.ts'
import { type BuildOptions, buildServedZone } from './build-served-zone.ts'
import type { Entry } from './change.ts'
import { dnskeyText, keyOfSecret } from './change-key.ts'
import type { ChangeLog } from './change-log.ts'
import type { Surroundings } from './surroundings.ts'
import { date, edited, logWith } from './testing-changes.ts'

const around: Surroundings = {
  site: 'shop',
  sites: { shop: 'bafy', blog: 'bafy' },
  hosts: [{ name: parseName('ns1.token.example.com'), addresses: ['192.0.2.53'] }],
  hostsTtlS: 3600,
  edges: [{ ipv4: '192.0.2.53', httpsPort: 443 }],
  addressTtlS: 30,
  alpn: ['h2'],
  aliases: { 'known.example.': ['203.0.113.1'] },
  serialOffset: 0,
}
const usual: BuildOptions = {
  names: { site: () => ({ contentCid: 'bafy', sequence: 1 }), serial: () => 1 },
  knowledge: { healthy: servers => servers, rttMs: () => undefined },
  signerFor: undefined,
  nowS: () => date / 1000,
}

function lookUp(log: ChangeLog, host: string, options = usual) {
  const question = { name: parseName(host), type: types.A, class: classes.IN }
  return createZoneLookup([buildServedZone(log, around, options).zone])(question)
}

/** Returns the addresses of four answers in a row. */
async function answersOf(entries: readonly Omit<Entry, 'ttlS'>[], knowledge = {}): Promise<string[]> {
  const log = await edited(await logWith(), draft => {
    for (const entry of entries) draft.add('app', 'A', { ...entry, ttlS: 30 })
  })
  const found = lookUp(log, 'app.example.com', { ...usual, knowledge: { ...usual.knowledge, ...knowledge } })
  assert(found.kind === 'site')
  const client = { octets: Uint8Array.of(198, 51, 100, 1), bits: 32 }
  return Array.from({ length: 4 }, () =>
    found
      .hosts!.near(client, 4, false)
      .map(({ ipv4 }) => ipv4)
      .join(),
  )
}

test('hosts show the sites of the owner, also through a CNAME, and no other site', async () => {
  const log = await logWith('api SITE blog', '*.apps SITE blog', 'old CNAME api', 'x SITE foreign')
  const { sites, problems } = buildServedZone(log, around, usual)
  const shown = [...sites].map(([name, site]) => `${nameText(name).replace('example.com.', '')} ${site}`)
  assert.deepEqual(shown.sort(), [' shop', '*.apps. blog', 'api. blog', 'old. blog', 'www. shop'])
  assert.match(problems.join(), /x cannot show the site foreign/)
})

test("the HTTPS record of a site is chosen for each query, and the owner's stays", async () => {
  const log = await logWith('api SITE blog', 'own SITE blog', 'own HTTPS 1 . alpn=h3', '*.apps SITE blog')
  const ask = createZoneLookup([buildServedZone(log, around, usual).zone])
  const kinds = ['', 'www.', 'api.', 'own.', 'a.apps.'].map(
    host => ask({ name: parseName(`${host}example.com`), type: types.HTTPS, class: classes.IN }).kind,
  )
  assert.deepEqual(kinds, ['site', 'site', 'site', 'answer', 'nodata'])
})

test('a site without a DNSLink keeps all its other records', async () => {
  const log = await logWith('api SITE blog')
  const setsOf = (unlinked: string[]): string[] =>
    [...buildServedZone(log, { ...around, unlinked }, usual).zone.sets!()].map(
      ({ name, type }) => `${nameText(name)} ${type}`,
    )
  const all = setsOf([])
  assert.ok(all.includes(`example.com. ${types.HTTPS}`) && all.includes(`_dnslink.example.com. ${types.TXT}`))
  assert.deepEqual(
    setsOf(['shop', 'blog']),
    all.filter(text => !text.startsWith('_dnslink')),
  )
})

test('an ALIAS whose target is unknown fails, and denies nothing', async () => {
  const log = await logWith('@ ALIAS known.example.', 'new ALIAS unknown.example.', 'loop ALIAS loop')
  const kinds = ['', 'new.'].map(name => lookUp(log, `${name}example.com`).kind)
  assert.deepEqual(kinds, ['answer', 'error'])
})

test('an ALIAS without addresses keeps its name in a transfer, where a wildcard would answer for it', async () => {
  const log = await logWith('* A 192.0.2.99', 'gone ALIAS gone.example.', 'down ALIAS unknown.example.')
  const { zone } = buildServedZone(log, { ...around, aliases: { 'gone.example.': [] } }, usual)
  const records = [...zone.sets!()].flatMap(set => recordsOf(set, classes.IN))
  const kindsIn = (served: Zone): string[] =>
    ['gone', 'down', 'other'].map(
      host =>
        createZoneLookup([served])({
          name: parseName(`${host}.example.com`),
          type: types.A,
          class: classes.IN,
        }).kind,
    )
  assert.deepEqual(kindsIn(zone), ['nodata', 'error', 'answer'])
  assert.deepEqual(kindsIn(createZone(records, log.apex)), ['nodata', 'nodata', 'answer'])
})

test('servers are chosen by weight, health and distance', async () => {
  const [one, two] = ['192.0.2.1', '192.0.2.2']
  const weighted = await answersOf([
    { data: one, weight: 3 },
    { data: two, weight: 1 },
  ])
  assert.deepEqual(weighted.sort(), [one, one, one, two])
  const pair = [
    { data: one, check: 'tcp:80' },
    { data: two, isBackup: true as const },
  ]
  assert.equal((await answersOf(pair))[0], one)
  const healthy = (servers: readonly { address: string }[]) =>
    servers.filter(({ address }) => address !== one)
  assert.equal((await answersOf(pair, { healthy }))[0], two)
  const places = [
    { data: one, near: '10.0.0.1' },
    { data: two, near: '10.0.0.2' },
  ]
  const rttMs = (edge: string): number => (edge === '10.0.0.1' ? 150 : 10)
  assert.deepEqual(await answersOf(places, { rttMs }), [two, two, two, two])
})

test('a signed zone is valid as a whole, now and a year later', async () => {
  const records = await logWith('@ MX 10 mail', '*.apps SITE blog', 'sub NS ns.sub', 'ns.sub A 192.0.2.9')
  const key = signingKey(records.apex, false, 15, new Uint8Array(32).fill(1))
  const log = await edited(records, draft => {
    draft.extras.signing = { ttlS: 60, keys: [dnskeyText(key)], otherKeys: [], signatures: [], secrets: [] }
  })
  const signer = createOnlineSigner({ keys: [key], lifetimeS: 21 * 86_400, leadS: 3600, cacheMax: 100 })
  let nowS = date / 1000
  const { zone } = buildServedZone(log, around, { ...usual, signerFor: () => signer, nowS: () => nowS })
  for (const days of [0, 365]) {
    nowS += days * 86_400
    const all = [...zone.sets!()].flatMap(set => recordsOf(set, classes.IN))
    const { findings, freshness } = validateZone(all, log.apex, nowS)
    assert.deepEqual([findings, freshness], [[], 'fresh'])
  }
})

test('a signed zone answers for services', async () => {
  const records = await logWith('@ MX 10 mail')
  const key = signingKey(records.apex, false, 15, new Uint8Array(32).fill(1))
  const log = await edited(records, draft => {
    draft.extras.signing = { ttlS: 60, keys: [dnskeyText(key)], otherKeys: [], signatures: [], secrets: [] }
  })
  const signer = createOnlineSigner({ keys: [key], lifetimeS: 86_400, leadS: 3600, cacheMax: 100 })
  const demo = {
    id: 'ab',
    labels: [],
    type: '_http._tcp',
    name: 'demo',
    subtypes: [],
    priority: 0,
    weight: 1,
  }
  let instances: ServiceInstance[] = []
  const service = (_: string, site: Name, name: Name) =>
    createServiceNodes(site, instances, () => []).node(name)
  const { zone } = buildServedZone(log, around, {
    ...usual,
    names: { ...usual.names, service },
    signerFor: () => signer,
  })
  const setAt = (host: string, type: number) =>
    zone.node(parseName(host), log.apex)?.rrset(type) as Rrset | undefined
  const keys = setAt('example.com', types.DNSKEY)
  assert.equal(setAt('demo._http._tcp.example.com', types.SRV), undefined)
  instances = [{ ...demo, port: 80, text: [new Uint8Array()], addresses: [{ ipv4: '192.0.2.9' }] }]
  assert.equal(setAt('demo._http._tcp.example.com', types.SRV)!.signatures.length, 1)
  assert.equal(setAt('example.com', types.MX)!.signatures.length, 1)
  assert.deepEqual(setAt('example.com', types.DNSKEY), keys)
})

test('a secret that is not a valid key for its algorithm signs nothing', () => {
  for (const [algorithm, bytes] of [
    [13, 32],
    [14, 48],
    [15, 1],
  ])
    assert.equal(
      keyOfSecret(`256 3 ${algorithm} AA==`, parseName('example.com'), new Uint8Array(bytes!)),
      undefined,
    )
})
