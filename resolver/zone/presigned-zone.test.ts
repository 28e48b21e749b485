import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createMeter } from '../../base/meter.ts'
import { createResponder } from '../authoritative/responder.ts'
import { signingKey } from '../dnssec/dnskey.ts'
import { addressSets, presignAddresses } from '../dnssec/presigned-addresses.ts'
import { encodePresignedAddresses } from '../dnssec/presigned-addresses-codec.ts'
import { viewPresignedAddresses } from '../dnssec/presigned-addresses-view.ts'
import { verifySignature } from '../dnssec/rrsig.ts'
import { rcodes, types } from '../wire/codes.ts'
import { optRecord } from '../wire/edns.ts'
import { decodeMessage, encodeMessage, type Message, rcodeOf } from '../wire/message.ts'
import { foldCase, parseName } from '../wire/name.ts'
import { dataText } from '../wire/presentation.ts'
import { createZone } from './build-zone.ts'
import { readZone } from './parse-zone-file.ts'
import { withPresignedAddresses } from './presigned-zone.ts'

const apex = parseName('example.com')
const key = signingKey(apex, true, 15, new Uint8Array(32).fill(5))
const nowS = 1_800_000_000
const edges = [1, 2, 3, 4].map(i => ({ ipv4: Uint8Array.of(192, 0, 2, i) }))
const bundle = presignAddresses({
  owners: [apex, parseName('*.w.example.com')],
  edges,
  sets: addressSets(4, edge => [edge + 1].filter(other => other < 4)),
  serial: 1,
  ttlS: 30,
  key,
  validity: { inceptionAtS: nowS - 3600, expirationAtS: nowS + 86_400 },
})
/** An NSEC record marks the zone as signed. */
const file = `@ 300 IN SOA ns hostmaster 1 7200 3600 1209600 300
@ 300 IN NS ns
@ 30 IN A 192.0.2.1
@ 300 IN NSEC mail A NS SOA MX NSEC
@ 300 IN MX 10 mail
ns 300 IN A 192.0.2.53
mail 300 IN A 192.0.2.25
www 300 IN CNAME @
*.w 300 IN A 192.0.2.1
`

function query(near: readonly string[], name: string, type: number): Message {
  const zone = createZone(readZone(file, apex).records, apex)
  const zones = [
    withPresignedAddresses(zone, {
      site: 'mysite',
      owners: bundle.owners,
      sets: viewPresignedAddresses(encodePresignedAddresses(bundle)),
    }),
  ]
  const respond = createResponder({
    suffixes: [],
    zones: () => zones,
    names: { site: () => undefined, serial: () => 0 },
    edges: { near: () => near.map(ipv4 => ({ ipv4 })), servers: () => [] },
    meter: createMeter(),
    onBug: error => assert.fail(String(error)),
  })
  const packet = encodeMessage({
    id: 1,
    flags: 0,
    questions: [{ name: parseName(name), type, class: 1 }],
    answers: [],
    authorities: [],
    additionals: [optRecord({ udpBytesMax: 1232, version: 0, dnssecOk: true, rcodeHigh: 0, options: [] })],
  })
  // Twice, so that a cached answer would be noticed.
  respond(packet, { address: '192.0.2.99', port: 53 }, 'udp')
  return decodeMessage(respond(packet, { address: '192.0.2.99', port: 53 }, 'udp')!)
}

describe('an edge chooses among the sets that the owner signed', () => {
  const rows: [what: string, near: string[], name: string, chosen: string[]][] = [
    ['the nearest two that were signed together', ['192.0.2.3', '192.0.2.4'], 'Example.com', ['3', '4']],
    ['the nearest, when they were not', ['192.0.2.4', '192.0.2.1'], 'example.com', ['4']],
    ...['1', '2', '3', '4'].map((last): (typeof rows)[number] => [
      `edge ${last} alone, if no other is near`,
      [`192.0.2.${last}`],
      'example.com',
      [last],
    ]),
    ['strangers are left out', ['10.0.0.1', '192.0.2.2'], 'example.com', ['2']],
    ['an edge in the signed set, if no near one is', ['10.0.0.1'], 'example.com', ['1']],
    ['behind an alias', ['192.0.2.2'], 'www.example.com', ['2']],
  ]
  for (const [what, near, name, chosen] of rows) {
    test(what, () => {
      const { answers } = query(near, name, types.A)
      const addresses = answers.filter(({ type }) => type === types.A)
      assert.deepEqual(
        addresses.map(({ data }) => dataText(data).split('.').at(-1)),
        chosen,
      )
      const signature = answers.find(({ type, name }) => type === types.RRSIG && foldCase(name) === apex)!
      const set = { name: apex, type: types.A, ttlS: 30, data: addresses.map(({ data }) => data) }
      assert.equal(verifySignature(set, signature.data, key, nowS), 'valid')
    })
  }
  test('without a live edge the answer must not be cached', () => {
    assert.equal(rcodeOf(query([], 'example.com', types.A)), rcodes.SERVFAIL)
  })
  test('other records of the owner are unchanged', () => {
    assert.equal(dataText(query([], 'example.com', types.MX).answers[0]!.data), '10 mail.example.com.')
    assert.equal(dataText(query([], 'mail.example.com', types.A).answers[0]!.data), '192.0.2.25')
    assert.equal(dataText(query(['192.0.2.4'], 'a.w.example.com', types.A).answers[0]!.data), '192.0.2.1')
    assert.equal(query([], 'example.com', types.AAAA).answers.length, 0)
  })
})
