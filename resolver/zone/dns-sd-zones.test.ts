// Services of a site in the other kinds of zones: signed online, the owner's own, and beside a signed one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { dataOf } from '../dnssec/canonical-form.ts'
import { dnskeyBytes, signingKey } from '../dnssec/dnskey.ts'
import { signOnline } from '../dnssec/online-signed-zone.ts'
import { createOnlineSigner, defaultOnlineOptions } from '../dnssec/online-signer.ts'
import { verifySignature } from '../dnssec/rrsig.ts'
import { parseType, types } from '../wire/codes.ts'
import { nameText, parseName } from '../wire/name.ts'
import { dataText } from '../wire/presentation.ts'
import { createZone } from './build-zone.ts'
import { createServiceNodes, type ServiceInstance } from './dns-sd-records.ts'
import { createServiceZone, withServices, withUnsignedServices } from './dns-sd-zones.ts'
import { createZoneLookup } from './look-up-name.ts'
import { readZone } from './parse-zone-file.ts'
import type { Names } from './registered-names.ts'
import { rrsetsOf } from './rrset.ts'
import { createSuffixZone, defaultTtls } from './suffix-zone.ts'
import type { Zone } from './zone.ts'

const web: ServiceInstance = {
  id: 'aaaaaaaa00000000',
  labels: ['lab'],
  type: '_http._tcp',
  name: 'Büro 2',
  subtypes: [],
  priority: 0,
  weight: 1,
  port: 8000,
  text: [new Uint8Array(0)],
  addresses: [{ ipv4: '192.0.2.1' }],
}
const names: Names = {
  site: label => (label === 'mysite' ? { contentCid: 'bafy', sequence: 1 } : undefined),
  serial: () => 7,
  service: (_label, site, name) => createServiceNodes(site, [web], () => []).node(name),
}
const servers = { servers: () => [{ name: 'e-1', address: { ipv4: '192.0.2.53' } }] }
const nowS = 1_800_000_000

/** The records of an answer, or its kind if there are none. */
function answer(zones: readonly Zone[], name: string, type: string): string {
  const decision = createZoneLookup(zones)({ name: parseName(name), type: parseType(type)!, class: 1 }, true)
  if (decision.kind !== 'answer') return decision.kind
  return decision.records
    .filter(record => record.type !== types.RRSIG)
    .map(record => dataText(record.data, record.type))
    .join()
}

test('the answers of a suffix that is signed online validate, also that there is nothing', () => {
  const apex = parseName('inxt')
  const key = signingKey(apex, true, 13, new Uint8Array(32).fill(3))
  const signer = createOnlineSigner({ ...defaultOnlineOptions, keys: [key] })
  const data = [dataOf(types.DNSKEY, dnskeyBytes(key))]
  const keySets = [{ name: apex, type: types.DNSKEY, ttlS: 3600, data, signatures: [] }]
  const options = { signer, keySigner: signer, keySets, nowS: () => nowS, denial: 'compact' } as const
  const suffix = createSuffixZone({ suffix: 'inxt', names, servers, ttls: defaultTtls })
  const lookUp = createZoneLookup([signOnline(suffix, options)])
  const instance = 'B\\195\\188ro\\0322._http._tcp.lab.mysite.inxt'
  const rows: [name: string, type: string, kind: string][] = [
    ['_http._tcp.lab.mysite.inxt', 'PTR', 'answer'],
    ['_services._dns-sd._udp.lab.mysite.inxt', 'PTR', 'answer'],
    [instance, 'SRV', 'answer'],
    [instance, 'TXT', 'answer'],
    ['xn--bro-2-kva.lab.mysite.inxt', 'A', 'answer'],
    ['_ipp._tcp.lab.mysite.inxt', 'PTR', 'nodata'],
    ['other.lab.mysite.inxt', 'A', 'nxdomain'],
  ]
  for (const [name, type, kind] of rows) {
    const decision = lookUp({ name: parseName(name), type: parseType(type)!, class: 1 }, true)
    assert.equal(decision.kind, kind, name)
    const records =
      decision.kind === 'answer'
        ? decision.records
        : 'soa' in decision
          ? [decision.soa, ...(decision.proof ?? [])]
          : []
    const sets = rrsetsOf(records)
    assert.ok(sets.length > 0, name)
    for (const set of sets)
      assert.equal(
        verifySignature(set, set.signatures[0]!, key, nowS),
        'valid',
        `${nameText(set.name)} ${set.type}`,
      )
  }
})

test("the owner's unsigned zone has the services too, and its own records take precedence", () => {
  const apex = parseName('mysite.inxt')
  const text = '@ 300 SOA ns h 1 7200 3600 1209600 300\n@ 300 NS ns.example.\n_http._tcp.lab 300 PTR own\n'
  const zone = withServices(createZone(readZone(text, apex).records, apex), 'mysite', names)
  assert.equal(answer([zone], 'xn--bro-2-kva.lab.mysite.inxt', 'A'), '192.0.2.1')
  assert.equal(answer([zone], '_http._tcp.lab.mysite.inxt', 'PTR'), 'own.mysite.inxt.')
  assert.equal(answer([zone], 'nothing.mysite.inxt', 'A'), 'nxdomain')
})

test('a resolver that checks registrations itself adds them to signed zones too', () => {
  const apex = parseName('mysite.inxt')
  const plain = createZone(
    readZone('@ 300 SOA ns h 1 7200 3600 1209600 300\n@ 300 NS ns.example.\n', apex).records,
    apex,
  )
  const none = (): [] => []
  const signed = { ...plain, denial: { nodata: none, nxdomain: none, wildcard: none, wildcardNodata: none } }
  assert.equal(withServices(signed, 'mysite', names), signed)
  const zone = withUnsignedServices(signed, 'mysite', names)
  assert.equal(answer([zone], 'xn--bro-2-kva.lab.mysite.inxt', 'A'), '192.0.2.1')
})

test('a zone for the services of a site whose zone is signed has its own SOA and name servers', () => {
  const [site, suffix] = ['mysite.inxt', 'inxt'].map(parseName)
  const place = { site: site!, suffix: suffix!, label: 'mysite', domain: 'lab' }
  const zone = createServiceZone({ ...place, names, servers, ttls: defaultTtls })
  assert.equal(answer([zone], 'xn--bro-2-kva.lab.mysite.inxt', 'A'), '192.0.2.1')
  assert.equal(answer([zone], 'lab.mysite.inxt', 'NS'), 'e-1.ns.inxt.')
  assert.match(answer([zone], 'lab.mysite.inxt', 'SOA'), /^e-1\.ns\.inxt\. hostmaster\.inxt\. 7 /)
  assert.equal(answer([zone], 'nothing.lab.mysite.inxt', 'A'), 'nxdomain')
})
