import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { ann, bob, TestNetwork } from '../testing-host.ts'
import { removeFormerValues } from './former-values.ts'
import { TestStores } from './testing-edges.ts'
import { spaceOf } from './value-spaces.ts'

type Edge = Awaited<ReturnType<TestStores['open']>>

const plain = { metadata: undefined, expiresAt: undefined }
const put = ({ values, host }: Edge, text: string, key = 'key') =>
  values.put(host.tenures.keyOf('shop'), key, utf8(text), plain)
async function get({ values, host }: Edge, key = 'key'): Promise<string | undefined> {
  const found = await values.get(host.tenures.keyOf('shop'), key)
  return found?.value && fromUtf8(found.value)
}

async function setUp(...numbers: number[]): Promise<[TestStores, ...Edge[]]> {
  const network = new TestStores()
  network.owners.set('shop', ann)
  const edges: Edge[] = []
  for (const number of numbers) edges.push(await network.open(number))
  return [network, ...edges]
}

test('values outlive all of their first replicas if these fail one after the other', async () => {
  const [network, first] = await setUp(1, 2, 3)
  await put(first!, 'kept')
  let last = first!
  for (const number of [1, 2, 3]) {
    await network.stop(number)
    last = await network.open(number + 3)
    await network.pass(12_000)
  }
  assert.equal(await get(last), 'kept')
})

test('the next owner reads nothing, also at an edge that was off during the sale', async () => {
  const [network, first, second] = await setUp(1, 2, 3)
  await put(first!, 'customer')
  await network.stop(3)
  network.owners.set('shop', bob)
  const edges = [first!, second!, await network.open(3), await network.open(4)]
  await network.pass(12_000)
  for (const edge of edges) assert.equal(await get(edge), undefined)
  await put(second!, 'new', 'other')
  network.owners.set('shop', ann)
  await network.pass(12_000)
  for (const edge of edges)
    assert.deepEqual([await get(edge), await get(edge, 'other')], ['customer', undefined])
})

test('an edge that has not seen the sale yet neither gives nor gets values', async () => {
  const [network, first] = await setUp(1)
  const late = await network.open(2, { owners: new Map([['shop', ann]]) })
  await put(first!, 'customer')
  network.owners.set('shop', bob)
  assert.equal(await get(first!), undefined)
  await put(late, 'another customer', 'late')
  await put(first!, 'new', 'other')
  await network.pass(12_000)
  assert.deepEqual([await get(first!, 'late'), await get(late, 'other')], [undefined, undefined])
})

test('a confirmed code key is readable everywhere, also if only its edge knew the new name', async () => {
  const numbers = [1, 2, 3, 4, 5]
  let confirmed = 0
  for (const first of numbers.keys()) {
    const network = new TestStores()
    const views = numbers.map(() => new Map<string, string>())
    const edges: Edge[] = []
    for (const [i, owners] of views.entries()) edges.push(await network.open(numbers[i]!, { owners }))
    views[first]!.set('shop', ann)
    const space = spaceOf(edges[first]!.host.tenures.keyOf('shop'), 'code-keys')
    const refusal = await edges[first]!.values.put(space, 'id', utf8('key'), plain).catch(error => error)
    if (refusal !== undefined) {
      assert.equal(refusal.code, 'net/unreachable')
      continue
    }
    confirmed++
    for (const owners of views) owners.set('shop', ann)
    for (const { values } of edges) assert.notEqual(await values.get(space, 'id'), undefined)
  }
  assert.equal(confirmed, 3)
})

test('a replica that learns of a new name late gets its first value', async () => {
  const [network, first] = await setUp(1)
  const owners = new Map<string, string>()
  const late = await network.open(2, { owners })
  await network.pass(12_000)
  await put(first!, 'kept')
  owners.set('shop', ann)
  await network.pass(12_000)
  await network.stop(1)
  assert.equal(await get(late), 'kept')
})

test('a code key that reached a single replica is copied to the others', async () => {
  const [network, first, second] = await setUp(1, 2, 3)
  const site = spaceOf(first!.host.tenures.keyOf('shop'), 'code-keys')
  await first!.values.put(site, 'old', utf8('key'), plain)
  await network.pass(12_000)
  const value = { ...plain, value: utf8('key'), version: 1 }
  await first!.values.answer({ kind: 'put', site, values: [['new', value]] })
  await network.pass(12_000)
  await network.stop(1)
  assert.notEqual(await second!.values.get(site, 'new'), undefined)
})

test('values that were handed over reach the buyer, also at a replica that missed the offer', async () => {
  const [network, ...edges] = await setUp(1, 2, 3)
  await put(edges[0]!, 'customer')
  for (const { host } of edges.slice(1))
    await host.tenures.offer('shop', { from: ann, to: bob, at: host.date() })
  network.owners.set('shop', bob)
  for (const edge of edges) assert.equal(await get(edge), 'customer')
  network.changed()
  await network.pass(12_000)
  for (const number of [2, 3]) await network.stop(number)
  await network.pass(2000)
  assert.equal(await get(edges[0]!), 'customer')
})

test('values that were stored without a tenure stay with their owner', async () => {
  const [network] = await setUp()
  await (await network.disk(1)).put('shop', 'key', { ...plain, value: utf8('old'), version: 1 })
  const [first, second] = [await network.open(1), await network.open(2)]
  await network.pass(12_000)
  assert.deepEqual([await get(first), await get(second)], ['old', 'old'])
  await network.stop(1)
  network.owners.set('shop', bob)
  assert.equal(await get(await network.open(1)), undefined)
})

test('the values of a former owner are deleted after 30 days, whatever restarts', async () => {
  const [network, edge] = await setUp(1)
  const disk = await network.disk(1)
  await put(edge!, 'customer')
  const former = edge!.host.tenures.keyOf('shop')
  network.owners.set('shop', bob)
  await put(edge!, 'new')
  const hourMs = 3_600_000
  await removeFormerValues(edge!.host, disk)
  await network.pass(29 * 24 * hourMs, hourMs)
  assert.notEqual(await disk.get(former, 'key'), undefined)
  await network.stop(1)
  const again = await network.open(1)
  await removeFormerValues(again.host, disk)
  await network.pass(2 * 24 * hourMs, hourMs)
  assert.deepEqual([await disk.get(former, 'key'), await get(again)], [undefined, 'new'])
})

test('an edge learns from the counters of another one that its secrets have changed', async () => {
  const [, first, second] = (await setUp(1, 2)) as [TestStores, Edge, Edge]
  const edges = [TestNetwork.peerOf(2)]
  const spaceAt = ({ host }: Edge): string => spaceOf(host.tenures.keyOf('shop'), 'secrets')
  const changes = async (text: string, version: number): Promise<boolean> => {
    await first.watch.poll(edges)
    const marks = first.watch.marksOf(spaceAt(first), edges)
    await second.store.put(spaceAt(second), 'all', { ...plain, value: utf8(text), version })
    await first.watch.poll(edges)
    return first.watch.hasChanged(spaceAt(first), edges, marks)
  }
  assert.deepEqual([await changes('a', 1), await changes('a', 2), await changes('b', 3)], [true, false, true])
})
