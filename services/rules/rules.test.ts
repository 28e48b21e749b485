import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { eventually } from '../../base/io/eventually.ts'
import { ruleLimits, type SiteRule } from '../../edge/rules/site-rule.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import { ruleChangeText } from '../../registry-contract/signed/rule-change.ts'
import { signerOfText, signText } from '../../registry-contract/signed/signed-text.ts'
import { bob, type TestEdgeOptions, TestNetwork } from '../testing-host.ts'
import { type RuleChange, ruleApi } from './api.ts'
import { FirstComparison } from './first-comparison.ts'
import { ruleRoutes } from './rule-routes.ts'
import { requireRoom } from './rule-statements.ts'
import { RuleStore } from './rules.ts'

const [ownerKey, strangerKey] = [`0x${'1'.repeat(64)}`, `0x${'2'.repeat(64)}`]
const accountOf = (key: string): string => signerOfText('', signText(key, ''))!
const owner = accountOf(ownerKey)
const password: SiteRule = { action: 'password', secret: 'USERS' }

function setUp(trustsEdges = true) {
  const network = Object.assign(new TestNetwork(), { trustsEdges })
  network.owners.set('shop', owner)
  const sign = (id: string, more: Partial<RuleChange>, key = ownerKey): RuleChange => {
    const change = { id: id.repeat(8), at: network.clock.now() + 1, summary: 'a rule', ...more }
    return { ...change, by: accountOf(key), signature: signText(key, ruleChangeText('test', 'shop', change)) }
  }
  const until = (isDone: () => boolean) =>
    eventually('the edges agree', async () => {
      await network.pass(2000, 250)
      return isDone()
    })
  async function start(number: number, options?: TestEdgeOptions) {
    const host = Object.assign(network.start(number, options), { publishers: { caller: 'publisher' } })
    const listeners: ((labels: string[]) => void)[] = []
    host.sites.onChange = listener => void listeners.push(listener)
    host.access.require = async (key, action, label) => {
      if (!host.sites.may(key, action, label)) throw new Fault('access/denied', 'no right')
      return () => true
    }
    const store = await RuleStore.open(host)
    const routes = ruleRoutes(host, store)
    /** Returns the first digits of the ids in force. */
    const ids = (): string => {
      const found = store.of('shop')
      return found === 'unknown' ? found : (found?.rules.map(({ id }) => id[0]).join('') ?? '')
    }
    const announced: string[] = []
    store.onChange(() => announced.push(ids()))
    assert.equal(ids(), 'unknown')
    void store.start()
    await until(() => (options?.peers ? store.pending() === undefined : ids() !== 'unknown'))
    const send = (change: RuleChange, way: { peer?: string } = { peer: 'command' }) =>
      callRoute(routes, ruleApi.change, { params: { name: 'shop' }, body: JSON.stringify(change), ...way })
    return { host, store, ids, announced, send, readBlock: () => listeners[0]!(['shop']) }
  }
  return { network, sign, start, until }
}

test('concurrent changes lose nothing, and a restarted edge serves only with what it has missed', async () => {
  const { network, sign, start } = setUp()
  const [first, second] = [await start(1), await start(2)]
  const removed = sign('a', { rule: password })
  await Promise.all([first.send(removed), second.send(sign('b', { rule: password }))])
  assert.deepEqual([first.ids(), second.ids()], ['ab', 'ab'])
  await network.stop(2)
  await first.send(sign('a', { added: { at: removed.at, by: owner } }))
  await first.send(sign('c', { rule: password }))
  const returned = await start(2)
  assert.equal(
    returned.announced.find(ids => ids !== 'unknown'),
    'bc',
  )
  await assert.rejects(returned.send(removed), /has been removed/)
  for (const number of [1, 2]) await network.stop(number)
  assert.equal((await start(1)).ids(), 'bc')
})

test('a change needs the right, its own signature, a valid rule and the encrypted channel', async () => {
  const { sign, start } = setUp()
  const { send, ids } = await start(1)
  const valid = sign('a', { rule: password })
  await assert.rejects(send(valid, {}), /encrypted channel/)
  await send(valid)
  await send(valid)
  for (const [change, message] of [
    [sign('b', { rule: password }, strangerKey), /no right/],
    [{ ...valid, rule: undefined }, /signature/],
    [{ ...valid, rule: { ...password, unless: { paths: ['/*'] } } }, /signature/],
    [sign('a', { rule: { action: 'block' } }), /is taken/],
    [sign('a', { added: { at: valid.at, by: bob } }), /does not describe/],
    [sign('b', { rule: { ...password, when: { paths: ['admin'] } } }), /does not begin/],
    [sign('b', { rule: password, at: valid.at + 3_600_000 }), /clocks/],
  ] as const)
    await assert.rejects(send(change), message)
  assert.equal(ids(), 'a')
  assert.throws(() => requireRoom('shop', Array(ruleLimits.rulesMax + 1).fill(valid), 0), /at most 500 rules/)
})

