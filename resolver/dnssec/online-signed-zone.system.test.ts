// Looks up names in an online-signed zone and validates each answer.

import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { promisify } from 'node:util'
import * as fc from 'fast-check'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { createResponder } from '../authoritative/responder.ts'
import { serveUdp } from '../io/udp.ts'
import { parseType, types } from '../wire/codes.ts'
import { childOf, compareNames, isWithin, type Name, nameText, parseName, rootName } from '../wire/name.ts'
import { bitmapTypes } from '../wire/nsec-bitmap.ts'
import { dataOctets } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { createZone } from '../zone/build-zone.ts'
import { createZoneLookup } from '../zone/look-up-name.ts'
import { readZone } from '../zone/parse-zone-file.ts'
import { rrsetsOf } from '../zone/rrset.ts'
import { dataOf } from './canonical-form.ts'
import { dnskeyBytes, signingKey } from './dnskey.ts'
import { nameBefore, signOnline } from './online-signed-zone.ts'
import { createOnlineSigner, defaultOnlineOptions } from './online-signer.ts'
import { verifySignature } from './rrsig.ts'

const run = promisify(execFile)
const apex = parseName('example.com')
const nowS = 1_800_000_000
const key = signingKey(apex, true, 13, new Uint8Array(32).fill(3))
const signer = createOnlineSigner({ ...defaultOnlineOptions, keys: [key] })
const keySets = [
  {
    name: apex,
    type: types.DNSKEY,
    ttlS: 3600,
    data: [dataOf(types.DNSKEY, dnskeyBytes(key))],
    signatures: [],
  },
]
const text = `$TTL 3600
@ SOA ns1 hostmaster 10 3600 600 604800 300
  NS ns1
ns1 A 192.0.2.1
alias CNAME ns1
*.w TXT "wild"
deep.ent A 192.0.2.2
sub NS ns.sub
ns.sub A 192.0.2.3
safe NS ns.sub
  DS 1 13 2 ${'00'.repeat(32)}
`
const plain = createZone(readZone(text, apex).records, apex)
const options = { signer, keySigner: signer, keySets, nowS: () => nowS }
const zone = signOnline(plain, { ...options, denial: 'compact' })
const ladder = createZoneLookup([zone])

/** Returns the sets of a section with their status. Glue and the NS set of a delegation must be unsigned. */
function statusesOf(records: readonly ResourceRecord[]): string[] {
  return rrsetsOf(records).map(set => {
    const [signature] = set.signatures
    const status = signature === undefined ? 'unsigned' : verifySignature(set, signature, key, nowS)
    return `${nameText(set.name)} ${set.type} ${status}`
  })
}

function nsecOf(records: readonly ResourceRecord[]): { owner: Name; next: Name; present: number[] } {
  const record = records.find(({ type }) => type === types.NSEC)!
  const octets = Buffer.from(dataOctets(record.data))
  let end = 0
  while (octets[end] !== 0) end += 1 + octets[end]!
  const next = octets.toString('latin1', 0, end) as Name
  return { owner: record.name, next, present: bitmapTypes(octets.subarray(end + 1)) }
}

