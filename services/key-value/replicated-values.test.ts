// Several edges in one process, with real stores in memory and a network that can lose edges.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { decodeAnswer, decodeQuestion, encodeMessage } from './edge-messages.ts'
import { formatIncomplete, parseIncomplete } from './former-edges.ts'
import { openSqliteStore, type SqliteStore } from './io/sqlite-store.ts'
import { ReplicatedValues } from './replicated-values.ts'

const plain = { metadata: undefined, expiresAt: undefined }

async function network(count: number, siteBytesMax = 1e6) {
  const clock = { now: Date.UTC(2026, 11, 1) }
  const names = Array.from({ length: count }, (_, i) => `edge-${i}`)
  const live = new Set(names)
  const stores = new Map<string, SqliteStore>()
  const edges = new Map<string, ReplicatedValues>()
  const asked: string[] = []
  for (const self of names) {
    const now = (): number => clock.now
    const file = {
      path: ':memory:',
      bytesMax: 1e8,
      onBroken: ({ what }: { what: string }) => assert.fail(what),
    }
    const store = await openSqliteStore({ ...file, siteBytesMax, now })
    stores.set(self, store)
    start(self)
  }
  /** Starts an edge with the store and the `former-homes.json` of its last run. */
  function start(self: string, saved = formatIncomplete([])): void {
    const values = new ReplicatedValues({
      store: stores.get(self)!,
      self,
      now: () => clock.now,
      edgesOf: () => names.filter(name => known.has(name)),
      formerReplicas: { restored: parseIncomplete(JSON.parse(saved))! },
      async ask(edge, question) {
        asked.push(edge)
        if (frozen.has(edge)) await deadline.over
        // Edges refuse those that the owner does not admit.
        if (!live.has(edge) || !known.has(self)) throw new Fault('net/unreachable', edge)
        const received = decodeQuestion(encodeMessage(question))
        return decodeAnswer(encodeMessage(await edges.get(edge)!.answer(received)))
      },
    })
    edges.set(self, values)
  }
  /** Edges that hang until the caller times out. */
  const frozen = new Set<string>()
  const deadline = { over: Promise.resolve() }
  /** Live edges that the site's owner admits. */
  const known = new Set(names)
  const textAt = async (edge: string, key: string): Promise<string | undefined> => {
    const found = await edges.get(edge)!.get('site', key)
    return found?.value && fromUtf8(found.value)
  }
  const restart = (edge: string): void => start(edge, formatIncomplete(edges.get(edge)!.incompleteSites()))
  return { clock, names, live, known, edges, stores, asked, textAt, frozen, deadline, restart }
}

test('every edge reads what any edge wrote, the newest version wins, and a deleted key stays deleted', async () => {
  const { names, edges, textAt, clock } = await network(5)
  for (const [i, name] of names.entries()) {
    clock.now++
    await edges.get(name)!.put('site', 'key', utf8(`from ${i}`), plain)
    for (const reader of names) assert.equal(await textAt(reader, 'key'), `from ${i}`)
  }
  clock.now++
  await edges.get('edge-3')!.delete('site', 'key')
  for (const reader of names) assert.equal(await textAt(reader, 'key'), undefined)
})

test('a replica that missed a write gets it later', async () => {
  const { live, edges, textAt } = await network(3)
  const writer = edges.get('edge-0')!
  await writer.put('site', 'other', utf8('x'), plain)
  await writer.copyToNewReplicas()
  live.delete('edge-1')
  await writer.put('site', 'key', utf8('missed'), plain)
  assert.equal(writer.isShared('site'), true)
  live.delete('edge-2')
  await writer.put('site', 'other', utf8('y'), plain)
  assert.equal(writer.isShared('site'), false)
  live.add('edge-1')
  await writer.copyToNewReplicas()
  live.clear()
  assert.equal(await textAt('edge-1', 'key'), 'missed')
})

