import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { Wallet } from 'ethers'
import { realClock } from '../../base/io/clock.ts'
import { DamagedFiles } from '../../base/io/damaged-files.ts'
import { silentLog } from '../../base/io/log.ts'
import { realClockHistory } from '../../base/io/real-clock-history.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { type TestEdge, TestEdges } from '../../overlay/io/testing-channel.ts'
import { type Author, keyAuthor } from '../../resolver/changes/change-key.ts'
import type { Draft } from '../../resolver/changes/draft.ts'
import { adding, changeOf, dataAt } from '../../resolver/changes/testing-changes.ts'
import type { BaseHost } from '../host.ts'
import { ChangeLogs } from './change-logs.ts'
import { createChangeWithKey } from './change-with-key.ts'
import { LogExchange } from './log-exchange.ts'

const wallet = new Wallet(`0x${'11'.repeat(32)}`)
const owner: Author = { by: 'owner', sign: text => wallet.signMessage(text) }
const secret = Uint8Array.of(1)
const claimant = { domain: 'example.com', owner: wallet.address.toLowerCase() }

/** Starts two edges, which see each other while `members` lists them. */
async function start(t: TestContext, { areApart = false, bytesMax = 2 ** 25 } = {}) {
  const stack = new AsyncDisposableStack()
  t.after(() => stack.disposeAsync())
  const edges = stack.use(new TestEdges())
  const members = [await edges.add(), await edges.add()]
  const all = areApart ? members.splice(0) : [...members]
  const open = async (overlay: TestEdge) => {
    const folder = await mkdtemp(join(tmpdir(), 'inxt-changes-'))
    stack.defer(() => rm(folder, { recursive: true }))
    const settings = { ...settingsFrom([]), 'zones.bytesMax': bytesMax }
    const context = {
      settings,
      folder,
      log: silentLog,
      meter: createMeter(),
      stack,
      date: Date.now,
      clockHistory: realClockHistory,
    }
    const reopen = () =>
      ChangeLogs.open({
        ...context,
        damage: DamagedFiles.ofCaches(context.log),
        network: 'test',
        standingOf: () => 'served',
      })
    const logs = await reopen()
    const registry = { claims: () => [claimant], edges: () => [{ address: 'other' }] }
    const registered = () => all.map(({ peer }, i) => ({ peer, address: `10.0.0.${i}` }))
    const peers = {
      self: overlay.peer,
      channel: overlay.channel,
      members: () => members,
      live: () => all,
      registered,
    }
    const host = { ...context, clock: realClock, random: realRandom, registry, peers } as unknown as BaseHost
    const exchange = new LogExchange(host, logs, () => {})
    const add = async (line: string, log = logs.get(claimant)) =>
      exchange.propose(claimant, [], (await changeOf(log, adding(line), owner)).signed)
    const change = createChangeWithKey({ host, logs, exchange, peer: overlay.peer })
    const update = (edit: (draft: Draft) => void) => change(logs.get(claimant), { secret }, 'update', edit)
    return { logs, exchange, add, update, reopen, texts: () => dataAt(logs.get(claimant), 'a', 'TXT') }
  }
  const [one, two] = [await open(all[0]!), await open(all[1]!)]
  const soa = { ttlS: 60, data: 'example.com. hostmaster.example.com. 0 60 60 60 60' }
  const begin = (draft: Draft): void => {
    draft.add('@', 'SOA', soa)
    draft.extras.grant = { id: keyAuthor(secret).by, name: 'tool', names: ['*'], types: ['*'], boxes: [] }
  }
  const first = await changeOf(one.logs.get(claimant), begin, owner)
  // The sender waits only briefly, and the first connection may take longer on a busy machine.
  const arrived = new Promise(resolve => two.logs.onChange(resolve))
  await one.exchange.propose(claimant, [], first.signed)
  if (!areApart) await arrived
  return { one, two, members, all }
}

test('a change is on the disk of every edge when its sender is answered', async t => {
  const { one, two } = await start(t)
  await one.add('a TXT new')
  assert.deepEqual(dataAt((await two.reopen()).get(claimant), 'a', 'TXT'), ['"new"'])
})

test('a change whose author was behind is refused', async t => {
  const { one, two } = await start(t)
  const old = one.logs.get(claimant)
  await one.add('a TXT first')
  await assert.rejects(two.add('a TXT second', old), { code: 'dns/conflict' })
})

