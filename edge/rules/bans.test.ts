import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startEdge } from '../io/testing-proxy.ts'
import { noBody } from '../semantics/body.ts'
import { emptyTrace, fieldValue, type IngressRequest } from '../semantics/message.ts'
import { allocateBans, BanTable } from './ban-table.ts'
import { ClientLimits, type LimitRule } from './client-limits.ts'
import type { SiteRule } from './site-rule.ts'

const limit = { action: 'limit', count: 2, periodS: 60, banS: 600 } as const
const pest = '192.0.2.7'
const began = 1_800_000_000_000

/** Two pipelines share their memory as workers do, and take turns. */
async function start(t: Parameters<typeof startEdge>[0], rules: [LimitRule, ...SiteRule[]]) {
  const limits = new ClientLimits()
  const site = { rules, files: { 'a.txt': 'a', 'b.txt': 'b' }, ingress: { accessRates: limits.memory } }
  const workers = [await startEdge(t, site), await startEdge(t, site)]
  const send = (target: string, more: Partial<IngressRequest> = {}) =>
    workers.reverse()[0]!.ingress({
      ...{
        method: 'HEAD',
        target,
        version: '1.1',
        secure: true,
        body: noBody,
        client: pest,
        receivedAt: began,
      },
      fields: [['Host', 'shop.example']],
      signal: t.signal,
      ...more,
    })
  const statuses = async (targets: string, more?: Partial<IngressRequest>): Promise<string> => {
    const found: number[] = []
    for (const target of targets.split(' ')) found.push((await send(`/${target}.txt`, more)).status)
    return found.join(' ')
  }
  const lift = (address?: string) => limits.lift('shop', new Map([['0', rules[0]]]), began, address)
  return { limits, send, statuses, lift }
}

test('too many requests ban a client from the whole site, until the ban ends or is lifted', async t => {
  const { limits, send, statuses, lift } = await start(t, [{ ...limit, when: { paths: ['/a.txt'] } }])
  assert.equal(await statuses('b b b a a b a b'), '200 200 200 200 200 200 429 429')
  assert.equal(await statuses('b', { client: '192.0.2.8' }), '200')
  assert.equal(await statuses('b', { fields: [['Host', 'other.example']] }), '200')
  const trace = emptyTrace()
  const late = await send('/a.txt', { receivedAt: began + 599_000, trace })
  assert.deepEqual([late.status, fieldValue(late.fields, 'retry-after'), trace.rule], [429, '1', '0'])
  assert.equal(await statuses('b', { receivedAt: began + 600_000 }), '200')
  assert.deepEqual(limits.list('shop', ['0'], began + 600_000), [])
  assert.deepEqual(lift('192.0.2.8'), [])
  assert.deepEqual(lift('192.0.2.0/24'), [
    { client: pest, rule: '0', at: began, untilAt: began + 600_000, isPartial: false },
  ])
  assert.equal(await statuses('a a a b'), '200 200 429 429')
})

test('only the named statuses count, and a ban does not renew itself', async t => {
  const { statuses } = await start(t, [{ ...limit, statuses: ['4xx'] }])
  assert.equal(await statuses('a a a x x a x a'), '200 200 200 404 404 200 404 429')
  assert.equal(await statuses('x x x x', { receivedAt: began + 599_000 }), '429 429 429 429')
  assert.equal(await statuses('x x a', { receivedAt: began + 600_000 }), '404 404 200')
})

test('a page of another site cannot get a visitor banned, and a scraper that imitates one is banned too', async t => {
  const sending = (...field: [string, string]): Partial<IngressRequest> => ({
    fields: [['Host', 'shop.example'], field],
  })
  const foreign = [
    sending('Sec-Fetch-Site', 'cross-site'),
    sending('Sec-Fetch-Site', 'same-site'),
    sending('Origin', 'https://other.example'),
    { secure: false },
  ]
  for (const [rule, third] of [
    [limit, 429],
    [{ ...limit, statuses: ['404'] }, 404],
  ] satisfies [LimitRule, number][]) {
    const { statuses, lift } = await start(t, [rule])
    for (const more of foreign) {
      assert.equal(await statuses('x x x a', more), `404 404 ${third} 429`)
      assert.deepEqual(
        lift().map(ban => [ban.rule, ban.isPartial]),
        [['0', true]],
      )
    }
    await statuses('x x x x', foreign[0])
    assert.equal(await statuses('x x x a', sending('Sec-Fetch-Site', 'same-origin')), `404 404 ${third} 429`)
    assert.equal(lift().length, 2)
    await statuses('x x x')
    assert.equal(await statuses('a', foreign[0]), '429')
  }
})

test('a ban covers an IPv6 network, except for its exempt and allowed addresses', async t => {
  const { statuses, lift } = await start(t, [
    { ...limit, unless: { addresses: ['2001:db8:1:200::8'] } },
    { action: 'allow', skips: ['limit'], when: { addresses: ['2001:db8:1:200::9'] } },
  ])
  const at = (client: string) => statuses('a', { client: `2001:db8:1:${client}` })
  const found: string[] = []
  for (const client of ['201::1', '202::1', '203::1', '2ff::1', '200::8', '200::9', '300::1'])
    found.push(await at(client))
  assert.equal(found.join(' '), '200 200 429 429 200 200 200')
  assert.equal(lift('2001:db8:1:2aa::5')[0]?.client, '2001:db8:1:200::/56')
  assert.equal(await at('201::1'), '200')
})

test('checks, shields, functions and the addresses of edges are never banned', async t => {
  const { limits, statuses, lift } = await start(t, [{ ...limit, statuses: ['404'] }])
  limits.bans.spare(['198.51.100.1'])
  const own = [{ check: 'page' }, { isForFiles: true, fromEdge: {} }, { isFromFunction: true }] as const
  for (const [i, more] of [...own, { client: '::ffff:198.51.100.1' }].entries())
    assert.equal(await statuses('x x x x a', { client: `192.0.2.${i}`, ...more }), '404 404 404 404 200')
  assert.deepEqual(lift(), [])
  assert.equal(await statuses('x x x a'), '404 404 404 429')
  for (const more of own) assert.equal(await statuses('a', more), '200')
})

test('a flood of bans at one site fills a fixed table, and displaces its own bans', () => {
  const table = new BanTable(allocateBans())
  const ban = (site: string, i: number, untilAt: number) =>
    table.add(site, { client: `10.${i >> 16}.${(i >> 8) & 255}.${i & 255}`, rule: 'r', at: 1, untilAt })
  for (let i = 0; i < 100; i++) ban('quiet', i, 10)
  for (let i = 0; i < 100_000; i++) ban('flooded', i, 1000 + i)
  assert.equal(table.list('quiet', ['r'], 1).length, 100)
  assert.ok(table.list('flooded', ['r'], 1).length <= 65_436)
  assert.equal(table.endOf('flooded', 'r', '10.1.134.159'), 100_999)
})
