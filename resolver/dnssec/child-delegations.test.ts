// An online-signed suffix with sites, and with a name that has its own zone. Each answer is validated.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createMeter } from '../../base/meter.ts'
import { seededRandom } from '../../base/random.ts'
import { createResponder } from '../authoritative/responder.ts'
import { classes, types } from '../wire/codes.ts'
import { optRecord } from '../wire/edns.ts'
import { decodeMessage, encodeMessage, type Message } from '../wire/message.ts'
import { foldCase, type Name, parseName } from '../wire/name.ts'
import { bitmapTypes } from '../wire/nsec-bitmap.ts'
import { dataOctets } from '../wire/rdata.ts'
import { createZone } from '../zone/build-zone.ts'
import { readZone } from '../zone/parse-zone-file.ts'
import { rrsetsOf } from '../zone/rrset.ts'
import { createSuffixZone, defaultTtls } from '../zone/suffix-zone.ts'
import { withDelegations } from './child-delegations.ts'
import { digestTypes, dsBytes, type SigningKey, signingKey } from './dnskey.ts'
import { signOnline } from './online-signed-zone.ts'
import { createOnlineSigner, defaultOnlineOptions } from './online-signer.ts'
import { readSignature, recordsOf, verifySignature } from './rrsig.ts'
import { defaultPlan, keySets, signZone } from './sign-zone.ts'

const nowS = 1_800_000_000
const keyOf = (zone: string, fill: number): SigningKey =>
  signingKey(parseName(zone), true, 15, new Uint8Array(32).fill(fill))
const keys = { inxt: keyOf('inxt', 1), own: keyOf('own.inxt', 2) }
const useOf = (key: SigningKey) => ({
  key,
  isPublished: true,
  signsKeys: true,
  signsZone: true,
  isWanted: true,
})

function child(isSigned: boolean, name: string) {
  const apex = parseName(name)
  const { records } = readZone(
    '@ 300 SOA ns h 1 7200 3600 1209600 300\n@ 300 NS ns.example.\nwww 300 A 192.0.2.7\n',
    apex,
  )
  if (!isSigned) return createZone(records, apex)
  const plan = { ...defaultPlan, apex, keys: [useOf(keys.own)] }
  return createZone(
    signZone(records, plan, nowS, seededRandom(1)).flatMap(set => recordsOf(set, classes.IN)),
    apex,
  )
}

const names = {
  site: (label: string) =>
    ['site', 'lone', 'own', 'unsigned'].includes(label) ? { contentCid: 'bafy', sequence: 1 } : undefined,
  serial: () => 7,
}
const edges = ['192.0.2.3', '192.0.2.1', '192.0.2.2'].map(ipv4 => ({ ipv4, httpsPort: 8443 }))
let turn = 0
const places = {
  near: (site: string, _client: unknown, _countMax: number, hasIpv6: boolean) =>
    hasIpv6 ? [] : [...edges.slice(turn++ % 3), ...edges].slice(0, site === 'lone' ? 1 : 3),
  servers: () => [{ name: 'e-1', address: edges[0]! }],
}
const signer = createOnlineSigner({ ...defaultOnlineOptions, keys: [keys.inxt] })
const children = [child(true, 'own.inxt'), child(false, 'bare.inxt')]
const suffix = createSuffixZone({ suffix: 'inxt', names, servers: places, ttls: defaultTtls })
const apex = parseName('inxt')
const signed = signOnline(
  withDelegations(suffix, () => children),
  {
    denial: 'compact',
    signer,
    keySigner: signer,
    keySets: keySets({ apex, keys: [useOf(keys.inxt)], dnskeyTtlS: 3600 }),
    nowS: () => nowS,
    // Some edge has an IPv6 address, but none of the chosen ones.
    site: { ttlS: 30, types: () => [types.A, types.AAAA, types.HTTPS] },
  },
)
const zones = [signed, ...children]
const respond = createResponder({
  suffixes: [],
  zones: () => zones,
  names,
  edges: places,
  alpn: ['h2'],
  meter: createMeter(),
  onBug: error => assert.fail(String(error)),
})

function query(name: string, type: number): Message {
  const packet = encodeMessage({
    id: 1,
    flags: 0,
    questions: [{ name: parseName(name), type, class: classes.IN }],
    answers: [],
    authorities: [],
    additionals: [optRecord({ udpBytesMax: 1232, version: 0, dnssecOk: true, rcodeHigh: 0, options: [] })],
  })
  return decodeMessage(respond(packet, { address: '192.0.2.99', port: 53 }, 'udp')!)
}

/** Returns `type status` for each set. */
function verdicts({ answers, authorities }: Message): string[] {
  return rrsetsOf([...answers, ...authorities]).map(set => {
    const [signature] = set.signatures
    if (signature === undefined) return `${set.type} unsigned`
    const by: Name = readSignature(signature).signer
    return `${set.type} ${verifySignature(set, signature, by === apex ? keys.inxt : keys.own, nowS)}`
  })
}

