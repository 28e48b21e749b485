import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { realClock } from '../../base/io/clock.ts'
import { eventually } from '../../base/io/eventually.ts'
import { openTestStores } from './io/testing-stores.ts'
import { neverExpires } from './leader/store-messages.ts'
import { createSiteKeys, type KeyValues } from './site-keys.ts'

const cacheMs = 300_000

async function textAt(keys: KeyValues, key: string): Promise<string | undefined> {
  const found = await keys.get(key, cacheMs)
  return found && fromUtf8(found.value)
}

test('a copy lasts until a write, its expiry or the end of cacheTtl, and otherwise a second', async () => {
  const initial = {
    now: 0,
    position: 'first' as string | undefined,
    expiresAt: neverExpires as number | undefined,
  }
  const rows: [string, Partial<typeof initial>, Partial<typeof initial>, number][] = [
    ['no change', {}, { now: cacheMs - 1 }, 1],
    ['the end of cacheTtl', {}, { now: cacheMs }, 2],
    ['a write', {}, { now: 1000, position: 'second' }, 2],
    ['no longer a member', {}, { now: 1000, position: undefined }, 2],
    ['no member, within a second', { position: undefined }, { now: 999 }, 1],
    ['no member', { position: undefined }, { now: 1000 }, 2],
    ['before the expiry', { expiresAt: 5000 }, { now: 4999 }, 1],
    ['the expiry', { expiresAt: 5000 }, { now: 5000 }, 2],
    ['a leader of release 0.8.0', { expiresAt: undefined }, { now: 1000 }, 2],
  ]
  for (const [name, before, after, wanted] of rows) {
    const state = { ...initial, ...before, reads: 0 }
    const run = async () => {
      state.reads++
      return { found: { value: utf8('on'), expiresAt: state.expiresAt } }
    }
    const now = (): number => state.now
    const keys = createSiteKeys(run, now, { positionOf: () => state.position, date: now })('site')
    await textAt(keys, 'key')
    Object.assign(state, after)
    assert.deepEqual([await textAt(keys, 'key'), state.reads], ['on', wanted], name)
    await keys.get('key')
    assert.equal(state.reads, wanted + 1, 'a read without cacheTtl uses no copy')
  }
})

test('every edge sees a write and an expiry, and a member that is cut off answers from its copy', async () => {
  await using stack = new AsyncDisposableStack()
  const edges = await openTestStores(stack, { edges: 4, settings: { 'redis.engine': 'off' } })
  const all = edges.map(({ keysOf }) => keysOf('site'))
  const untilAll = (key: string, text: string | undefined) =>
    eventually(`${key} is ${text}`, async () => {
      const texts = await Promise.all(all.map(keys => textAt(keys, key)))
      return texts.every(one => one === text)
    })
  const plain = { metadata: undefined, expiresAt: undefined }
  await untilAll('key', undefined)
  for (const [i, keys] of all.slice(0, 2).entries()) {
    await keys.put('key', utf8(`${i}`), plain)
    await untilAll('key', `${i}`)
  }
  await all[0]!.put('brief', utf8('on'), { ...plain, expiresAt: Date.now() + 2000 })
  await untilAll('brief', undefined)

  const leader = edges.find(edge => edge.leads('site'))!
  const follower = edges.find(edge => edge !== leader && edge.logs.of('site').members !== undefined)!
  const indexAt = ({ logs }: typeof leader): number => logs.of('site').last.index
  await leader.keysOf('site').put('last', utf8('on'), plain)
  await eventually('the follower has caught up', () => indexAt(follower) === indexAt(leader))
  assert.equal(await textAt(follower.keysOf('site'), 'last'), 'on')
  const readAt = realClock.now()
  await Promise.all(edges.filter(edge => edge !== follower).map(edge => edge.stop()))
  await eventually('the copy is a second old', () => realClock.now() > readAt + 1000)
  assert.equal(await textAt(follower.keysOf('site'), 'last'), 'on')
})
