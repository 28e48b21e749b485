import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { fromUtf8, utf8 } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { integerBelow, seededRandom } from '../../../base/random.ts'
import { openSqliteStore } from '../../../services/key-value/io/sqlite-store.ts'
import { ReplicatedValues } from '../../../services/key-value/replicated-values.ts'
import { namesKey } from '../../stores/api/values.ts'
import type { KeyValues } from '../../stores/service/site-keys.ts'
import { listForOwner } from '../../stores/service/value-routes.ts'
import { openNamespaces } from './key-namespaces.ts'
import { keysOf } from './site-key-values.ts'

async function openStore(t: TestContext): Promise<KeyValues> {
  const { now } = Date
  const store = await openSqliteStore({
    path: ':memory:',
    bytesMax: 1e8,
    siteBytesMax: 1e8,
    now,
    onBroken() {},
  })
  t.after(() => store.close())
  return keysOf(
    new ReplicatedValues({ store, now, self: 'a', edgesOf: () => ['a'], ask: async () => ({}) }),
    'site',
  )
}

const put = (keys: KeyValues, key: string, text = key): Promise<void> =>
  keys.put(key, utf8(text), { metadata: undefined, expiresAt: undefined })

async function contentOf(keys: KeyValues, prefix = '', countMax = 1000): Promise<string[][]> {
  const content = []
  for (let after: string | undefined = ''; after !== undefined;) {
    const page = await keys.list({ prefix, after, countMax })
    for (const { key } of page.keys) content.push([key, fromUtf8((await keys.get(key))!.value)!])
    after = page.next
    if (after !== undefined) assert.equal(page.keys.length, countMax)
  }
  return content
}

test('namespaces behave like separate maps, also in versions that lack some of them', async t => {
  const [store, random] = [await openStore(t), seededRandom(1)]
  const pick = <Item>(items: readonly Item[]): Item => items[integerBelow(random, items.length)]!
  const keys = [
    'a',
    'b:c',
    'S',
    'S:',
    'S:a',
    'S;:a',
    'S9',
    'S:T:a',
    'T:a',
    '\u{10ffff}a',
    '\u{10ffff}b',
    namesKey,
  ]
  const models = new Map([undefined, 'S', 'T'].map(name => [name, new Map([['a', 'first']])]))
  for (const name of models.keys()) await put(openNamespaces(store, ['S', 'T'])(name), 'a', 'first')
  for (let step = 0; step < 300; step++) {
    const declared = pick([[], ['S'], ['S', 'T']])
    const [name, key, prefix] = [pick([undefined, ...declared]), pick(keys), pick(['', 'S', 'S:', 'S;'])]
    const [namespace, model] = [openNamespaces(store, declared)(name), models.get(name)!]
    if (pick([true, true, false])) model.set(key, `${step}`)
    else model.delete(key)
    await (model.has(key) ? put(namespace, key, `${step}`) : namespace.delete(key))
    const expected = [...model].filter(([one]) => one.startsWith(prefix)).sort(([a], [b]) => (a < b ? -1 : 1))
    assert.deepEqual(await contentOf(namespace, prefix, pick([1, 3, 1000])), expected)
  }
})

test('values stay where release 0.4.0 and Redis clients have them, and are readable in a full store', async t => {
  const store = await openStore(t)
  for (const key of ['user:1', 'S:a']) await put(store, key)
  const full = openNamespaces({ ...store, put: () => Promise.reject(new Fault('store/full', 'full')) }, ['S'])
  assert.deepEqual(await contentOf(full()), [['user:1', 'user:1']])
  assert.deepEqual(await contentOf(full('S')), [['a', 'S:a']])
  const adopted: string[] = []
  await put(openNamespaces(store, ['S', 'T'], text => adopted.push(text))('S'), 'b')
  assert.deepEqual(adopted, ['stored keys that begin with S: now belong only to env.S'])
  await full('S').delete('a')
  assert.deepEqual(
    (await contentOf(store)).map(([key]) => key),
    ['S:b', namesKey, 'user:1'],
  )
})

test('keys whose meaning changes are reported once, even in a full store', async t => {
  const [store, warnings] = [await openStore(t), [] as string[]]
  for (const key of ['S:a', 'T;:a']) await put(store, key)
  const full = { ...store, put: () => Promise.reject(new Fault('store/full', 'full')) }
  const keys = openNamespaces(full, ['S', 'T', 'U'], text => warnings.push(text))()
  for (const key of ['a', 'b']) await assert.rejects(put(keys, key), { code: 'store/full' })
  assert.deepEqual(warnings.map(text => /\w;?:/.exec(text)?.[0]).sort(), ['S:', 'T;:'])
})

test('a list skips another namespace without reading all its keys', async t => {
  const store = await openStore(t)
  await Promise.all(['z', ...Array.from({ length: 50 }, (_, i) => `S:${i}`)].map(key => put(store, key)))
  await put(store, namesKey, 'S')
  const list = t.mock.method(store, 'list')
  assert.deepEqual(await contentOf(openNamespaces(store, ['S'])(), '', 2), [['z', 'z']])
  assert.equal(list.mock.callCount(), 2)
})

test("an owner's list shows the key of the namespaces only if the prefix asks for it", async t => {
  const store = await openStore(t)
  for (const key of ['a', 'y', 'z']) await put(openNamespaces(store, ['S'])(), key)
  const page = async (prefix: string, after: string, countMax: number) => {
    const { keys, next } = await listForOwner(store, { prefix, after, countMax })
    return [keys.map(({ key }) => key), next]
  }
  assert.deepEqual(await page('', '', 10), [['a', 'y', 'z'], undefined])
  assert.deepEqual(await page('', '', 2), [['a', 'y'], 'y'])
  assert.deepEqual(await page('', 'a', 1), [['y'], 'y'])
  assert.deepEqual(await page('i', '', 10), [[], undefined])
  assert.deepEqual(await page('inxt.kv:', '', 10), [[namesKey], undefined])
})