test('a rule expires, but not by a wrong clock', async () => {
  const { network, sign, start } = setUp()
  const { host, send, announced } = await start(1)
  await send(sign('a', { rule: { ...password, expiresAt: host.date() + 1000 } }))
  for (const isRight of [false, true]) {
    host.isClockRight = () => isRight
    await network.pass(2000)
    assert.equal(announced.at(-1), isRight ? '' : 'a')
  }
})

test('rules outlast their signer in a private network, and end with a sale in an open one', async () => {
  for (const isPrivate of [true, false]) {
    const { network, sign, start } = setUp(isPrivate)
    const first = await start(1)
    await first.send(sign('a', { rule: password }))
    network.owners.set('shop', bob)
    first.readBlock()
    assert.deepEqual([first.ids(), (await start(2)).ids()], isPrivate ? ['a', 'a'] : ['', ''])
  }
})

test('an edge with a lagging chain has the rule as soon as it learns of the name', async () => {
  for (const isPrivate of [true, false]) {
    const { sign, start } = setUp(isPrivate)
    const owners = new Map<string, string>()
    const [first, late] = [await start(1), await start(2, { owners })]
    await first.send(sign('a', { rule: password }))
    owners.set('shop', owner)
    late.readBlock()
    assert.equal(late.ids(), 'a')
  }
})

test('a new edge serves nothing before it is registered and has the rules', async () => {
  const { sign, start, until } = setUp()
  const first = await start(1)
  await first.send(sign('a', { rule: password }))
  let registered = first.host.peers.registered()
  const added = await start(2, { peers: { registered: () => registered } })
  assert.deepEqual([added.ids(), added.store.isRestricted('blog')], ['unknown', true])
  registered = first.host.peers.registered()
  await until(() => added.ids() === 'a')
  assert.ok(!added.announced.includes(''))
})

test('damaged rules close all sites, and an edge of a release without rules does not repair them', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-rules-'))
  t.after(() => rm(folder, { recursive: true }))
  const { network, sign, start, until } = setUp()
  await (await start(1)).send(sign('a', { rule: password }))
  const damaged = await start(2, { folder })
  await network.stop(1)
  const kind = { name: 'other', schema: ruleApi.change.response, subjectOf: () => '', isNeeded: () => true }
  await network.start(3).statements.open({ ...kind, judge: () => 'old' })
  damaged.host.damage.mark('statements/rules.json', 'a wrong checksum')
  await network.pass(12_000, 500)
  assert.equal(damaged.announced.at(-1), 'unknown')
  await start(1)
  await until(() => damaged.ids() === 'a')
})

/** Starts an edge that accepts any rule, and returns a function that stores and spreads a change. */
async function startLaterRelease(network: TestNetwork, number: number) {
  const statements = await network.start(number).statements.open<{ id: string }>({
    name: 'rules',
    schema: v.looseObject({ id: v.string() }),
    subjectOf: ({ id }) => id,
    isNeeded: () => true,
    judge: (_, change, known) => (known && 'rule' in change ? 'old' : 'new'),
  })
  return (change: { id: string }) => {
    const stored = { ...change, owner: network.trustsEdges ? '' : owner }
    statements.add('shop', stored)
    return statements.spread('shop', stored)
  }
}

const later = (rule: object) => ({ rule: rule as SiteRule })

test('an unknown protection closes its site until it is removed, also at restarted and new edges', async () => {
  for (const isPrivate of [true, false])
    for (const rule of [
      { action: 'challenge' },
      { ...password, when: { cookies: ['staff'] } },
      { action: 'block', when: { paths: ['~^/a+$'] } },
    ]) {
      const { network, sign, start } = setUp(isPrivate)
      const first = await start(1)
      const added = sign('a', later(rule))
      await (await startLaterRelease(network, 2))(added)
      await network.pass(500, 250)
      assert.deepEqual([first.announced.at(-1), first.store.isRestricted('shop')], ['unknown', true])
      for (const number of [1, 2]) await network.stop(number)
      const edges = [await start(1, { peers: {} }), await start(3, { peers: {} })]
      for (const { ids, store } of edges)
        assert.deepEqual(
          [ids(), store.of('blog'), store.changesOf('shop')[0]?.rule],
          ['unknown', undefined, rule],
        )
      await edges[0]!.send(sign('a', { added: { at: added.at, by: owner } }))
      for (const { ids } of edges) assert.equal(ids(), '')
    }
})