test('replicas that die cost no value; those that replace them receive all', async () => {
  const { clock, names, live, known, edges, stores, textAt, asked } = await network(6)
  await edges.get('edge-0')!.put('site', 'key', utf8('kept'), plain)
  const homes = names.filter(name => stores.get(name)!.get('site', 'key') !== undefined)
  assert.equal(homes.length, 3)
  live.delete(homes[0]!)
  const outside = names.find(name => !homes.includes(name))!
  assert.equal(await textAt(outside, 'key'), 'kept')
  asked.length = 0
  assert.equal(await textAt(outside, 'key'), 'kept')
  assert(!asked.includes(homes[0]!), 'a silent edge is not asked again')
  known.delete(homes[0]!)
  clock.now += 1000
  for (const name of live) await edges.get(name)!.copyToNewReplicas()
  live.delete(homes[1]!)
  live.delete(homes[2]!)
  assert.equal(await textAt([...live][0]!, 'key'), 'kept')
})

test('values follow the edges that the owner admits', async () => {
  const { clock, names, live, known, edges, stores, textAt } = await network(8)
  const admit = async (...admitted: number[]): Promise<void> => {
    const before = [...known]
    known.clear()
    for (const i of admitted) known.add(names[i]!)
    clock.now += 60_000
    for (const name of known) edges.get(name)!.admissionChanged('site', before)
  }
  const copy = async (): Promise<void> => {
    for (const name of names) await edges.get(name)!.copyToNewReplicas()
  }
  await admit(0, 1, 2)
  await edges.get('edge-0')!.put('site', 'key', utf8('kept'), plain)
  await admit(2, 3, 4)
  await copy()
  await admit(5, 6, 7)
  await assert.rejects(edges.get('edge-0')!.put('site', 'key', utf8('late'), plain), {
    code: 'net/unreachable',
  })
  for (const name of known) assert.equal(await textAt(name, 'key'), 'kept', 'read from a former replica')
  await edges.get('edge-5')!.put('site', 'new', utf8('1'), plain)
  // What a former replica writes later does not count.
  const value = { ...plain, value: utf8('forged'), version: 1000 * (clock.now + 120_000) }
  for (const i of [2, 3, 4]) await stores.get(names[i]!)!.put('site', 'new', value)
  for (const i of [2, 3, 4]) await stores.get(names[i]!)!.put('site', 'other', value)
  await copy()
  for (const i of [0, 1, 2, 3, 4]) live.delete(names[i]!)
  for (const name of known) {
    assert.deepEqual([await textAt(name, 'key'), await textAt(name, 'new')], ['kept', '1'])
    const { keys } = await edges.get(name)!.list('site', { prefix: '', after: '', countMax: 9 })
    assert.deepEqual(
      keys.map(({ key }) => key),
      ['key', 'new'],
    )
  }
})

test('a new replica that restarts before it has all values gets them from the former ones', async () => {
  const { clock, names, live, known, edges, textAt, restart } = await network(2)
  const [former, home] = names as [string, string]
  known.delete(home)
  await edges.get(former)!.put('site', 'key', utf8('kept'), plain)
  known.add(home).delete(former)
  clock.now += 60_000
  edges.get(home)!.admissionChanged('site', [former])
  live.delete(former)
  assert.equal(await edges.get(home)!.copyToNewReplicas(), false)
  restart(home)
  live.add(former)
  assert.equal(await textAt(home, 'key'), 'kept')
  assert.equal(await edges.get(home)!.copyToNewReplicas(), true)
  assert.deepEqual(edges.get(home)!.incompleteSites(), [])
})

test('a file of another format is not read as former replicas', () => {
  const site = { site: 'a', since: 1, homes: ['b'] }
  assert.deepEqual(parseIncomplete({ version: 1, sites: [site] }), [site])
  for (const json of [null, 'broken', { version: 2, sites: [] }, { version: 1, sites: [null] }])
    assert.equal(parseIncomplete(json), undefined)
  for (const part of [{ site: 1 }, { since: null }, { homes: [1] }])
    assert.equal(parseIncomplete({ version: 1, sites: [{ ...site, ...part }] }), undefined)
})

