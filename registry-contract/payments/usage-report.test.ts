import assert from 'node:assert/strict'
import { generateKeyPairSync, sign } from 'node:crypto'
import { describe, test } from 'node:test'
import { toHex } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { checkReport } from './check-usage-report.ts'
import { nearMax, periodStart, reportBytes } from './usage-report.ts'

const { publicKey, privateKey } = generateKeyPairSync('ed25519')
const peerKey = `0x${Buffer.from(publicKey.export({ format: 'jwk' }).x!, 'base64url').toString('hex')}`
const account = `0x${'a1'.repeat(20)}`
const use = { site: 'mysite', payer: account, service: 'traffic', unit: 'bytes', amount: 12 }
const facts = {
  chainId: 1,
  peerKey,
  owner: account,
  address: '203.0.113.7',
  start: 600,
  prices: { gb: '10' },
  near: [peerKey],
  verified: [],
  uses: [use],
}
const signed = <Facts extends typeof facts>(given: Facts) => ({
  ...given,
  signature: `0x${toHex(sign(null, reportBytes(given), privateKey))}`,
})

describe('a usage report', () => {
  test('is accepted with the signature of its edge, also after JSON', () => {
    const report = signed(facts)
    assert.deepEqual(checkReport(JSON.parse(JSON.stringify(report))), report)
  })

  test('that was changed, or has invalid fields, is rejected', () => {
    const report = signed(facts)
    const changes: object[] = [
      { start: 601 },
      { chainId: 2 },
      { owner: `0x${'b2'.repeat(20)}` },
      { prices: { gb: '11' } },
      { near: [] },
      { uses: [{ ...use, amount: 13 }] },
    ]
    const invalid: object[] = [
      { start: -1 },
      { start: 1.5 },
      { address: '<b>' },
      { prices: { constructor: '1' } },
      { prices: null },
      { uses: [use, { ...use, amount: 1 }] },
      { near: Array(nearMax + 1).fill(peerKey) },
      { verified: ['x'] },
      { uses: {} },
      ...[{ amount: -1 }, { amount: 0.5 }, { amount: '1' }, { site: '../x' }, { payer: 'x' }].map(field => ({
        uses: [{ ...use, ...field }],
      })),
    ]
    const all = [
      ...changes.map(change => ({ ...report, ...change })),
      // Signed, so that only the form is wrong.
      ...invalid.map(change => {
        const odd = { ...facts, ...change }
        return Array.isArray(odd.uses) && odd.prices !== null ? signed(odd) : { ...report, ...change }
      }),
      null,
      1,
      'x',
      [],
      {},
      { ...report, signature: '0x' },
    ]
    for (const value of all)
      assert.throws(
        () => checkReport(value),
        error => isFault(error, 'bytes/malformed'),
        JSON.stringify(value)?.slice(0, 200),
      )
  })
})

test('periods begin at multiples of their length', () => {
  assert.equal(periodStart(1234, 600), 1200)
  assert.equal(periodStart(1200, 600), 1200)
})
