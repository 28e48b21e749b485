import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createMeter } from '../../base/meter.ts'
import { createVerify, type Verify } from '../signature.ts'
import { testKey } from '../testing-peers.ts'
import { nameKey, spaces } from './key-spaces.ts'
import { MisbehaviourScores } from './misbehaviour-scores.ts'
import { type SignedRecord, signRecord } from './record.ts'
import { acceptRecords, type ProofResult, RecordValidator } from './validate-record.ts'
import { encodeAddress, encodeCertificate, encodeProvider, encodeReport } from './value-formats.ts'

const now = 1_000_000
const dayMs = 86_400_000
const here = testKey(1)
const there = testKey(2)
const address = encodeAddress({ host: '10.0.0.1', port: 4000 })
const ownerRecords = encodeProvider({ provider: here.id, isComplete: true })
const report = encodeReport({ verified: 100, unanswered: 2, wrong: 1 })
const text = (value: string): Uint8Array => Buffer.from(value)

function createSigned(key: string, value: Uint8Array, ttlMs = 1000, by = here): SignedRecord {
  return signRecord({ key, value, publisher: by.id, sequence: 1, expiresAt: now + ttlMs }, by.sign)
}

/** The value `proof <height>` is proved, `wait <height>` after a delay; the block of `later` is unknown. */
function checkProof({ value }: SignedRecord): ProofResult | Promise<ProofResult> {
  const [word, height] = Buffer.from(value).toString().split(' ')
  const proof = { height: Number(height), owner: '0xowner' }
  if (word === 'wait') return Promise.resolve(proof)
  return word === 'proof' ? proof : word === 'later' ? undefined : false
}

function validator(verify: Verify = createVerify()): RecordValidator {
  return new RecordValidator({ verify, checkProof, isKnownPublisher: publisher => publisher === there.id })
}

const rows: [what: string, record: SignedRecord, outcome: string][] = [
  ['a provider record of the publisher', createSigned('holder/bafy', ownerRecords), '0'],
  [
    'a provider record of a registered edge',
    createSigned('holder/bafy', encodeProvider({ provider: there.id, isComplete: false }), 1, there),
    '1',
  ],
  [
    'a provider record about another peer',
    createSigned('holder/bafy', ownerRecords, 1000, there),
    'not-its-own',
  ],
  ['a malformed provider record', createSigned('holder/bafy', text('complete')), 'malformed'],
  ['a withdrawn record', createSigned('holder/bafy', new Uint8Array(0)), '0'],
  [
    'a certificate record of its owner',
    createSigned('certificate/www.a.example', encodeCertificate('')),
    '0',
  ],
  ['a malformed certificate record', createSigned('certificate/www.a.example', text('x')), 'malformed'],
  [
    'a certificate record without a domain',
    createSigned('certificate/example', encodeCertificate('')),
    'malformed',
  ],
  ['a name with its proof', createSigned('name/inxt/mysite', text('proof 12')), '12'],
  ['a name below a domain', createSigned(nameKey('cdn.example.org', 'mysite'), text('proof 12')), '12'],
  ['a name below 90 labels', createSigned(nameKey(`${'a.'.repeat(89)}org`, 'b'), text('proof 12')), '12'],
  ['a name as earlier releases write it', createSigned('name/cdn.example.org/a', text('later')), 'unjudged'],
  ['a name with a slow proof', createSigned('name/inxt/mysite', text('wait 13')), '13'],
  ['a name without a proof', createSigned('name/inxt/mysite', text('no')), 'unproved'],
  ['a name with an unknown block', createSigned('name/inxt/mysite', text('later')), 'unjudged'],
  ['a withdrawn name', createSigned('name/inxt/mysite', new Uint8Array(0)), 'malformed'],
  ['a name with a capital', createSigned('name/inxt/Mysite', text('proof 12')), 'malformed'],
  ['the address of the publisher', createSigned(`peer/${here.id}`, address), '0'],
  ['the address of another peer', createSigned(`peer/${here.id}`, address, 1000, there), 'not-its-own'],
  [
    "the withdrawal of another peer's address",
    createSigned(`peer/${here.id}`, new Uint8Array(0), 1000, there),
    'not-its-own',
  ],
  ['a service', createSigned('service/dns/example.org', address), '0'],
  ['a malformed service record', createSigned('service/dns/example.org', text('x')), 'malformed'],
  ['a report about another peer', createSigned(`trust/${there.id}`, report), '0'],
  [
    'a report of impossible amounts',
    createSigned(`trust/${there.id}`, Uint8Array.of(1, 0xff, 0)),
    'malformed',
  ],
  ['a long report', createSigned(`trust/${there.id}`, new Uint8Array(100).fill(1)), 'malformed'],
  ['a report about oneself', createSigned(`trust/${here.id}`, report), 'not-its-own'],
  ['a report about an invalid peer id', createSigned(`trust/Q${here.id.slice(1)}`, report), 'malformed'],
  ['an offer', createSigned('offer/0101', text('8 cores')), '0'],
  ['an offer above its size limit', createSigned('offer/0101', new Uint8Array(257)), 'malformed'],
  ['an unknown key space', createSigned('other/x', text('x')), 'unknown-space'],
  ['a key without a space', createSigned('holder', ownerRecords), 'unknown-space'],
  [
    'a key named like a property of Object.prototype',
    createSigned('constructor/x', text('x')),
    'unknown-space',
  ],
  ['an expired record', createSigned('holder/bafy', ownerRecords, 0), 'expired'],
  ['a record with too long a lifetime', createSigned('holder/bafy', ownerRecords, 3 * dayMs), 'too-long'],
  ['a forged record', { ...createSigned('holder/bafy', ownerRecords), sequence: 2 }, 'forged'],
]
for (const [what, record, outcome] of rows)
  test(`validates ${what}: ${outcome}`, async () => {
    const result = await validator().validate(record, now)
    assert.equal(result.kind === 'good' ? `${result.attribution.proofHeight}` : result.reason, outcome)
  })

