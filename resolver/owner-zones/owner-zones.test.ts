import assert from 'node:assert/strict'
import { beforeEach, describe, test } from 'node:test'
import { type PublishedFiles, publishedApex, validatePublication } from '../dnssec/validate-publication.ts'
import { types } from '../wire/codes.ts'
import { nameText, parseName } from '../wire/name.ts'
import { day, startS, unsigned, version, World } from './testing-owner-zones.ts'

describe('zones of owners on an edge', () => {
  let world: World
  beforeEach(() => {
    world = new World()
  })

  test('a new version replaces the previous one in a new array, and is stored and saved', async () => {
    await world.name('one', version(1))
    const before = world.zones.zones()
    await world.name('two', version(2))
    assert.deepEqual(world.serials(), [2])
    assert.notEqual(world.zones.zones(), before)
    assert.deepEqual(world.held, ['one', 'two'])
    assert.deepEqual(world.kept, [{ label: 'site', root: 'two', sequence: 2, owner: 'A' }])
    assert.deepEqual([...world.zones.roots()], ['two'])
  })
  test('another zone of the same owner is reported with the one before, and none after a restart', async () => {
    await world.name('one', version(1))
    await world.name('two', version(2))
    await world.restart()
    await world.name('three', version(3))
    await world.name('four', version(4), { owner: 'B' })
    assert.deepEqual(world.replaced, [
      ['site', undefined],
      ['site', 1],
      ['site', 2],
    ])
  })
  test('addresses come from presigned sets; an unsigned zone gets those of its site', async () => {
    await world.name('one', version(1))
    const apex = parseName('site.inxt')
    const set = world.zones.zones()[0]!.node(apex, apex)!.rrset(types.A)
    assert(set !== undefined && 'kind' in set && set.kind === 'site' && set.signed !== undefined)
    assert.equal(set.signed([{ kind: 'address', bytes: Uint8Array.of(192, 0, 2, 9) }])?.signatures.length, 1)
    await world.name('two', unsigned(2))
    assert.deepEqual([world.serials(), world.dressed], [[2], ['site']])
  })
  const forged = (): PublishedFiles => {
    const { zone, addresses: places } = version(2)
    return {
      addresses: places,
      zone: Buffer.from(Buffer.from(zone).toString('latin1').replace('192.0.2.1', '192.0.2.3')),
    }
  }
  const rows: [refusal: string, files: PublishedFiles | undefined][] = [
    ['missing', undefined],
    ['broken', forged()],
    ['expired', version(2, { atS: startS - 11 * day })],
    ['early', version(2, { atS: startS + day })],
    ['older', version(0)],
    ['foreign', version(2, { zone: 'other.inxt' })],
    [
      'too large',
      { zone: Buffer.concat([version(2).zone, Buffer.alloc(100_000, '\n')]), addresses: undefined },
    ],
  ]
  for (const [refusal, files] of rows) {
    test(`the previous version stays while a new one is ${refusal}`, async () => {
      await world.name('one', version(1))
      await world.name('two', files)
      assert.deepEqual([world.serials(), world.refusals()], [[1], [refusal]])
      assert.equal(world.meter.read()[`zones.refused.${refusal.replace(' ', '-')}`], 1)
      assert(world.zones.roots().has('one') && world.zones.roots().has('two'))
      await world.name('three', version(3))
      assert.deepEqual([world.serials(), world.refusals()], [[3], [undefined]])
    })
  }
  test('generated records count for the size of a zone', async () => {
    const zone = Buffer.concat([unsigned(1).zone, Buffer.from('$GENERATE 1-20000 h$ 300 A 192.0.2.1\n')])
    await world.name('one', { zone, addresses: undefined })
    assert.deepEqual([world.serials(), world.refusals()], [[], ['too large']])
  })
  test('a missing version is retried at growing intervals, a broken one is not', async () => {
    await world.name('one')
    for (let i = 0; i < 100; i++) await world.pass(10)
    assert(world.reads > 5 && world.reads < 12, `${world.reads}`)
    world.content.set('one', version(1))
    await world.pass(600)
    assert.deepEqual(world.serials(), [1])
    await world.name('two', forged())
    const { reads } = world
    await world.pass(day)
    assert.equal(world.reads, reads)
  })
  test('a start restores the served version and replaces it only by a later one', async () => {
    await world.name('five', version(5))
    await world.name('four', version(4))
    await world.restart()
    assert.deepEqual([world.serials(), world.refusals()], [[5], ['older']])
    world.content.delete('five')
    await world.restart()
    assert.deepEqual(world.serials(), [4])
  })
  test('two edges that saw different versions end with the same one', async () => {
    const other = new World()
    await world.name('one', version(1))
    await other.name('two', version(2))
    for (const each of [world, other]) await each.name('three', version(3))
    assert.deepEqual([world.serials(), other.serials()], [[3], [3]])
  })
  test('equal serials: the later one on chain wins; a new owner replaces the zone', async () => {
    await world.name('one', version(7))
    await world.name('two', version(7, { days: 9 }))
    assert.deepEqual(world.kept[0]?.root, 'two')
    await world.name('three', version(1), { owner: 'B' })
    assert.deepEqual(world.serials(), [1])
  })
  test('after signatures expired, any valid version is accepted', async () => {
    await world.name('one', version(9, { days: 2 }))
    await world.name('two', version(3))
    assert.deepEqual(world.serials(), [9])
    await world.pass(2 * day)
    assert.deepEqual(world.serials(), [3])
  })
  test('an expired version is served if there is no other', async () => {
    await world.name('one', version(1, { atS: startS - 60 * day }))
    assert.deepEqual([world.serials(), world.zones.status()[0]!.freshness], [[1], 'expired'])
  })
  test('a zone is awaited while it cannot be loaded, unless it is known to be another', async () => {
    const awaited = () =>
      ['site.inxt', 'example.com'].map(zone => world.zones.awaits('site', parseName(zone)))
    await world.name('one', undefined)
    assert.deepEqual(awaited(), [true, true])
    await world.name('two', version(1, { zone: 'example.com' }))
    assert.deepEqual(awaited(), [false, true])
    await world.name('three', version(1))
    assert.deepEqual(awaited(), [false, false])
  })
  test('the age of signatures appears once per step in status and counters', async () => {
    await world.name('one', version(1, { days: 9 }))
    const seen: string[] = []
    for (let i = 0; i < 40; i++) {
      seen.push(world.zones.status()[0]!.freshness)
      await world.pass(day / 4)
    }
    assert.deepEqual([...new Set(seen)], ['fresh', 'warning', 'alarm', 'expired'])
    const { 'zones.warning': warning, 'zones.alarm': alarm, 'zones.expired': expired } = world.meter.read()
    assert.deepEqual([warning, alarm, expired, world.serials()], [1, 1, 1, [1]])
  })
  test('after a clock jump, versions are validated again', async () => {
    await world.name('one', version(1))
    await world.name('two', version(2, { atS: startS + 2 * day }))
    assert.deepEqual(world.refusals(), ['early'])
    await world.jump(2 * day)
    assert.deepEqual(world.serials(), [2])
    await world.jump(-2 * day)
    assert.equal(world.zones.status()[0]!.freshness, 'early')
    assert.equal(world.meter.read()['zones.clock-jumped'], 2)
  })
  test('a domain is served while its claim is confirmed, and each apex by one name', async () => {
    await world.name('one', version(1, { zone: 'example.com' }))
    assert.deepEqual([world.serials(), world.refusals()], [[], ['foreign']])
    world.domains.set('example.com.', 'site')
    await world.pass(10)
    assert.deepEqual(world.serials(), [1])
    world.domains.set('example.com.', 'rival')
    await world.name('two', version(2, { zone: 'example.com' }), { label: 'rival' })
    assert.deepEqual(world.serials(), [2])
  })
  test('frequent changes of one zone do not delay others', async () => {
    const open = Promise.withResolvers<void>()
    world = new World(9)
    world.gate = open.promise
    const labels = ['a', 'b', 'c', 'd', 'e', 'f']
    for (const label of labels) void world.name(`${label}1`, undefined, { label, owner: label })
    for (const label of ['a', 'b', 'c']) void world.name(`${label}2`, undefined, { label, owner: label })
    open.resolve()
    await world.zones.idle()
    assert.deepEqual(world.order, ['a1', 'b1', 'c1', 'd1', 'e1', 'f1', 'a2', 'b2', 'c2'])
  })
  test('an expired name, or one without a zone hash, loses its zone', async () => {
    await world.name('one', version(1))
    world.claims.delete('site')
    await world.pass(1)
    assert.deepEqual([world.serials(), world.zones.status(), world.zones.roots().size], [[], [], 0])
  })
  test('names beyond the limit are counted and take no memory', async () => {
    for (const label of ['a', 'b', 'c', 'd']) {
      await world.name(label, version(1, { zone: `${label}.inxt` }), { label })
    }
    assert.equal(world.zones.zones().length, 3)
    assert.equal(world.meter.read()['zones.refused.too-many'], 1)
    await world.pass(10)
    assert.equal(world.meter.read()['zones.refused.too-many'], 1)
    world.claims.delete('b')
    await world.pass(10)
    const apexes = world.zones.zones().map(({ apex }) => nameText(apex))
    assert.deepEqual(apexes.sort(), ['a.inxt.', 'c.inxt.', 'd.inxt.'], 'used when there is room again')
  })
  test('slow zones do not block others', async () => {
    world = new World(20)
    const over = Promise.withResolvers<void>()
    world.validate = async (files, nowS, patience) => {
      const isQuick = publishedApex(files.zone) === parseName('quick.inxt')
      if (!isQuick) {
        patience!.onSlow()
        await over.promise
      }
      return validatePublication(files, nowS)
    }
    world.zones = world.edge()
    const slow = Array.from({ length: 6 }, (_, i) => `slow${i}`)
    for (const label of slow) void world.name(label, version(1, { zone: `${label}.inxt` }), { label })
    void world.name('quick', version(2, { zone: 'quick.inxt' }), { label: 'quick' })
    const served = await new Promise<number[]>(resolve => {
      world.onKept = () => resolve(world.serials())
    })
    assert.deepEqual(served, [2])
    over.resolve()
    await world.zones.idle()
    assert.equal(world.serials().length, 7)
  })
  test('names of one owner whose content is missing do not hold up the zones of others', async () => {
    world = new World(20)
    const never = new Promise<void>(() => {})
    world.gate = never
    for (let i = 0; i < 10; i++)
      void world.name(`missing${i}`, undefined, { label: `missing${i}`, owner: 'A' })
    world.gate = undefined
    const served = new Promise<void>(resolve => {
      world.onKept = resolve
    })
    void world.name('other', version(1, { zone: 'other.inxt' }), { label: 'other', owner: 'B' })
    await served
    assert.deepEqual(world.serials(), [1])
  })
  test('a zone is pending from the entry on chain until a version is served', async () => {
    assert.equal(world.zones.isPending('site'), false)
    await world.name('one')
    assert.equal(world.zones.isPending('site'), true)
    world.content.set('one', version(1))
    await world.pass(600)
    assert.equal(world.zones.isPending('site'), false)
    await world.name('two', forged())
    assert.equal(world.zones.isPending('site'), false, 'the previous version is served')
    for (const label of ['a', 'b', 'c']) await world.name(label, undefined, { label })
    assert.equal(world.zones.isPending('c'), true, 'beyond the limit of names')
  })
  test('large zones of one owner make room for those of others, and do not come back in their place', async () => {
    world = new World(40)
    const size = version(1).zone.length + version(1).addresses!.length
    world.bytesMax = 17 * size
    world.zones = world.edge()
    const publish = (label: string, owner: string): Promise<void> =>
      world.name(label, version(1, { zone: `${label}.inxt` }), { label, owner })
    for (let i = 0; i < 16; i++) await publish(`large${i}`, 'A')
    for (const label of ['b', 'c', 'd', 'e']) await publish(label, label)
    const served = (): string[] => world.zones.zones().map(({ apex }) => nameText(apex))
    for (const label of ['b', 'c', 'd', 'e']) assert(served().includes(`${label}.inxt.`), label)
    assert(served().length >= 15, `${served().length}`)
    await world.pass(700)
    for (const label of ['b', 'c', 'd', 'e']) assert(served().includes(`${label}.inxt.`), label)
    const evicted = world.meter.read()['zones.evicted']!
    assert(evicted > 0 && evicted <= 4, `${evicted}`)
  })
  test('many names of one owner make room for those of others', async () => {
    for (const label of ['a', 'b', 'c', 'd'])
      await world.name(label, version(1, { zone: `${label}.inxt` }), { label })
    assert.equal(world.zones.status().length, 3)
    await world.name('other', version(1, { zone: 'other.inxt' }), { label: 'other', owner: 'B' })
    const labels = world.zones.status().map(({ label }) => label)
    assert.deepEqual([labels.length, labels.includes('other')], [3, true])
  })
  test('within a team, neither limit lets a new zone displace a served one', async () => {
    const size = version(1).zone.length + version(1).addresses!.length
    for (const [zonesMax, bytesMax] of [
      [3, 100 * size],
      [100, 3.5 * size],
    ]) {
      world = Object.assign(new World(zonesMax), { bytesMax, isOneTeam: true })
      world.zones = world.edge()
      for (const label of ['a', 'b', 'c', 'd'])
        await world.name(label, version(1, { zone: `${label}.inxt` }), {
          label,
          owner: label === 'd' ? 'B' : 'A',
        })
      assert.deepEqual(
        world.zones.zones().map(({ apex }) => nameText(apex)),
        ['a.inxt.', 'b.inxt.', 'c.inxt.'],
      )
      assert.equal(world.zones.hasLeftOut, zonesMax === 3)
    }
  })
  test('a lowered limit refuses a new zone, and keeps those that were served', async () => {
    const publish = (label: string) => world.name(label, version(1, { zone: `${label}.inxt` }), { label })
    for (const label of ['a', 'b']) await publish(label)
    Object.assign(world, { isOneTeam: true, keptBytesMax: world.bytesMax, bytesMax: 1 })
    await world.restart()
    await publish('c')
    const served = world.zones.zones().map(({ apex }) => nameText(apex))
    assert.deepEqual(served.sort(), ['a.inxt.', 'b.inxt.'])
  })
  test('a change of one zone does not check all others', async () => {
    const count = 50
    world = new World(count)
    const labels = Array.from({ length: count }, (_, i) => `n${i}`)
    for (const label of labels) world.claims.set(label, { root: label, owner: 'A', sequence: 1 })
    world.zones.refresh(labels)
    await world.zones.idle()
    assert.deepEqual([world.reads, world.queries], [count, count])
    world.zones.refresh(['n7'])
    assert.equal(world.queries, count + 1)
  })
  test('an interrupted start keeps the saved state', async () => {
    for (const label of ['a', 'b', 'c'])
      await world.name(label, version(1, { zone: `${label}.inxt` }), { label })
    const all = world.kept
    assert.equal(all.length, 3)
    world.content.delete('b')
    world.content.delete('c')
    await world.restart()
    assert.deepEqual([world.zones.zones().length, world.kept], [1, all])
    world.claims.delete('b')
    await world.pass(1)
    assert.deepEqual(world.kept.map(({ label }) => label).sort(), ['a', 'c'])
  })
  test('after close nothing is started, and interrupted loads are not refusals', async () => {
    const open = Promise.withResolvers<void>()
    world = new World(9)
    world.gate = open.promise
    for (const label of ['a', 'b', 'c', 'd', 'e', 'f'])
      void world.name(label, undefined, { label, owner: label })
    const closed = world.zones.close()
    open.resolve()
    await closed
    world.zones.reconcile()
    assert.equal(world.reads, 4)
    assert.equal(world.meter.read()['zones.refused.missing'], undefined)
  })
})
