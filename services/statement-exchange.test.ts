import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as v from 'valibot'
import { Fault } from '../base/fault.ts'
import { eventually } from '../base/io/eventually.ts'
import { statementMessages } from './statement-exchange.ts'
import type { StatementKind } from './statement-table.ts'
import { TestNetwork } from './testing-host.ts'

/** A statement is a number, and the highest one wins. */
async function startEdge(network: TestNetwork, number: number, own: Partial<StatementKind<number>> = {}) {
  const judged: number[] = []
  const statements = await network.start(number).statements.open<number>({
    name: 'numbers',
    schema: v.number(),
    subjectOf: () => '',
    isNeeded: () => true,
    ...own,
    judge(label, statement, known) {
      judged.push(statement)
      return own.judge?.(label, statement, known) ?? (statement > (known ?? -1) ? 'new' : 'old')
    },
  })
  return Object.assign(statements, { judged })
}

async function passUntil(network: TestNetwork, isDone: () => boolean, msMax = 60_000): Promise<void> {
  for (let ms = 0; ms < msMax && !isDone(); ms += 100) await network.pass(100, 100)
  assert.ok(isDone())
}

test('a new edge gets 1,000 names, and comparing them then takes one small message each way', async () => {
  const network = new TestNetwork()
  const first = await startEdge(network, 1)
  for (let i = 0; i < 1000; i++) first.add(`site${i}`, i)
  const second = await startEdge(network, 2)
  await passUntil(network, () => second.labels().length === 1000)
  // The first round pauses for other work in real time, so the virtual clock does not say when it ends.
  await eventually('both edges compare again', async () => {
    network.messages.length = 0
    await network.pass(5000)
    return network.messages.length === 4
  })
  assert.deepEqual(
    network.messages.map(({ length }) => length < 60),
    [true, true, true, true],
  )
  first.add('site7', 5000)
  await passUntil(network, () => second.get('site7', '') === 5000)
  assert.equal(second.judged.length, 1001)
})

test('a statement reaches 40 edges, and those that were off get the newest one', async () => {
  const network = new TestNetwork()
  const edges = await Promise.all(Array.from({ length: 40 }, (_, i) => startEdge(network, i + 1)))
  await network.pass(1000)
  for (const statement of [1, 2]) {
    edges[0]!.add('shop', statement)
    await edges[0]!.spread('shop', statement)
    await passUntil(network, () => edges.every(edge => edge.get('shop', '') === statement), 15_000)
    if (statement === 2) break
    edges.pop()
    await network.stop(40)
  }
  const returned = await startEdge(network, 40)
  assert.equal(returned.get('shop', ''), 1)
  await passUntil(network, () => returned.get('shop', '') === 2, 1000)
})

test('a refused statement ends no batch, is seldom checked again, and is taken once it is valid', async () => {
  const network = new TestNetwork()
  const first = await startEdge(network, 1)
  for (let i = 0; i < 100; i++) first.add(`site${i}`, i)
  let refused = 50
  const second = await startEdge(network, 2, {
    judge(_, statement) {
      if (statement === refused) throw new Fault('access/denied', 'refused')
      return 'new'
    },
  })
  await network.pass(300_000, 500)
  assert.equal(second.labels().length, 99)
  assert.ok(second.judged.filter(one => one === 50).length <= 8)
  refused = -1
  await passUntil(network, () => second.labels().length === 100, 600_000)
})

test('a statement of a signer without rights needs half of the edges, or one in a private network', async () => {
  for (const [trustsEdges, holders, expected] of [
    [false, 1, undefined],
    [false, 2, 7],
    [true, 1, 7],
  ] as const) {
    const network = Object.assign(new TestNetwork(), { trustsEdges })
    for (const number of [1, 2, 3, 4]) {
      const edge = await startEdge(network, number, { judge: () => (number <= holders ? 'new' : 'old') })
      edge.add('shop', 7)
    }
    const late = await startEdge(network, 5, { judge: () => 'unproven' })
    assert.equal(late.add('shop', 7), 'unproven')
    await network.pass(30_000, 500)
    assert.equal(late.get('shop', ''), expected)
  }
})

test('an edge whose chain is behind takes a statement as soon as it learns of the name', async () => {
  const network = new TestNetwork()
  const first = await startEdge(network, 1)
  first.add('shop', 7)
  for (const number of [2, 3]) await startEdge(network, number, { judge: () => 'unproven' })
  let isKnown = false
  const behind = await startEdge(network, 4, { judge: () => (isKnown ? 'new' : 'unproven') })
  await network.pass(120_000, 500)
  isKnown = true
  await network.namesChanged(['blog'])
  assert.equal(behind.get('shop', ''), undefined)
  await network.namesChanged(['shop'])
  assert.equal(behind.get('shop', ''), 7)
})

test('an edge that has yet to open its table does not count as compared', async () => {
  const network = new TestNetwork()
  const starting = network.start(1)
  const second = await startEdge(network, 2)
  assert.equal(await second.compareWith(starting.peers.members()[0]!), 'failed')
})

test('one comparison brings large statements that do not fit into one message', async () => {
  const network = new TestNetwork()
  const kind = {
    name: 'texts',
    schema: v.string(),
    bytesMax: 2 ** 21,
    subjectOf: () => '',
    isNeeded: () => true,
  }
  const host = network.start(1)
  const first = await host.statements.open({ ...kind, judge: () => 'new' })
  // One request asks for the statements of up to 16 differing buckets.
  for (const label of ['shop', 'blog']) first.add(label, 'a'.repeat(1_700_000))
  await network.pass(1000)
  const second = await network.start(2).statements.open({ ...kind, judge: () => 'new' })
  assert.equal(await second.compareWith(host.peers.members()[0]!), 'complete')
  assert.equal(second.labels().length, 2)
  assert.ok(network.messages.every(({ length }) => length <= statementMessages.bytesMax))
})

test('unknown fields outlast an earlier release, and only a trusted edge can add them', async () => {
  for (const trustsEdges of [true, false]) {
    const network = Object.assign(new TestNetwork(), { trustsEdges })
    const open = (number: number, schema: StatementKind<object>['schema']) =>
      network.start(number).statements.open<object>({
        name: 'objects',
        schema,
        subjectOf: () => '',
        isNeeded: () => true,
        judge: (_label, _statement, known) => (known ? 'old' : 'new'),
      })
    const [earlier, later] = [v.object({ a: v.number() }), v.looseObject({ a: v.number() })]
    const statement = { a: 1, b: 2 }
    const first = await open(1, later)
    first.add('shop', statement)
    await network.stop(1)
    const returned = await open(1, earlier)
    returned.add('blog', { a: 3 })
    const other = await open(2, earlier)
    await passUntil(network, () => other.labels().length === 2)
    for (const number of [1, 2]) await network.stop(number)
    assert.deepEqual((await open(1, later)).of('shop'), [statement])
    assert.deepEqual((await open(2, later)).of('shop'), [trustsEdges ? statement : { a: 1 }])
  }
})
