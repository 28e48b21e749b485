import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { type TestContext, test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import { seededRandom } from '../../../base/random.ts'
import { createSession, type HttpReply } from '../../../edge/acme/acme-session.ts'
import { createDelegationCache } from '../../../resolver/delegation/delegation-cache.ts'
import { lookUpRecords, rootOf } from '../../../resolver/delegation/iterative-lookup.ts'
import { runLookup } from '../../../resolver/delegation/run-lookup.ts'
import { ServerTimes } from '../../../resolver/delegation/server-response-times.ts'
import { createInternet, message, zone } from '../../../resolver/delegation/testing-internet.ts'
import { challengeAlias } from '../../../resolver/zone/acme-challenges.ts'
import { AcmeOrders } from './acme-order-journal.ts'
import { PublicDns } from './public-dns.ts'

const accountKey = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey
const [root, provider, edge] = ['198.51.100.1', '198.51.100.2', '203.0.113.7']
const [first, second] = ['https://ca.test/dir', 'https://ca2.test/dir']
const [host, hourMs] = ['www.shop.test', 3_600_000]
const suffix = 'cdn.test'
const aliasTo = (other: string): string => `_acme-challenge.www CNAME ${challengeAlias(other, suffix)}.`

/** The authorities reject every order with `state.reply`. Each `start` is a new run with the same journal. */
function world(t: TestContext) {
  t.mock.timers.enable({ apis: ['Date'], now: Date.parse('2027-01-01T00:00:00Z') })
  const state = {
    reply: { status: 403, headers: {} } as Omit<HttpReply, 'body'>,
    isDown: false,
    requests: 0,
    nameServer: edge,
    hasRoot: true,
    parentRecords: '',
    providerAddress: '192.0.2.80',
    providerRecords: '',
    suffixServer: edge,
  }
  const ordered: string[] = []
  const send = async ({ url }: { url: string }): Promise<HttpReply> => {
    state.requests++
    if (state.isDown) throw new Error('refused')
    const { origin, pathname } = new URL(url)
    if (pathname === '/order') ordered.push(`${origin}/dir`)
    const { status, headers } = pathname === '/order' ? state.reply : { status: 200, headers: {} }
    const body = JSON.stringify({ newOrder: `${origin}/order`, meta: { caaIdentities: [new URL(url).host] } })
    return { status, body, headers: { ...headers, 'replay-nonce': 'n', location: `${origin}/account` } }
  }
  const openLookup = () => {
    const top = `shop.test NS ns.shop.test.\nns.shop.test A ${state.nameServer}\n${state.parentRecords}
cdn.test NS ns.cdn.test.\nns.cdn.test A ${state.suffixServer}\nca.test A 198.51.100.9\ninner.test A 10.0.0.9`
    const ask = message(
      createInternet({
        ...(state.hasRoot && { [root]: { '.': zone(top, root) } }),
        [provider]: {
          'shop.test': zone(`www A ${state.providerAddress}\n${state.providerRecords}`, provider),
          [suffix]: zone('', provider),
        },
        [edge]: { 'shop.test': zone(`www A ${edge}`, edge), [suffix]: zone('', edge) },
      }),
    )
    const cache = createDelegationCache(rootOf([root]), 100, Date.now)
    const options = { cache, random: seededRandom(1), times: new ServerTimes() }
    const exchange: Parameters<typeof runLookup>[1] = async question => ask(question)
    const findRecords = (name: Parameters<typeof lookUpRecords>[0], type: number) =>
      runLookup(lookUpRecords(name, type, options), exchange, () => 1000)
    return { findRecords, close() {} }
  }
  const start = async (authorities = [first], files = disk, isAuthorityPrivate = false) => {
    const sessionAt = (directoryUrl: string) =>
      createSession({ directoryUrl, accountKey, send, contact: [], now: Date.now })
    const orders = new AcmeOrders({
      sessions: new Map(authorities.map(url => [url, sessionAt(url)])),
      journal: {
        read: async () => files,
        write: async (name, value) => void files.set(name, JSON.parse(JSON.stringify(value))),
        remove: async name => void files.delete(name),
      },
      thumbprint: '',
      prepare: async () => () => {},
      types: ['tls-alpn-01', 'http-01'],
      totalMs: 1000,
      dns: new PublicDns({ suffix, openLookup, isEdge: address => address === edge, isAuthorityPrivate }),
    })
    await orders.open()
    const fail = (name = host, replaces?: string): Promise<string> =>
      orders
        .obtain(name, replaces, async () => {})
        .then(
          () => assert.fail('no certificate is issued'),
          (error: Error) => error.message,
        )
    return { orders, fail }
  }
  const disk = new Map<string, unknown>()
  return { state, ordered, start, pass: (ms: number) => t.mock.timers.tick(ms) }
}

for (const [status, value, pauseMs] of [
  [429, '3600', hourMs],
  [503, '3600', hourMs],
  [429, 'Fri, 01 Jan 2027 02:00:00 GMT', 2 * hourMs],
  [429, '999999999', 24 * hourMs],
  [429, '0', 60_000],
] as const)
  test(`after ${status} with Retry-After: ${value}, no run and no edge orders for ${pauseMs} ms`, async t => {
    const { state, ordered, start, pass } = world(t)
    state.reply = { status, headers: { 'retry-after': value } }
    const orderer = await start()
    const reason = await orderer.fail(host, 'old')
    const refusal = new Fault('certificate/refused', '', { details: { pause: orderer.orders.pauseOf(host) } })
    const otherDisk = new Map<string, unknown>()
    await (await start([first], otherDisk)).orders.adoptPause(host, refusal)
    pass(pauseMs - 1)
    const [restarted, other] = [await start(), await start([first], otherDisk)]
    for (const { orders, fail } of [restarted, other]) {
      assert.equal(await fail(), reason)
      assert.equal(await orders.isCauseGone(host), false)
    }
    assert.deepEqual(ordered, [first])
    pass(1)
    assert.equal(await restarted.orders.isCauseGone(host), true)
    await restarted.fail()
    assert.deepEqual(ordered, [first, first])
  })

test('a rate limit stops neither another name nor another authority', async t => {
  const { state, ordered, start } = world(t)
  state.reply = { status: 429, headers: { 'retry-after': '3600' } }
  const { fail } = await start()
  await fail()
  await fail('shop.test')
  const withSecond = await start([first, second])
  assert.equal(await withSecond.orders.isCauseGone(host), true)
  await withSecond.fail()
  assert.deepEqual(ordered, [first, first, second])
})

test('a public authority gets no first order until DNS leads to the edges', async t => {
  const { state, ordered, start } = world(t)
  const { fail } = await start()
  state.nameServer = provider
  for (const name of [host, '*.shop.test', 'undelegated.test'])
    assert.match(await fail(name), /DNS does not lead to the edges/)
  assert.equal(ordered.length, 0)
  await fail(host, 'renewal')
  state.providerAddress = edge
  await fail()
  state.nameServer = edge
  await fail('*.shop.test')
  state.hasRoot = false
  await fail('undelegated.test')
  assert.equal(ordered.length, 5, 'a renewal is sent with and without the certificate that it replaces')
})

test('an alias for the challenge allows an order, if it is that of the host and leads to the edges', async t => {
  const { state, ordered, start } = world(t)
  const { fail } = await start()
  Object.assign(state, { nameServer: provider, providerRecords: aliasTo('shop.test') })
  assert.match(await fail(), /DNS does not lead to the edges/)
  Object.assign(state, { providerRecords: aliasTo(host), suffixServer: provider })
  assert.match(await fail(), /DNS does not lead to the edges/)
  state.suffixServer = edge
  await fail()
  assert.deepEqual(ordered, [first])
})

test('no first order is made while CAA records name none of the authorities', async t => {
  const { state, ordered, start } = world(t)
  const { fail } = await start()
  state.parentRecords = 'test CAA 0 issue "other.test"'
  assert.match(await fail(), /CAA records of www\.shop\.test allow no certificates from ca\.test/)
  assert.deepEqual(ordered, [])
  state.parentRecords += '\ntest CAA 0 issue "ca.test; accounturi=https://ca.test/account"'
  await fail()
  assert.deepEqual(ordered, [first])
})

test('no first order is made by a method that CAA records forbid', async t => {
  const { state, ordered, start } = world(t)
  const { orders, fail } = await start()
  const allow = (methods: string) =>
    `test CAA 0 issue "ca.test; accounturi=https://ca.test/1; validationmethods=${methods}"`
  state.parentRecords = allow('dns-01')
  assert.match(await fail(), /by tls-alpn-01 or http-01/)
  Object.assign(state, {
    nameServer: provider,
    providerRecords: aliasTo(host),
    parentRecords: allow('http-01'),
  })
  await assert.rejects(
    orders.obtain(host, undefined, async () => {}),
    { message: /by dns-01/, details: { awaitsDns: true } },
    'the delegation ends this wait',
  )
  assert.deepEqual(ordered, [])
  state.nameServer = edge
  await fail()
  assert.deepEqual(ordered, [first])
})

test('a private authority gets orders without a delegation', async t => {
  const { state, ordered, start } = world(t)
  state.nameServer = provider
  const inner = ['https://inner.test/dir', 'https://10.0.0.9/dir', 'https://unknown.test/dir']
  for (const authority of inner) await (await start([authority])).fail()
  await (await start([first], new Map(), true)).fail()
  assert.deepEqual(ordered, [...inner, first])
})

for (const [what, broken, mended] of [
  ['the delegation appears', { nameServer: provider }, { nameServer: edge }],
  ['the alias appears', { nameServer: provider }, { providerRecords: aliasTo(host) }],
  ['the authority answers again', { isDown: true }, { isDown: false }],
  ['a CAA record above the host changes', { parentRecords: 'test CAA 0 issue ";"' }, { parentRecords: '' }],
] as const)
  test(`the cause of a failure is gone when ${what}, also after a restart`, async t => {
    const { state, start } = world(t)
    const authorities = ['https://inner.test/dir']
    Object.assign(state, broken)
    await (await start(authorities)).fail()
    const { orders, fail } = await start(authorities)
    assert.equal(await orders.isCauseGone(host), false)
    Object.assign(state, mended)
    assert.equal(await orders.isCauseGone(host), true)
    await fail()
    assert.equal(await orders.isCauseGone(host), false)
  })

test('an outage lasts from a failed order until an authority answers, and a rejection is none', async t => {
  const { state, start } = world(t)
  const { orders, fail } = await start()
  await fail()
  state.isDown = true
  assert.equal(await orders.outageOf(host), undefined)
  const reason = await fail()
  state.requests = 0
  assert.deepEqual(await Promise.all([orders.outageOf(host), orders.outageOf(host)]), [reason, reason])
  assert.equal(state.requests, 1)
  state.isDown = false
  assert.equal(await orders.outageOf(host), undefined)
})