test('does not check a valid record again unless a byte differs', () => {
  let checks = 0
  const verify = createVerify()
  const counted = validator((...args) => {
    checks++
    return verify(...args)
  })
  const record = createSigned('holder/bafy', ownerRecords)
  for (let i = 0; i < 5; i++) assert.ok(counted.resultOf(record, now))
  assert.equal(checks, 1)
  assert.equal(counted.resultOf({ ...record, expiresAt: record.expiresAt + 1 }, now), undefined)
  assert.equal(counted.resultOf(record, record.expiresAt), undefined, 'it still expires')
})

test('checks expiry and lifetime by the date, not by the steady clock', () => {
  const dateOf = (): number => now
  const dated = new RecordValidator({ verify: createVerify(), checkProof, dateOf })
  const record = createSigned('holder/bafy', ownerRecords)
  for (const steady of [now - 400 * dayMs, now + dayMs]) {
    assert.equal((dated.validate(record, steady) as { kind: string }).kind, 'good')
    assert.equal((validator().validate(record, steady) as { kind: string }).kind, 'bad')
  }
})

test('accepts a name only after its proof was checked', async () => {
  const toResult = validator()
  const record = createSigned('name/inxt/mysite', text('wait 5'))
  assert.equal(toResult.resultOf(record, now), undefined)
  await toResult.validate(record, now)
  assert.deepEqual(toResult.resultOf(record, now), { proofHeight: 5, owner: '0xowner' })
})

test('accepts the valid records of a frame and bans a sender of many invalid ones', async () => {
  const gate = { validator: validator(), scores: new MisbehaviourScores({ limit: 2 }), meter: createMeter() }
  const good = createSigned('holder/bafy', ownerRecords)
  const late = createSigned('holder/bafz', ownerRecords, 0)
  const unproved = createSigned('name/inxt/mysite', text('wait'))
  const forged = { ...createSigned('holder/bafx', ownerRecords), sequence: 9 }
  assert.deepEqual(
    acceptRecords([good, late], 'relay', now, gate),
    [good],
    'an expired record is no misbehaviour',
  )
  assert.deepEqual(await acceptRecords([good, unproved, late], 'relay', now, gate), [good, unproved])
  assert.ok(!gate.scores.isBanned('relay', now))
  for (let i = 0; i < 2; i++)
    assert.deepEqual(
      acceptRecords([good, forged, good], 'liar', now, gate),
      [good],
      'no record after a forged one',
    )
  assert.ok(gate.scores.isBanned('liar', now))
  assert.deepEqual(gate.meter.read(), { 'records.refused.expired': 2, 'records.refused.forged': 2 })
})

test('scores decay, their number is limited, and bans end', () => {
  const scores = new MisbehaviourScores({ limit: 3, halfLifeMs: 100, banMs: 1000, peersMax: 2 })
  for (const at of [0, 200, 400, 600, 800]) scores.penalise('clumsy', at)
  assert.ok(!scores.isBanned('clumsy', 800))
  for (const at of [800, 800, 800]) scores.penalise('liar', at)
  assert.ok(scores.isBanned('liar', 1799))
  assert.equal(scores.bannedCount(1799), 1)
  assert.ok(!scores.isBanned('liar', 1800))
  for (const peer of ['a', 'b', 'c']) for (let i = 0; i < 3; i++) scores.penalise(peer, 5000)
  assert.equal(scores.bannedCount(5000), 2)
})

test('the shares of the key spaces add up to 1', () => {
  const sum = Object.values(spaces).reduce((total, { share }) => total + share, 0)
  assert.ok(Math.abs(sum - 1) < 1e-9)
})