test('a list right after a change of all edges is complete, and one of them that is down is asked later', async () => {
  const { clock, names, live, known, edges, textAt } = await network(6)
  const before = names.slice(0, 3)
  known.clear()
  for (const name of before) known.add(name)
  for (let i = 0; i < 3; i++) await edges.get('edge-0')!.put('site', `${i}`, utf8('x'), plain)
  known.clear()
  for (const name of names.slice(3)) known.add(name)
  live.delete('edge-1')
  clock.now += 5000
  for (const name of known) edges.get(name)!.admissionChanged('site', before)
  const { keys } = await edges.get('edge-4')!.list('site', { prefix: '', after: '', countMax: 9 })
  assert.equal(keys.length, 3)
  assert.equal(await edges.get('edge-4')!.copyToNewReplicas(), false)
  live.add('edge-1')
  clock.now += 20_000
  assert.equal(await edges.get('edge-4')!.copyToNewReplicas(), true)
  assert.equal(await textAt('edge-4', '2'), 'x')
})

test('lists are ordered, complete over several pages, and leave out deleted and expired keys', async () => {
  const { clock, edges } = await network(4)
  const values = edges.get('edge-1')!
  for (let i = 0; i < 30; i++) await values.put('site', `a/${String(i).padStart(2, '0')}`, utf8('x'), plain)
  await values.put('site', 'b/1', utf8('x'), plain)
  await values.put('other', 'a/0', utf8('x'), plain)
  await values.put('site', 'a/short', utf8('x'), { ...plain, expiresAt: clock.now + 1000 })
  clock.now += 2000
  for (let i = 0; i < 10; i++) await values.delete('site', `a/0${i}`)
  const found: string[] = []
  for (let after: string | undefined = ''; after !== undefined;) {
    const page = await edges.get('edge-2')!.list('site', { prefix: 'a/', after, countMax: 7 })
    found.push(...page.keys.map(({ key }) => key))
    after = page.next
  }
  assert.deepEqual(
    found,
    Array.from({ length: 20 }, (_, i) => `a/${i + 10}`),
  )
})

test('a site has a limit, which names itself, and replaced values do not count', async () => {
  const { edges, clock } = await network(1, 1000)
  const values = edges.get('edge-0')!
  for (let i = 0; i < 200; i++) {
    clock.now++
    await values.put('site', 'same', new Uint8Array(400), plain)
  }
  await assert.rejects(values.put('site', 'more', new Uint8Array(700), plain), error => {
    return isFault(error, 'store/full') && error.message.includes('1000 B (functions.storeBytesMax)')
  })
  await values.put('other', 'more', new Uint8Array(700), plain)
})

test('bytes of every kind survive a message', () => {
  for (const bytes of [Uint8Array.of(0, 255), Buffer.from([0, 255]), Buffer.alloc(0)]) {
    const value = { ...plain, value: bytes, version: 1 }
    const question = decodeQuestion(encodeMessage({ kind: 'put', site: 'a', values: [['value', value]] }))
    assert(question.kind === 'put')
    assert.deepEqual([...question.values[0]![1].value!], [...bytes])
    assert.deepEqual([...decodeAnswer(encodeMessage({ value })).value!.value!], [...bytes])
  }
})

test('malformed messages are refused', () => {
  const rows = ['', '[]', 'null', '{"kind":"get","site":1}', '{"kind":"put","site":"a","values":[["k",{}]]}']
  for (const text of [...rows, '{"kind":"list","site":"a","range":{"prefix":"","after":"","countMax":1e9}}'])
    assert.throws(() => decodeQuestion(utf8(text)), { code: 'bytes/malformed' }, text)
})

