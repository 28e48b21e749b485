// The HTTP interface with a real table: which services a client gets, in which order, and when it waits.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../../base/bytes.ts'
import { callRoute } from '../../../edge/testing-routes.ts'
import { encodeText } from '../../../overlay/records/dns-sd-registration.ts'
import { encodeRecord, type SignedRecord, signRecord } from '../../../overlay/records/record.ts'
import { testKey } from '../../../overlay/testing-peers.ts'
import type { ServicesResponse } from '../api.ts'
import { discoveryApi } from '../api.ts'
import { createAcceptance } from './accept-registrations.ts'
import { createCatalogue } from './choose-instances.ts'
import { discoveryRoutes } from './discovery-api.ts'
import { defaultLimits, ServiceTable } from './instance-table.ts'
import type { RegisteredInstance } from './read-registration.ts'
import { owner, signedRegistration, stranger } from './testing-registrations.ts'
import { Changes } from './wait-for-changes.ts'

const edges = ['near', 'far']
const rttMs = { near: 1, far: 80 } as Record<string, number>

function setUp() {
  const changes = new Changes(0)
  const table = new ServiceTable<RegisteredInstance>({
    ...defaultLimits,
    onChange: site => changes.siteChanged(site),
  })
  const ownerOf = (site: string) => (site === 'mysite' ? owner.address : undefined)
  const mayRegister = (account: string, site: string) => account === ownerOf(site)
  const catalogue = createCatalogue({
    table,
    checks: { standingOf: () => 'good', healthOf: () => undefined },
    mayRegister,
    livePeers: () => edges,
    rttMs: edge => rttMs[edge.slice(0, 4).trim()],
  })
  const { accept } = createAcceptance({
    table,
    ownerOf,
    mayRegister,
    send: () => {},
    date: () => 1000,
  })
  const stored: SignedRecord[] = []
  const timers: (() => void)[] = []
  const routes = discoveryRoutes({
    suffix: 'inxt',
    edge: 'here',
    catalogue,
    changes,
    accept,
    now: () => 0,
    store: async record => stored.push(record),
    after: (_delayMs, action) => {
      timers.push(action)
      return () => {}
    },
  })
  const get = async (path: string, client = '198.51.100.9'): Promise<ServicesResponse> => {
    const { pathname, search: query } = new URL(path, 'http://edge')
    const [, , , domain = '', type = ''] = pathname.split('/')
    const route = type === '' ? discoveryApi.services : discoveryApi.servicesOfType
    return (await callRoute(routes, route, { params: { domain, type }, query, client })) as ServicesResponse
  }
  const post = (records: readonly SignedRecord[], isForwarded = false): Promise<unknown> => {
    const texts = records.map(record => Buffer.from(encodeRecord(record)).toString('base64url'))
    return callRoute(routes, discoveryApi.register, { body: JSON.stringify({ records: texts, isForwarded }) })
  }
  return { get, post, stored, timers, changes, routes }
}

const names = ({ services }: ServicesResponse): string[] => services.map(({ name }) => name)

test('lists the services below a domain by type, subtype and tag', async () => {
  const { get, post, stored } = setUp()
  const text = encodeText([utf8('rp=print')])
  const records = [
    await signedRegistration({ name: 'web' }),
    await signedRegistration({ name: 'ink', subtypes: ['_color'], text }, { type: '_ipp._tcp' }),
    await signedRegistration({ name: 'other' }, { domain: 'office.mysite' }),
    await signedRegistration({ name: 'closed', state: 'maintenance' }),
  ]
  assert.deepEqual(await post(records), { accepted: 4, storedBy: 1 })
  assert.equal(stored.length, 4)
  const rows: [path: string, expected: string[]][] = [
    ['/v1/services/mysite', ['ink', 'other', 'web']],
    ['/v1/services/lab.mysite.inxt', ['ink', 'web']],
    ['/v1/services/lab.mysite/_http._tcp', ['web']],
    ['/v1/services/lab.mysite?subtype=_color', ['ink']],
    ['/v1/services/lab.mysite?tag=rp=print', ['ink']],
    ['/v1/services/lab.mysite?state=any', ['closed', 'ink', 'web']],
    ['/v1/services/free', []],
  ]
  for (const [path, expected] of rows) assert.deepEqual(names(await get(path)).sort(), expected, path)
  const [ink] = (await get('/v1/services/lab.mysite/_ipp._tcp')).services
  assert.deepEqual([ink?.host, ink?.tags, ink?.state], ['ink.lab.mysite.inxt', ['rp=print'], 'passing'])
})

test('a device that two proxies of one network found is one service, also after one of them has left', async () => {
  const { get, post } = setUp()
  const found = await Promise.all(([0, 1] as const).map(from => signedRegistration({}, { from })))
  await post(found)
  assert.deepEqual(names(await get('/v1/services/lab.mysite')), ['demo'])
  const { key, publisher, expiresAt } = found[0]!
  const other = { key, publisher, expiresAt, value: new Uint8Array(0), sequence: 2 }
  await assert.rejects(post([signRecord(other, testKey(10).sign)]), { code: 'service/refused' })
  await post([signRecord(other, testKey(9).sign)])
  assert.deepEqual(names(await get('/v1/services/lab.mysite')), ['demo'])
})

test('a machine in the own network comes first', async () => {
  const { get, post } = setUp()
  const machines = [['192.0.2.1'], ['203.0.113.1'], ['198.51.100.1']]
  await post(await Promise.all(machines.map((hosts, i) => signedRegistration({ name: `m${i}`, hosts }))))
  assert.equal(names(await get('/v1/services/mysite', '203.0.113.200'))[0], 'm1')
  assert.equal(names(await get('/v1/services/mysite', '198.51.100.200'))[0], 'm2')
})

test('waits for a change if the client knows the present state', async () => {
  const { get, post, timers } = setUp()
  const { index } = await get('/v1/services/mysite')
  const waiting = get(`/v1/services/mysite?index=${index}`)
  await post([await signedRegistration()])
  assert.deepEqual(names(await waiting), ['demo'])
  const late = get(`/v1/services/mysite?index=${(await get('/v1/services/mysite')).index}&wait=5`)
  timers.at(-1)!()
  assert.deepEqual(names(await late), ['demo'], 'the time is over')
  await assert.rejects(get(`/v1/services/mysite?index=${index + 1}&wait=x`), { code: 'input/invalid' })
})

test('one invalid record of another edge does not concern the others; a machine gets the reason', async () => {
  const { post, stored } = setUp()
  const records = [await signedRegistration({}, { by: stranger }), await signedRegistration()]
  await assert.rejects(post(records), { code: 'service/refused' })
  assert.deepEqual(await post(records, true), { accepted: 1 })
  assert.deepEqual(stored, [])
})

test('refuses requests of other shapes', async () => {
  const { routes } = setUp()
  for (const body of [
    'null',
    '{}',
    '{"records":[1]}',
    `{"records":[${'"",'.repeat(50)}""]}`,
    '{"records":["AA"]}',
  ])
    await assert.rejects(
      callRoute(routes, discoveryApi.register, { body }),
      { code: 'bytes/malformed' },
      body,
    )
})
