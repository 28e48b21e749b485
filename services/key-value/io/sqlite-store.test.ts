import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { utf8 } from '../../../base/bytes.ts'
import { eventually } from '../../../base/io/eventually.ts'
import type { ValueStore } from '../value-store.ts'
import { openSqliteStore } from './sqlite-store.ts'

const siteBytesMax = 100_000
const value = (text: string, version: number) => ({
  value: utf8(text),
  metadata: undefined,
  expiresAt: undefined,
  version,
})
const textIn = async (store: ValueStore, key: string): Promise<string | undefined> => {
  const found = await store.get('site', key)
  return found?.value && Buffer.from(found.value).toString()
}

test('versions, expiry, lists, limits and a restart', async context => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-values-'))
  context.after(() => rm(folder, { recursive: true }))
  const open = (): Promise<ValueStore> =>
    openSqliteStore({
      path: join(folder, 'values.sqlite'),
      bytesMax: 3e7,
      siteBytesMax,
      now: Date.now,
      onBroken: () => assert.fail('damaged'),
    })
  let store = await open()
  const listed = async (prefix: string, after = '', countMax = 100): Promise<string[]> =>
    (await store.list('site', { prefix, after, countMax })).map(({ key }) => key)
  await store.put('site', 'a', value('new', 5))
  await store.put('site', 'a', value('old', 4))
  assert.equal(await textIn(store, 'a'), 'new')
  assert.equal(await store.swap('site', 'a', 4, value('wrong', 6)), false)
  assert.equal(await store.swap('site', 'a', 5, value('swapped', 6)), true)
  assert.equal(await store.swap('site', 'b', 0, value('first', 1)), true)
  assert.equal(await store.swap('site', 'b', 0, value('second', 2)), false)
  const full = { value: Uint8Array.of(0, 255, 10), metadata: '{"a":"ä"}', version: 7 }
  const expiresAt = Date.now() + 1e6
  await store.put('site', 'ä\n', { ...full, expiresAt })
  const found = await store.get('site', 'ä\n')
  assert.deepEqual({ ...found, value: Uint8Array.from(found!.value!) }, { ...full, expiresAt })
  await store.put('site', 'gone', { ...value('x', 1), expiresAt: Date.now() + 50 })
  await eventually('the key expires', async () => (await store.get('site', 'gone')) === undefined)
  await store.put('site', 'b', { ...value('', 3), value: undefined })
  const list = await store.list('site', { prefix: '', after: '', countMax: 100 })
  assert.deepEqual(
    list.map(({ key, isDeleted, metadata }) => [key, isDeleted, metadata]),
    [
      ['a', false, undefined],
      ['b', true, undefined],
      ['ä\n', false, full.metadata],
    ],
  )
  for (let i = 0; i < 10; i++) await store.put('site', `list/${i}`, value('x', 1))
  assert.deepEqual(await listed('list/', 'list/3', 2), ['list/4', 'list/5'])
  assert.deepEqual(await listed('list/', '', 1), ['list/0'])
  assert.equal((await listed('', 'list/8')).length, 2)
  for (let i = 10; i < 30; i++) await store.put('site', 'same', value('x'.repeat(40_000), i))
  await assert.rejects(async () => store.put('site', 'more', value('x'.repeat(70_000), 1)), {
    code: 'store/full',
  })
  // Replaced, deleted and expired values free their space.
  await store.put('site', 'same', value('x'.repeat(90_000), 100))
  await store.put('site', 'same', { ...value('', 101), value: undefined })
  await store.put('site', 'short', { ...value('x'.repeat(90_000), 1), expiresAt: Date.now() + 50 })
  await eventually('the key expires', async () => (await store.get('site', 'short')) === undefined)
  await store.put('site', 'more', value('x'.repeat(70_000), 1))
  await store.put('other', 'more', value('x'.repeat(70_000), 1))
  await store.close()
  store = await open()
  assert.equal(await textIn(store, 'a'), 'swapped')
  assert.deepEqual(store.sites().sort(), ['other', 'site'])
  await store.close()
})