test('changes of several edges at once are all kept, also when the first replica dies', async () => {
  const { names, edges, live, asked, textAt } = await network(5)
  const add = (edge: string): Promise<void> =>
    edges.get(edge)!.change('site', 'count', current => {
      const before = current === undefined ? 0 : Number(fromUtf8(current.value!))
      return { ...plain, value: utf8(`${before + 1}`) }
    })
  const addAll = (all: Iterable<string>): Promise<unknown> =>
    Promise.all([...all].flatMap(edge => Array.from({ length: 4 }, () => add(edge))))
  await addAll(names)
  for (const edge of names) assert.equal(await textAt(edge, 'count'), '20')
  const first = asked.find(edge => edge !== undefined)!
  live.delete(first)
  await addAll(live)
  for (const edge of live) assert.equal(await textAt(edge, 'count'), '36')
})

test('a third of nine edges dies under load: no error, and every value is right', async () => {
  const { names, edges, live, known, stores, clock } = await network(9)
  await edges.get('edge-0')!.put('site', 'key', utf8('kept'), plain)
  const homes = names.filter(name => stores.get(name)!.get('site', 'key') !== undefined)
  const lost = [...homes.slice(0, 2), names.find(name => !homes.includes(name))!]
  const rounds = 30
  const use = async (edge: string): Promise<void> => {
    const values = edges.get(edge)!
    for (let i = 1; i <= rounds; i++) {
      if (i === 10) for (const one of lost) live.delete(one)
      await values.put('site', `text ${edge}`, utf8(`${i}`), plain)
      assert.equal(fromUtf8((await values.get('site', `text ${edge}`))!.value!), `${i}`)
      await values.change('site', `count ${edge}`, now => {
        const before = now === undefined ? 0 : Number(fromUtf8(now.value!))
        return { ...plain, value: utf8(`${before + 1}`) }
      })
    }
  }
  const survivors = names.filter(name => !lost.includes(name))
  await Promise.all(survivors.map(use))
  for (const one of lost) known.delete(one)
  clock.now += 2000
  for (const edge of survivors) await edges.get(edge)!.copyToNewReplicas()
  for (const reader of survivors) {
    for (const edge of survivors)
      for (const key of [`text ${edge}`, `count ${edge}`])
        assert.equal(fromUtf8((await edges.get(reader)!.get('site', key))!.value!), `${rounds}`, key)
  }
})

test('among many changes of a key at once, one that fails fails alone', async () => {
  const { names, edges, textAt } = await network(5)
  const outside = edges.get(names.find(name => edges.get(name)!.rankOf('site') < 0)!)!
  const results: number[] = []
  const changes = Array.from({ length: 100 }, (_, i) =>
    outside.change('site', 'count', now => {
      if (i === 50) throw new Error('refused')
      results[i] = now === undefined ? 1 : Number(fromUtf8(now.value!)) + 1
      return { ...plain, value: utf8(`${results[i]}`) }
    }),
  )
  const outcomes = await Promise.allSettled(changes)
  assert.deepEqual(
    outcomes.flatMap(({ status }, i) => (status === 'rejected' ? i : [])),
    [50],
  )
  assert.equal(new Set(Object.values(results)).size, 99)
  assert.equal(await textAt(names[0]!, 'count'), '99')
})

test('a counter goes on while replicas change that do not have it yet', async () => {
  const { names, edges, known, clock } = await network(12)
  for (const name of names.slice(1)) known.delete(name)
  for (const [i, name] of names.entries()) {
    known.add(name)
    clock.now += 2000
    let count = 0
    await edges.get('edge-0')!.change('site', 'count', now => {
      count = now === undefined ? 1 : Number(fromUtf8(now.value!)) + 1
      return { ...plain, value: utf8(`${count}`) }
    })
    assert.equal(count, i + 1)
  }
})

