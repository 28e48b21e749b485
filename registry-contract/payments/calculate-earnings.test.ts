import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { availabilityPeriods } from './bonus.ts'
import { createEarnings, earningsOf, lowerMedian, withoutBonus } from './calculate-earnings.ts'
import type { SiteUse, UsageReport } from './usage-report.ts'

const key = (i: number): string => `0x${i.toString(16).padStart(64, '0')}`
const account = (i: number): string => `0x${i.toString(16).padStart(40, '0')}`
const payer = account(99)
const gb = 10 ** 9
/** Without availability there is no bonus for it. */
const never = () => 0
/** In INXT wei. */
const price = 1000n

interface Given {
  readonly bytes: number
  readonly address?: string
  readonly price?: bigint
  readonly uses?: readonly SiteUse[]
  readonly near?: readonly string[]
  readonly verified?: readonly string[]
}

/** Edges on networks of their own, which have verified each other. */
function reports(given: readonly Given[]): UsageReport[] {
  const keys = given.map((_, i) => key(i + 1))
  return given.map((one, i) => ({
    chainId: 1,
    peerKey: key(i + 1),
    owner: account(i + 1),
    start: 0,
    signature: '',
    address: one.address ?? `203.0.${i}.1`,
    prices: { gb: `${one.price ?? price}` },
    near: one.near ?? keys.filter(other => other !== key(i + 1)),
    verified: one.verified ?? keys,
    uses: one.uses ?? [{ site: 'mysite', payer, service: 'traffic', unit: 'bytes', amount: one.bytes }],
  }))
}

const paid = (given: readonly Given[], unconfirmedMax = 0n): bigint[] => {
  const earnings = earningsOf(reports(given), unconfirmedMax, never)
  return given.map((_, i) => earnings.find(({ peerKey }) => peerKey === key(i + 1))?.amount ?? 0n)
}

describe('earnings', () => {
  test('an edge is paid for the median of its neighbours, whatever it reports itself', () => {
    for (const own of [gb, 10 * gb, 1000 * gb])
      assert.equal(
        paid([{ bytes: own }, { bytes: 9 * gb }, { bytes: 10 * gb }, { bytes: 12 * gb }])[0],
        10n * price,
      )
  })

  test('an edge that served nothing is paid nothing', () => {
    assert.equal(paid([{ bytes: 0, uses: [] }, ...Array(4).fill({ bytes: 9 * gb })])[0], 0n)
  })

  test('its price counts up to that of its neighbours', () => {
    const others = Array<Given>(4).fill({ bytes: 10 * gb })
    assert.equal(paid([{ bytes: 10 * gb, price: 600n }, ...others])[0], 6000n)
    assert.equal(paid([{ bytes: 10 * gb, price: 5000n }, ...others])[0], 10_000n)
    assert.equal(paid([{ bytes: 10 * gb }, ...others.map(one => ({ ...one, price: 0n }))])[0], 0n)
  })

  test('many edges in one network have one vote', () => {
    const ring = Array.from({ length: 6 }, (_, i): Given => ({ bytes: 100 * gb, address: `198.51.100.${i}` }))
    const honest = Array<Given>(3).fill({ bytes: 2 * gb })
    assert.deepEqual(paid([...ring, ...honest]), [...Array(6).fill(2n * price), ...Array(3).fill(2n * price)])
  })

  test('fewer than three neighbours count as if others had served nothing', () => {
    assert.deepEqual(paid([{ bytes: 5 * gb }, { bytes: 5 * gb }]), [0n, 0n])
  })

  test('a small amount is paid as it is reported', () => {
    assert.deepEqual(paid([{ bytes: 3 * gb }, { bytes: gb }, ...Array(3).fill({ bytes: 0 })], 5n * price), [
      3n * price,
      price,
      0n,
      0n,
      0n,
    ])
    assert.equal(paid([{ bytes: 30 * gb }, ...Array(3).fill({ bytes: 0 })], 5n * price)[0], 5n * price)
  })

  test('an edge whose data nobody verified is paid small amounts only', () => {
    const nobody = [key(2), key(3)]
    const given = Array<Given>(5).fill({ bytes: 10 * gb, verified: nobody })
    assert.equal(paid(given, 7n)[0], 7n)
    assert.equal(paid(given, 7n)[1], 10n * price)
  })

  test('only neighbours vote, if there are three', () => {
    const far = Array<Given>(5).fill({ bytes: 0, near: [] })
    const near = Array<Given>(4).fill({ bytes: 4 * gb, near: [key(1), key(2), key(3), key(4)] })
    assert.equal(paid([...near, ...far])[0], 4n * price)
    assert.equal(paid([...near.slice(0, 3), ...far])[0], 0n)
  })

  test('stored bytes are compared with the other edges that store the site', () => {
    const stored = (amount: number): Given => ({
      bytes: 0,
      uses: [{ site: 'mysite', payer, service: 'storage', unit: 'byte-hours', amount }],
    })
    const month = 730 * gb
    const given = [stored(9 * month), stored(month), stored(month), stored(0), stored(0), stored(0)].map(
      one => ({
        ...one,
        price,
      }),
    )
    const earnings = earningsOf(
      reports(given).map(report => ({ ...report, prices: { 'gb-month': `${price}` } })),
      0n,
      never,
    )
    assert.deepEqual(
      earnings.map(({ peerKey, amount }) => [peerKey, amount]),
      [1, 2, 3].map(i => [key(i), price]),
    )
  })

  test("an owner's own edges are free", () => {
    const [first, ...others] = reports(Array(5).fill({ bytes: gb }))
    const own = { ...first!, owner: payer }
    const earnings = earningsOf([own, ...others], 0n, never)
    assert.deepEqual(
      earnings.map(({ peerKey }) => peerKey),
      [2, 3, 4, 5].map(key),
    )
  })

  test('the sum of the uses is the amount', () => {
    const uses = ['a', 'b', 'c'].map(site => ({ site, payer, service: 'traffic', unit: 'bytes', amount: gb }))
    for (const limit of [0n, 2500n, 10n ** 9n])
      for (const { amount, uses: listed } of earningsOf(
        reports(Array(5).fill({ bytes: 0, uses })),
        limit,
        never,
      )) {
        assert.equal(
          listed.reduce((sum, { cost }) => sum + cost, 0n),
          amount,
        )
        assert.equal(amount, 3n * price)
      }
  })
})

