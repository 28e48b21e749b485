import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { findFrontFault } from './front-fault.ts'
import { checkPages } from './visit-host.ts'

const local = {
  number: 1,
  address: '127.0.0.1',
  dnsPort: 0,
  httpPort: 0,
  httpsPort: 0,
  overlayPort: 0,
  pid: 0,
}
const copyOf = (sequence: number) => ({ 'x-inxt-edge': 'edge', 'x-inxt-site': `shop;sequence=${sequence}` })

test('a front is judged by what it sends to browsers, which accept compression', async t => {
  for (const [routeStatus, status, fields, expected] of [
    [200, 200, copyOf(7), undefined],
    [200, 200, copyOf(6), 'stale'],
    [200, 503, {}, 'failing'],
    [200, 401, {}, undefined],
    [404, 503, {}, undefined],
  ] as const) {
    const server = createServer(({ url, headers }, response) => {
      if (url !== '/') response.writeHead(routeStatus).end('{"state":"served","sequence":7}')
      else if (headers['accept-encoding']) response.writeHead(status, fields).end()
      else response.writeHead(412, { 'x-inxt-probe': headers['x-inxt-probe'] }).end()
    })
    t.after(() => server.close())
    await once(server.listen(0, local.address), 'listening')
    const edge = { ...local, httpPort: (server.address() as AddressInfo).port }
    assert.equal(await findFrontFault(edge, edge, 'shop', 'inxt'), expected)
    assert.equal(await findFrontFault(edge, local, 'shop', 'inxt'), undefined, 'a closed port')
  }
})

test('an old page with status 200 fails the check, and only its edge is named', () => {
  const visit = { host: 'shop.inxt', edge: local, page: { status: 200, about: '', isLate: false } }
  const stale = { ...visit, edge: { ...local, address: '192.0.2.2' }, isStale: true }
  assert.deepEqual(
    checkPages([visit, stale], () => true).map(({ state, what }) => `${state}: ${what}`),
    ['ok: shop.inxt', 'failed: a cache in front of 192.0.2.2 keeps an old start page of shop.inxt'],
  )
})
