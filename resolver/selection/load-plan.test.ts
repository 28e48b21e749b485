import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Capacity, type EdgeLoad } from './edge-capacity.ts'
import { LoadPlan, twoInProportion } from './load-plan.ts'

const idle: EdgeLoad = { load: 0.1, traffic: 0, price: undefined }
const distances: Readonly<Record<string, number>> = { near: 10, next: 30, far: 200 }
const costMs = (_: string, edge: string): number => distances[edge]!

test('without an overloaded edge there is no plan', () => {
  const plan = new LoadPlan<string, string>('client', 25)
  plan.count('client', ['near', 'next'])
  assert.deepEqual(plan.named(), ['near', 'next'])
  plan.update(new Map([...Object.keys(distances)].map(edge => [edge, idle])), costMs, 1)
  assert.equal(plan.sharesOf('client'), undefined)
  assert.equal(plan.trafficTo('near'), 0.5)
})

test('an overloaded edge loses clients to its neighbours until its load is right, without oscillation', () => {
  const plan = new LoadPlan<string, string>('client', 25)
  const capacity = new Capacity(2500)
  const loads: number[] = []
  for (let round = 1; round <= 40; round++) {
    const now = 1000 * round
    let near = 0
    for (let i = 0; i < 100; i++) {
      const shares = plan.sharesOf('client')
      const named = shares ? twoInProportion(shares, 100 * round + i) : ['near', 'next']
      assert.equal(named.length, 2)
      plan.count('client', named)
      if (named.includes('near')) near += 0.5
    }
    // The edge can take 30 of 100 clients.
    loads.push(near / 30)
    capacity.report('self', plan.trafficTo('near'), 0, now)
    capacity.update(near / 30, now)
    const states = Object.keys(distances).map(
      edge => [edge, edge === 'near' ? capacity.state(now) : idle] as const,
    )
    plan.update(new Map(states), costMs, 1)
  }
  const text = loads.map(load => load.toFixed(2)).join(' ')
  assert.ok(loads[0]! > 1.6 && loads.findIndex(load => load < 1) <= 6, text)
  for (const load of loads.slice(10)) assert.ok(load > 0.7 && load < 0.9, text)
})

test("an overloaded edge that knows no other edge's load has no plan", () => {
  const plan = new LoadPlan<string, string>('client', 25)
  const full = { load: 3, traffic: 10, price: { min: 0, max: 0.1, multiplierMs: 50, penaltyMs: 100 } }
  plan.count('client', ['near', 'next'])
  plan.update(new Map([['near', full]]), costMs, 1)
  assert.equal(plan.sharesOf('client'), undefined)
})

test('equally near edges share the clients of an overloaded one', () => {
  const plan = new LoadPlan<string, string>('client', 25)
  const full = { load: 3, traffic: 10, price: { min: 0, max: 0.1, multiplierMs: 50, penaltyMs: 100 } }
  plan.count('client', ['full'])
  plan.update(
    new Map([['full', full], ...['a', 'b', 'c'].map(edge => [edge, idle] as const)]),
    (_, edge) => edge.length,
    1,
  )
  const shares = plan.sharesOf('client')!.filter(({ share }) => share > 0.01)
  for (const { edge, share } of shares)
    assert.ok(edge !== 'full' && Math.abs(share - 1 / 3) < 0.02, `${edge} ${share}`)
  assert.equal(shares.length, 3)
})

test('an area may lose all clients of its overloaded edge, and a distant area has no plan', () => {
  const plan = new LoadPlan<string, string>('rest', 25)
  const full = { load: 3, traffic: 10, price: { min: 0, max: 0.01, multiplierMs: 500, penaltyMs: 100 } }
  plan.count('beside', ['near'])
  plan.count('distant', ['far'])
  plan.update(
    new Map([['near', full], ...['next', 'far'].map(edge => [edge, idle] as const)]),
    (area, edge) => (area === 'beside' ? distances[edge]! : 210 - distances[edge]!),
    1,
  )
  assert.ok(plan.sharesOf('beside')!.find(({ edge }) => edge === 'next')!.share > 0.9)
  assert.equal(plan.sharesOf('distant'), undefined)
})

test('each edge is named as often as its share says', () => {
  const shares = [
    { edge: 'a', share: 0.5 },
    { edge: 'b', share: 0.3 },
    { edge: 'c', share: 0.2 },
  ]
  const counts = new Map<string, number>()
  for (let turn = 0; turn < 1000; turn++)
    for (const edge of twoInProportion(shares, turn)) counts.set(edge, (counts.get(edge) ?? 0) + 1)
  for (const { edge, share } of shares)
    assert.ok(Math.abs(counts.get(edge)! - 2000 * share) < 10, `${edge}: ${counts.get(edge)}`)
  assert.deepEqual(twoInProportion([{ edge: 'a', share: 1 }], 7), ['a'])
})

test('the number of clients is bounded', () => {
  const plan = new LoadPlan<number, number>(-1, 25)
  for (let client = 0; client < 10_000; client++) plan.count(client, [0])
  const full = { load: 2, traffic: 10_000, price: { min: 0, max: 4000, multiplierMs: 50, penaltyMs: 1 } }
  plan.update(
    new Map([
      [0, full],
      [1, idle],
    ]),
    (_, edge) => 10 + edge,
    1,
  )
  assert.notEqual(plan.sharesOf(0), undefined)
  assert.notEqual(plan.sharesOf(-1), undefined)
  assert.equal(plan.sharesOf(9999), undefined)
})