function typesProved({ authorities }: Message): number[] {
  const octets = Buffer.from(dataOctets(authorities.find(({ type }) => type === NSEC)!.data))
  let end = 0
  while (octets[end] !== 0) end += 1 + octets[end]!
  return bitmapTypes(octets.subarray(end + 1))
}

const { A, AAAA, NS, SOA, TXT, DS, NSEC, HTTPS, DNSKEY } = types
const rows: [what: string, name: string, type: number, sets: string[]][] = [
  ['the addresses of a site', 'site.inxt', A, [`${A} valid`]],
  ['in another case', 'SiTe.InXt', A, [`${A} valid`]],
  ['an address family that no chosen edge has', 'site.inxt', AAAA, [`${SOA} valid`, `${NSEC} valid`]],
  ['the HTTPS record of the edges', 'site.inxt', HTTPS, [`${HTTPS} valid`]],
  ['the DNSLink record of a site', '_dnslink.site.inxt', TXT, [`${TXT} valid`]],
  ['an unregistered name', 'nobody.inxt', A, [`${SOA} valid`, `${NSEC} valid`]],
  ['the apex', 'InXt', SOA, [`${SOA} valid`]],
  ['its servers', 'inxt', NS, [`${NS} valid`]],
  ['its keys', 'inxt', DNSKEY, [`${DNSKEY} valid`]],
  ['an edge', 'e-1.ns.inxt', A, [`${A} valid`]],
  ['a name server of domains', 'A.ns.inxt', A, [`${A} valid`]],
  ['an address family that it lacks', 'b.ns.inxt', AAAA, [`${SOA} valid`, `${NSEC} valid`]],
  ['the name server of a token', `${'c'.repeat(32)}.b.ns.inxt`, A, [`${A} valid`]],
  ['the DS of a child zone', 'own.inxt', DS, [`${DS} valid`]],
  ['a name in a child zone', 'www.own.inxt', A, [`${A} valid`]],
  ['a missing DS of an unsigned child zone', 'bare.inxt', DS, [`${SOA} valid`, `${NSEC} valid`]],
  ['a name in an unsigned child zone', 'www.bare.inxt', A, [`${A} unsigned`]],
]

describe('an online-signed suffix', () => {
  test('denies names beside the pair, but none above it', () => {
    const { RRSIG, NXNAME } = types
    const token = 'c'.repeat(32)
    for (const [name, proved] of [
      ['ns.inxt', [RRSIG, NSEC]],
      ['a.ns.inxt', [A, RRSIG, NSEC]],
      [`${token}.a.ns.inxt`, [A, RRSIG, NSEC]],
      ['x.a.ns.inxt', [RRSIG, NSEC, NXNAME]],
      [`x.${token}.a.ns.inxt`, [RRSIG, NSEC, NXNAME]],
    ] as const) {
      const message = query(name, TXT)
      assert.deepEqual(verdicts(message), [`${SOA} valid`, `${NSEC} valid`], name)
      assert.deepEqual(typesProved(message), proved, name)
    }
  })

  test('signs the only near edge alone', () => {
    const named = edges.map(() => {
      const message = query('lone.inxt', A)
      assert.deepEqual(verdicts(message), [`${A} valid`])
      return rrsetsOf(message.answers)[0]!.data.map(data => dataOctets(data).join('.'))
    })
    assert.deepEqual(named.sort(), [['192.0.2.1'], ['192.0.2.2'], ['192.0.2.3']])
  })

  for (const [what, name, type, sets] of rows) {
    test(what, () => {
      const message = query(name, type)
      assert.deepEqual(verdicts(message), sets)
      assert(message.answers.every(record => foldCase(record.name) === foldCase(parseName(name))))
    })
  }
  test('the DS belongs to the key of the owner', () => {
    const data = query('own.inxt', DS).answers.find(({ type }) => type === DS)!.data
    assert.deepEqual(dataOctets(data), dsBytes(keys.own, digestTypes.SHA256))
  })
  test('the denial of one address family covers only that family', () => {
    assert.deepEqual(typesProved(query('site.inxt', AAAA)), [A, TXT, types.RRSIG, NSEC, HTTPS])
  })
  test('the denial of a DS shows a delegation and nothing below it', () => {
    assert.deepEqual(typesProved(query('bare.inxt', DS)), [NS, types.RRSIG, NSEC])
  })
  test('a set of edges is signed once for all orders', () => {
    const orders = new Set<string>()
    for (const type of [A, HTTPS]) query('site.inxt', type)
    const before = signer.counts.signed
    for (let i = 0; i < 6; i++) {
      query('site.inxt', HTTPS)
      const data = query('site.inxt', A).answers.filter(({ type }) => type === A)
      orders.add(data.map(({ data }) => Buffer.from(dataOctets(data)).toString('hex')).join())
    }
    assert(orders.size > 1)
    assert.equal(signer.counts.signed, before)
  })
})