test('the lower median', () => {
  assert.equal(lowerMedian([]), 0n)
  assert.equal(lowerMedian([5n, 1n]), 1n)
  assert.equal(lowerMedian([5n, 1n, 9n]), 5n)
  assert.equal(lowerMedian([5n, 9n], 3), 5n)
  assert.equal(lowerMedian([5n], 3), 0n)
})

describe('the bonus', () => {
  const periodS = 10
  const terms = { periodS, unconfirmedMax: 0n }
  const week = availabilityPeriods * periodS
  const given = Array<Given>(5).fill({ bytes: 10 * gb })
  const served = 10n * price
  /** The first edge earned this in the last period of a week. */
  const earned = (reportsOf: (start: number) => UsageReport[]) =>
    createEarnings(terms, reportsOf)(week - periodS, key(1))[0]!

  test('for availability grows by a week in which others saw the edge, to a tenth', () => {
    const from = (first: number) => (start: number) => (start < first ? [] : reports(given))
    assert.equal(earned(from(0)).amount, served + served / 10n)
    assert.equal(earned(from(week / 2)).amount, served + served / 20n)
  })

  test('for availability needs the word of three other networks', () => {
    const absent = (silent: number) => (start: number) =>
      reports(given).map((report, i) => {
        const others = (keys: readonly string[]) => keys.filter(one => one !== key(1))
        if (start === week - periodS || i <= 4 - silent) return report
        return { ...report, near: others(report.near), verified: others(report.verified) }
      })
    assert.equal(earned(absent(1)).amount, served + served / 10n)
    assert.equal(earned(absent(2)).amount, served + served / 280n)
    const sameNetwork = () => reports(given).map((one, i) => ({ ...one, address: `198.51.100.${i}` }))
    const ring = createEarnings({ ...terms, unconfirmedMax: served }, sameNetwork)(0, key(1))
    assert.equal(ring[0]!.amount, served)
  })

  test('for services counts those that others support, for their owner only', () => {
    const use = (service: string, unit: string, by = payer): SiteUse => ({
      site: `site-${by.at(-1)}`,
      payer: by,
      service,
      unit,
      amount: 3_600_000,
    })
    const both = [
      use('functions', 'cpu-ms'),
      use('hosting', 'cpu-ms'),
      use('functions', 'cpu-ms', account(98)),
    ]
    const all = (first: readonly SiteUse[], others: readonly SiteUse[]) =>
      reports([{ bytes: 0, uses: first }, ...Array<Given>(4).fill({ bytes: 0, uses: others })]).map(
        report => ({
          ...report,
          prices: { 'cpu-hour': `${10_000n}` },
        }),
      )
    const amounts = (given: UsageReport[]) => earningsOf(given, 0n, never, key(1)).map(({ amount }) => amount)
    assert.deepEqual(amounts(all(both, both)), [20_500n, 10_000n])
    assert.deepEqual(amounts(all(both, both.slice(0, 1))), [10_000n])
  })

  test('is part of the limit for small amounts, and can be left out', () => {
    const small = { periodS, unconfirmedMax: served + 5n }
    const [earning] = createEarnings(small, () => reports(given))(week, key(1))
    assert.equal(earning!.amount, served + 5n)
    assert.equal(withoutBonus(earning!).amount, served)
  })
})