describe('an online-signed zone', () => {
  const query = (name: string, type: string): ReturnType<typeof ladder> =>
    ladder({ name: parseName(name), type: parseType(type)!, class: 1 }, true)

  test('existing names are signed', () => {
    for (const [name, type, expected] of [
      ['ns1.example.com', 'A', 'ns1.example.com. 1 valid'],
      ['NS1.example.COM', 'A', 'NS1.example.COM. 1 valid'],
      ['example.com', 'DNSKEY', 'example.com. 48 valid'],
      ['example.com', 'SOA', 'example.com. 6 valid'],
      ['alias.example.com', 'A', 'alias.example.com. 5 valid,ns1.example.com. 1 valid'],
      ['safe.example.com', 'DS', 'safe.example.com. 43 valid'],
    ]) {
      const decision = query(name!, type!)
      assert(decision.kind === 'answer')
      assert.equal(statusesOf(decision.records).join(), expected)
    }
  })

  test('missing names are denied', () => {
    const rows: [name: string, type: string, present: number[]][] = [
      ['ns1.example.com', 'AAAA', [types.A]],
      ['ent.example.com', 'A', []],
      ['example.com', 'A', [types.NS, types.SOA, types.DNSKEY]],
      ['nothing.example.com', 'A', [types.NXNAME]],
      ['sub.example.com', 'DS', [types.NS]],
      ['any.w.example.com', 'A', [types.TXT]],
    ]
    for (const [name, type, present] of rows) {
      const decision = query(name, type)
      assert(decision.kind === 'nodata' || decision.kind === 'nxdomain', name)
      assert.equal(decision.compact === true, present.includes(types.NXNAME), name)
      const records = [decision.soa, ...(decision.proof ?? [])]
      assert.equal(statusesOf(records).length, 2, name)
      for (const status of statusesOf(records)) assert.match(status, /valid$/)
      const nsec = nsecOf(records)
      assert.equal(nameText(nsec.owner), `${name}.`)
      const all = [...present, types.RRSIG, types.NSEC].sort((a, b) => a - b)
      assert.deepEqual(nsec.present, all, name)
      for (const record of records) assert.equal(record.ttlS, 300)
    }
  })

  test('a wildcard answer has a proof that no closer name exists', () => {
    const decision = query('some.thing.w.example.com', 'TXT')
    assert(decision.kind === 'answer')
    assert.deepEqual(statusesOf(decision.records), ['some.thing.w.example.com. 16 valid'])
    assert.match(statusesOf(decision.authorities!)[0]!, /valid$/)
    const { owner, next } = nsecOf(decision.authorities!)
    const [nearer, queried] = ['thing.w.example.com', 'some.thing.w.example.com'].map(parseName)
    assert(compareNames(owner, nearer!) < 0 && compareNames(queried!, next) < 0)
  })

  test('signed and unsigned delegations', () => {
    const open = query('www.sub.example.com', 'A')
    assert(open.kind === 'referral')
    assert.deepEqual(statusesOf(open.authorities), [
      'sub.example.com. 2 unsigned',
      'sub.example.com. 47 valid',
    ])
    assert.deepEqual(statusesOf(open.glue), ['ns.sub.example.com. 1 unsigned'])
    const safe = query('www.safe.example.com', 'A')
    assert(safe.kind === 'referral')
    assert.deepEqual(statusesOf(safe.authorities), [
      'safe.example.com. 2 unsigned',
      'safe.example.com. 43 valid',
    ])
  })

  test('nameBefore leaves no room for other names', async () => {
    const octet = fc.integer({ min: 0, max: 255 }).map(n => String.fromCharCode(n))
    const label = fc.string({ unit: octet, minLength: 1, maxLength: 63 })
    await fc.assert(
      fc.property(label, label, fc.constantFrom(rootName, apex), (one, other, parent) => {
        const name = childOf(one, parent)
        const before = nameBefore(name)
        assert(compareNames(before, name) < 0)
        const third = childOf(other, parent)
        const isBetween = compareNames(before, third) < 0 && compareNames(third, name) < 0
        assert(!isBetween || isWithin(third, before))
      }),
      { seed: 1 },
    )
  })

  test('covering denial: one NSEC for the name and one for the wildcard', () => {
    const covering = createZoneLookup([signOnline(plain, { ...options, denial: 'covering' })])
    const name = parseName('no.thing.example.com')
    const decision = covering({ name, type: types.A, class: 1 }, true)
    assert(decision.kind === 'nxdomain')
    const nsecs = decision.proof!.filter(({ type }) => type === types.NSEC)
    assert.equal(nsecs.length, 2)
    for (const [i, denied] of [name, parseName('*.example.com')].entries()) {
      const { owner, next } = nsecOf([nsecs[i]!])
      assert(compareNames(owner, denied) < 0 && compareNames(denied, next) < 0)
    }
    for (const status of statusesOf([decision.soa, ...decision.proof!])) assert.match(status, /valid$/)
  })

  const delv = 'delv'
  const skip = spawnSync(delv, ['-v']).error !== undefined && 'delv is not installed (apt: bind9-dnsutils)'
  for (const [denial, absent] of [
    ['covering', 'ncache nxdomain'],
    ['compact', 'ncache nxrrset'],
  ] as const) {
    test(`delv validates every kind of answer with ${denial} denial`, { skip }, () =>
      validates(denial, absent),
    )
  }

  async function validates(denial: 'covering' | 'compact', absent: string): Promise<void> {
    const now = Math.floor(Date.now() / 1000)
    const served = signOnline(plain, { ...options, denial, nowS: () => now })
    const meter = createMeter()
    const respond = createResponder({
      suffixes: [],
      zones: () => [served],
      meter,
      names: { site: () => undefined, serial: () => 0 },
      edges: { near: () => [], servers: () => [] },
      onBug: error => assert.fail(`${error}`),
    })
    const at = { address: '127.0.0.1', port: 0, respond, meter, log: silentLog }
    const server = await serveUdp(at)
    const folder = await mkdtemp(join(tmpdir(), 'inxt-online-'))
    try {
      const anchor = join(folder, 'anchor')
      const base64 = Buffer.from(key.bytes).toString('base64')
      await writeFile(anchor, `trust-anchors { example.com. static-key 257 3 13 "${base64}"; };\n`)
      const rows: [name: string, type: string, status: RegExp][] = [
        ['ns1.example.com', 'A', /^; fully validated/m],
        ['alias.example.com', 'A', /^; fully validated/m],
        ['some.thing.w.example.com', 'TXT', /^; fully validated/m],
        ['ns1.example.com', 'AAAA', /ncache nxrrset.*\n; negative response, fully validated/],
        ['ent.example.com', 'A', /ncache nxrrset.*\n; negative response, fully validated/],
        ['a.w.example.com', 'A', /ncache nxrrset.*\n; negative response, fully validated/],
        ['no.thing.example.com', 'A', new RegExp(`${absent}.*\\n; negative response, fully validated`)],
        ['sub.example.com', 'DS', /ncache nxrrset.*\n; negative response, fully validated/],
      ]
      const answers = rows.map(([name, type]) =>
        run(delv, ['@127.0.0.1', '-p', `${server.port}`, '-a', anchor, '+root=example.com', name, type]),
      )
      for (const [i, { stdout, stderr }] of (await Promise.all(answers)).entries()) {
        assert.match(stderr + stdout, rows[i]![2], `${rows[i]}`)
      }
    } finally {
      await server.close()
      await rm(folder, { recursive: true })
    }
  }
})