test('a frozen edge costs one deadline once', async () => {
  const { names, edges, live, frozen, deadline, stores, textAt } = await network(6)
  await edges.get('edge-0')!.put('site', 'key', utf8('old'), plain)
  const homes = names.filter(name => stores.get(name)!.get('site', 'key') !== undefined)
  const outside = names.find(name => !homes.includes(name))!
  frozen.add(homes[0]!)
  live.delete(homes[0]!)
  const values = edges.get(outside)!
  await values.put('site', 'key', utf8('one'), plain)
  // From now on, a question to the frozen edge never ends.
  deadline.over = new Promise(() => {})
  await values.put('site', 'key', utf8('two'), plain)
  await values.change('site', 'key', () => ({ ...plain, value: utf8('three') }))
  assert.equal(await textAt(outside, 'key'), 'three')
  assert.equal((await values.list('site', { prefix: '', after: '', countMax: 10 })).keys.length, 1)
})

test('if all replicas of a site die, its values are missing, new ones are kept, and nothing fails', async () => {
  const { names, edges, live, known, stores, clock, textAt } = await network(6)
  await edges.get('edge-0')!.put('site', 'key', utf8('lost'), plain)
  const homes = names.filter(name => stores.get(name)!.get('site', 'key') !== undefined)
  for (const home of homes) live.delete(home)
  const [one, other] = [...live]
  assert.equal(await textAt(one!, 'key'), undefined)
  await edges.get(one!)!.put('site', 'key', utf8('new'), plain)
  assert.equal(await textAt(one!, 'key'), 'new')
  assert.equal(await textAt(other!, 'key'), undefined)
  for (const home of homes) known.delete(home)
  clock.now += 2000
  await edges.get(one!)!.copyToNewReplicas()
  assert.equal(await textAt(other!, 'key'), 'new')
})

test('many reads of a remote key cost few questions, and copies end after a second', async () => {
  const { names, edges, stores, asked, clock, textAt } = await network(6)
  await edges.get('edge-0')!.put('site', 'key', utf8('old'), plain)
  const [reader, writer] = names.filter(name => stores.get(name)!.get('site', 'key') === undefined)
  asked.length = 0
  await Promise.all(Array.from({ length: 50 }, () => textAt(reader!, 'key')))
  assert.equal(asked.length, 1)
  for (let i = 0; i < 100; i++) await textAt(reader!, 'key')
  assert(asked.length <= 20, `${asked.length} questions`)
  clock.now += 1
  await edges.get(writer!)!.put('site', 'key', utf8('new'), plain)
  clock.now += 1000
  assert.equal(await textAt(reader!, 'key'), 'new')
  await edges.get(reader!)!.put('site', 'key', utf8('own'), plain)
  assert.equal(await textAt(reader!, 'key'), 'own', 'its own writes are seen at once')
})

test('a later write wins against a value and a deletion from a time with wrong clocks', async () => {
  const { names, edges, clock, textAt } = await network(4)
  const [wrong, right] = [edges.get('edge-0')!, edges.get('edge-1')!]
  const aheadMs = 100 * 86_400_000
  clock.now += aheadMs
  await wrong.put('site', 'replaced', utf8('future'), plain)
  await wrong.put('site', 'deleted', utf8('future'), plain)
  await wrong.delete('site', 'written')
  clock.now -= aheadMs
  await right.put('site', 'replaced', utf8('present'), plain)
  await right.delete('site', 'deleted')
  await right.put('site', 'written', utf8('present'), plain)
  // This edge still counts its versions from the future.
  await wrong.put('site', 'expired', utf8('brief'), { ...plain, expiresAt: clock.now + 1 })
  clock.now += 2
  await right.put('site', 'expired', utf8('present'), plain)
  for (const edge of names) {
    const texts = await Promise.all(
      ['replaced', 'deleted', 'written', 'expired'].map(key => textAt(edge, key)),
    )
    assert.deepEqual(texts, ['present', undefined, 'present', 'present'])
  }
})