test('an unknown rule closes nothing if it is an exception, a redirect, forged, too deep or expired', async () => {
  const { network, sign, start, until } = setUp(false)
  const { host, send, ids, store } = await start(1)
  await send(sign('a', { rule: password }))
  const spread = await startLaterRelease(network, 2)
  const action = 'challenge'
  await spread(sign('b', later({ action: 'allow', when: { cookies: ['staff'] } })))
  await spread(sign('c', later({ action: 'redirect', to: '/', keepsQuery: true })))
  await spread(sign('d', later({ action }), strangerKey))
  await spread({ ...sign('e', { rule: password }), ...later({ action }) })
  await spread(sign('f', later({ action, when: JSON.parse('['.repeat(100) + ']'.repeat(100)) })))
  assert.deepEqual([ids(), store.changesOf('shop').length], ['a', 3])
  await spread(sign('1', later({ action, expiresAt: host.date() + 5000 })))
  assert.equal(ids(), 'unknown')
  await until(() => ids() === 'a')
})

test('a stored change in an unknown shape closes its site', async () => {
  const { network, start } = setUp()
  await (await startLaterRelease(network, 1))({ id: 'a' })
  await network.stop(1)
  const { ids, store } = await start(1, { peers: {} })
  assert.deepEqual([ids(), store.of('blog')], ['unknown', undefined])
})

test("a comparison that never ends is awaited only at a team's own edge", async () => {
  for (const isPrivate of [true, false]) {
    const { network } = setUp(isPrivate)
    network.start(1)
    const first = new FirstComparison(network.start(2), async () => 'partial')
    await first.attempt()
    await network.pass(10_000, 1000)
    await first.attempt()
    assert.equal(first.isDone, !isPrivate)
  }
})

test('a form and a query apply as they are written, and as release 0.6.0 encodes them', async () => {
  const { sign, start } = setUp()
  const { send, store } = await start(1)
  const queries = [{ name: 'do' }]
  const rule = { ...password, form: true, when: { queries } } as const
  await send(sign('b', { rule }))
  const encoded = (additions: object) => {
    const parts = Buffer.from(JSON.stringify(additions))
      .toString('base64url')
      .match(/.{1,100}/g)!
    return { paths: ['/*', ...parts.map(part => `/.inxt/rule/${part}`)] }
  }
  const change = sign('a', { rule: { ...password, when: encoded({ form: true, queries }) } })
  await send(change)
  const packed = store.of('shop')
  assert.ok(typeof packed === 'object')
  assert.equal(packed.rules.length, 2)
  for (const { effect, when } of packed.rules)
    assert.deepEqual([effect, when.queries, when.paths], [{ ...password, form: true }, queries, undefined])
  const many = { action: 'block', when: encoded({ queries: Array(20).fill(queries[0]) }) }
  assert.throws(() => requireRoom('shop', Array(101).fill({ ...change, rule: many }), 0), /parameters/)
})

test('an edge without room for a password closes that site until the rule ends', async () => {
  const { network, sign, start, until } = setUp(false)
  const first = await start(1)
  const added = sign('a', { rule: password })
  await first.send(added)
  await first.send(sign('b', { rule: { action: 'block', when: { addresses: ['192.0.2.7'] } } }))
  network.tableLimits = { bytesMax: 1 }
  const full = await start(2, { peers: {} })
  assert.deepEqual([full.ids(), full.store.isRestricted('shop')], ['unknown', true])
  assert.ok(!full.announced.includes(''))
  assert.equal(full.store.of('blog'), undefined)
  await first.send(sign('a', { added: { at: added.at, by: owner } }))
  await until(() => full.announced.at(-1) === '')
  await assert.rejects(full.send(sign('c', { rule: password })), /no room/)
  assert.equal(full.ids(), '')
  await first.send(sign('d', { rule: { ...password, expiresAt: first.host.date() + 5000 } }))
  await network.pass(500, 250)
  assert.equal(full.announced.at(-1), 'unknown')
  await until(() => full.announced.at(-1) === '')
})