test('edges have the changes of both sides after a partition', async t => {
  const { one, two, members } = await start(t)
  const cut = members.splice(0)
  await one.add('a TXT left')
  await two.add('a TXT right')
  assert.deepEqual([one.texts(), two.texts()], [['"left"'], ['"right"']])
  members.push(...cut)
  for (const { exchange, texts } of [one, two]) {
    await exchange.round()
    assert.deepEqual([texts(), exchange.hasCaughtUp], [['"left"', '"right"'], true])
  }
})

test('an edge names the edges that it has not caught up with since its start', async t => {
  const { one, members, all } = await start(t, { areApart: true })
  await one.exchange.round()
  assert.deepEqual(one.exchange.unheard(), ['10.0.0.1'])
  members.push(...all)
  await one.exchange.round()
  assert.deepEqual(one.exchange.unheard(), [])
})

test('an edge fetches a large log in pages, and applies it at once', async t => {
  const { one, two, members } = await start(t)
  const cut = members.splice(0)
  for (let i = 0; i < 12; i++) await one.add(`h${i} TXT ${'x'.repeat(50_000)}`)
  const log = one.logs.get(claimant)
  assert.notEqual(log.page([], 0).next, undefined)
  assert.deepEqual(log.page([], 0, log.bytes), { changes: log.beyond([]) })
  const digests: string[] = []
  two.logs.onChange(() => digests.push(two.logs.get(claimant).digest))
  members.push(...cut)
  await two.exchange.round()
  assert.deepEqual(digests, [log.digest])
})

test('an edge stops downloading a log that exceeds its memory, and stores no part of it', async t => {
  const { one, two, members } = await start(t)
  const cut = members.splice(0)
  for (let i = 0; i < 12; i++) await one.add(`h${i} TXT ${'x'.repeat(50_000)}`)
  const { digest } = two.logs.get(claimant)
  const { mock } = t.mock.method(one.logs.get(claimant), 'page')
  Object.assign(two.logs, { memoryMax: 300_000 })
  members.push(...cut)
  await two.exchange.round()
  // The edge's own timer may start a round too, and each round begins with the first page.
  assert.deepEqual(new Set(mock.calls.map(({ arguments: [, from] }) => from)), new Set([0]))
  assert.deepEqual([two.logs.get(claimant).digest, two.logs.isUnstored(claimant)], [digest, true])
})

test('updates never fill a log, and an edge that was down gets a compaction with all before it', async t => {
  const { one, two, members } = await start(t, { bytesMax: 128 * 1024 })
  await one.exchange.round()
  assert.equal(one.exchange.isInStep(), true)
  await one.update(adding('a TXT stays', 'gone TXT old'))
  const cut = members.splice(0)
  assert.equal(one.exchange.isInStep(), false)
  await two.update(adding('other TXT alone'))
  const removing = (name: string) => (draft: Draft) => draft.replace({ name, type: 'TXT', entries: [] })
  await one.update(removing('gone'))
  for (let i = 0; i < 300; i++) {
    await one.update(adding(`preview-${i} TXT text`))
    await one.update(removing(`preview-${i}`))
  }
  const log = one.logs.get(claimant)
  assert.equal(log.loggedSet({ name: 'gone', type: 'TXT' }), undefined)
  assert.equal((await one.reopen()).get(claimant).digest, log.digest)
  members.push(...cut)
  const arrived = new Promise(resolve => two.logs.onChange(resolve))
  await one.exchange.spread(claimant, [log.changes.findLast(({ compaction }) => compaction)!.signed])
  await arrived
  assert.equal(two.logs.get(claimant).has(log.changes.at(-1)!.id), true)
  await one.exchange.round()
  for (const { logs } of [one, two]) {
    const sets = logs.get(claimant).recordSets()
    assert.deepEqual(sets.map(({ name }) => name).sort(), ['@', 'a', 'other'])
  }
})

test('an update does not wait until the one before it has reached a slow edge', async t => {
  const { one } = await start(t)
  const both = Promise.withResolvers<void>()
  let waiting = 0
  one.exchange.spread = () => {
    if (++waiting === 2) both.resolve()
    return both.promise
  }
  await Promise.all([one.update(adding('a TXT 1')), one.update(adding('a TXT 2'))])
  assert.deepEqual(one.texts(), ['"1"', '"2"'])
})

test('an edge makes a change that is too large in parts, such as a transfer from a primary', async t => {
  const { one, two } = await start(t)
  const entries = [{ ttlS: 60, data: `"${'x'.repeat(250)}" `.repeat(200).trim() }]
  const arrived = new Promise(resolve => two.logs.onChange(resolve))
  await one.update(draft => {
    for (let i = 0; i < 45; i++) draft.replace({ name: `h${i}`, type: 'TXT', entries })
  })
  await arrived
  assert.equal(two.logs.get(claimant).recordSets().length, 46)
})
