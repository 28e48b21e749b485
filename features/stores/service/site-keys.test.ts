import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { fromUtf8, utf8 } from '../../../base/bytes.ts'
import { realClock } from '../../../base/io/clock.ts'
import { eventually } from '../../../base/io/eventually.ts'
import { openSqliteLogs } from '../../../services/key-value/io/sqlite-logs.ts'
import type { Entry } from '../../../services/key-value/store-log.ts'
import { openTestStores } from './io/testing-stores.ts'
import { neverExpires } from './leader/store-messages.ts'
import { bytesOf } from './redis-protocol.ts'
import { createSiteKeys, type KeyValues } from './site-keys.ts'

const cacheMs = 300_000

async function textAt(keys: KeyValues, key: string): Promise<string | undefined> {
  const found = await keys.get(key, cacheMs)
  return found && fromUtf8(found.value)
}

const change = (...args: string[]): Entry => ({ epoch: 1, kind: 'change', bytes: bytesOf(args) })

/** A follower with a real log. Its leader answers with `state.value`, once `state.reply` has resolved. */
async function openFollower() {
  const logs = await openSqliteLogs({ path: ':memory:', bytesMax: 2 ** 30, onBroken: () => assert.fail() })
  const log = logs.of('site')
  const setGeneration = (generation: number): void =>
    log.setState({ id: { generation, foundedAt: 1, nonce: 1 }, vote: { epoch: 1 }, isVoter: true })
  setGeneration(1)
  log.write(1, [change('SET', 'key', 'on')])
  const state = {
    now: 0,
    reads: 0,
    value: 'on',
    isMember: true,
    expiresAt: neverExpires as number | undefined,
    reply: Promise.resolve(),
  }
  const run: Parameters<typeof createSiteKeys>[0] = async (_space, request) => {
    if (request.kind === 'put') state.value = fromUtf8(request.value)!
    if (request.kind !== 'get') return {}
    state.reads++
    const found = { value: utf8(state.value), expiresAt: state.expiresAt }
    return state.reply.then(() => ({ found }))
  }
  const now = (): number => state.now
  const keysOf = createSiteKeys(run, now, { logOf: () => (state.isMember ? log : undefined), date: now })
  const append = (...entries: Entry[]): void => log.write(log.last.index + 1, entries)
  const receive = (...entries: Entry[]): void => {
    append(...entries)
    keysOf.onEntries('site')
  }
  return { state, log, setGeneration, append, receive, keys: keysOf('site') }
}

test('a copy lasts until its key changes or expires, or cacheTtl ends', async () => {
  type Follower = Awaited<ReturnType<typeof openFollower>>
  type Step = (follower: Follower) => unknown
  const set =
    (values: Partial<Follower['state']>): Step =>
    ({ state }) =>
      Object.assign(state, values)
  const nothing = set({})
  const many = Array.from({ length: 100 }, () => change('SET', 'other', '1'))
  const piece: Entry = { ...change('SET', 'key', 'off'), kind: 'more' }
  const rows: [string, Step, Step, number, number][] = [
    ['no change', nothing, nothing, cacheMs - 1, 1],
    ['the end of cacheTtl', nothing, nothing, cacheMs, 2],
    ['another key', nothing, ({ receive }) => receive(change('SET', 'other', '1')), 1000, 1],
    ['a write at the leader', nothing, ({ append }) => append(change('key', 'off', '', '')), 1000, 2],
    ['a Redis client', nothing, ({ append }) => append(change('RENAME', 'other', 'key')), 1000, 2],
    ['FLUSHALL', nothing, ({ receive }) => receive(change('flushall')), 1000, 2],
    ['a change in pieces', nothing, ({ receive }) => receive(piece, change('PING')), 1000, 2],
    ['too many changes to search', nothing, ({ receive }) => receive(...many), 1000, 2],
    ['a replaced entry', nothing, ({ log }) => log.write(1, [{ ...change('PING'), epoch: 2 }]), 1000, 2],
    ['a recovered store', nothing, ({ setGeneration }) => setGeneration(2), 1000, 2],
    ['no longer a member', nothing, set({ isMember: false }), 1000, 2],
    ['no member', set({ isMember: false }), nothing, cacheMs - 1, 1],
    ['no member, after cacheTtl', set({ isMember: false }), nothing, cacheMs, 2],
    ['no member, after the expiry', set({ isMember: false, expiresAt: 5000 }), nothing, 5000, 2],
    ['a new member', set({ isMember: false }), set({ isMember: true }), 1000, 2],
    ['before the expiry', set({ expiresAt: 5000 }), nothing, 4999, 1],
    ['the expiry', set({ expiresAt: 5000 }), nothing, 5000, 2],
    ['an unknown expiry', set({ expiresAt: undefined }), nothing, 1000, 2],
  ]
  for (const [name, before, after, now, wanted] of rows) {
    const follower = await openFollower()
    const { state, keys } = follower
    before(follower)
    await textAt(keys, 'key')
    after(follower)
    state.now = now
    assert.deepEqual([await textAt(keys, 'key'), state.reads], ['on', wanted], name)
    await keys.get('key')
    assert.equal(state.reads, wanted + 1, 'a read without cacheTtl uses no copy')
  }
})

test('a follower reads a changed key again by itself, and uses the former value for at most a second', async () => {
  const { state, receive, keys } = await openFollower()
  await textAt(keys, 'key')
  const reply = Promise.withResolvers<void>()
  Object.assign(state, { now: 5000, value: 'second', reply: reply.promise })
  receive(change('SET', 'key', 'second'))
  state.value = 'third'
  for (let i = 0; i < 10; i++) receive(change('SET', 'key', 'third'))
  state.now = 5999
  assert.deepEqual([await textAt(keys, 'key'), state.reads], ['on', 2])
  reply.resolve()
  await turn()
  state.now = 60_000
  assert.deepEqual([await textAt(keys, 'key'), state.reads], ['third', 3])

  state.reply = new Promise(() => {})
  receive(change('DEL', 'key'))
  state.now += 1000
  assert.equal(await Promise.race([textAt(keys, 'key'), turn('waits')]), 'waits')
})

test('an edge reads its own write at once, and stops reading a key that nobody wants', async () => {
  const { state, receive, keys } = await openFollower()
  await textAt(keys, 'key')
  await keys.put('key', utf8('own'), { metadata: undefined, expiresAt: undefined })
  assert.deepEqual([await textAt(keys, 'key'), state.reads], ['own', 2])
  state.now = cacheMs
  receive(change('SET', 'key', 'later'))
  assert.equal(state.reads, 2)
})

test('an edge that is no member reads its own write at once', async () => {
  const { state, keys } = await openFollower()
  state.isMember = false
  await textAt(keys, 'key')
  await keys.put('key', utf8('own'), { metadata: undefined, expiresAt: undefined })
  assert.equal(await textAt(keys, 'key'), 'own')
})

test('every member sees a write and an expiry, and one that is cut off answers from its copy', async () => {
  await using stack = new AsyncDisposableStack()
  const edges = await openTestStores(stack, { edges: 3, settings: { 'redis.engine': 'off' } })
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
