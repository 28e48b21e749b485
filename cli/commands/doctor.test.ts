import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { createServer as createPlainServer } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { useOwnEdge } from '../../base/io/own-edge.ts'
import { checkCertificate, checkPages, visitAtAllPorts, visitHost } from '../../client/checks/visit-host.ts'
import { challengeCertificate } from '../../edge/acme/x509.ts'

test('a visit judges the certificate and the page that the server sends', async t => {
  const host = 'a.cdn.example'
  const { chain, key } = await challengeCertificate({ host, keyAuthorization: 'x' }, Date.now())
  let status = 200
  const server = createServer({ cert: chain, key }, (_, response) => response.writeHead(status).end())
  t.after(() => server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const httpsPort = (server.address() as AddressInfo).port
  const edge = {
    number: 1,
    address: '192.0.2.1',
    dnsPort: 53,
    httpPort: 80,
    httpsPort,
    overlayPort: 0,
    pid: 0,
  }
  const ports = [{ registered: httpsPort, listening: httpsPort }]
  useOwnEdge({ address: edge.address, hasAddress: false, listensAt: '127.0.0.1', ports })
  const visit = (name = host) => visitHost(name, edge)
  const states = () => [false, true].map(needsPage => checkPages([seen], () => needsPage)[0]!.state)
  let seen = await visit()
  assert.match(seen.certificate!.what, /does not trust the issuer/)
  assert.deepEqual([seen.certificate!.state, ...states()], ['warning', 'ok', 'ok'])
  for (const [sent, ...expected] of [
    [402, 'warning', 'failed'],
    [403, 'ok', 'ok'],
    [404, 'ok', 'failed'],
    [502, 'failed', 'failed'],
  ] as const) {
    status = sent
    seen = await visit()
    assert.deepEqual(states(), expected)
  }
  const alike = [seen, { ...seen, edge: { ...edge, address: '192.0.2.2' } }]
  assert.deepEqual(
    checkPages(alike, () => false).map(({ what }) => what),
    [`${host} has status 502 at 192.0.2.1, 192.0.2.2`],
  )
  assert.match((await visit('b.cdn.example')).certificate!.what, /is for other hosts/)

  const leaf = new X509Certificate(chain)
  const [from, to] = [+leaf.validFromDate, +leaf.validToDate]
  assert.deepEqual(
    [from - 1, from, to - 1000, to + 1].map(
      now => checkCertificate(host, edge.address, leaf, undefined, now).state,
    ),
    ['failed', 'ok', 'warning', 'failed'],
  )
  await once(server.close(), 'close')
  assert.match(
    checkPages([await visit()], () => false)[0]!.what,
    /DNS lists 192.0.2.1, which does not answer/,
  )
})

test('plain HTTP may redirect or ask for a password, but must answer', async t => {
  let status = 308
  const plain = createPlainServer((_, response) =>
    response.writeHead(status, { location: 'https://a.example/' }).end(),
  )
  t.after(() => plain.close())
  await once(plain.listen(0, '127.0.0.1'), 'listening')
  const httpPort = (plain.address() as AddressInfo).port
  const { chain, key } = await challengeCertificate({ host: 'a.example', keyAuthorization: 'x' }, Date.now())
  await using secure = createServer({ cert: chain, key }, (_, response) => response.end())
  await once(secure.listen(0, '127.0.0.1'), 'listening')
  const httpsPort = (secure.address() as AddressInfo).port
  const edge = { number: 1, address: '127.0.0.1', dnsPort: 53, httpPort, httpsPort, overlayPort: 0, pid: 0 }
  const fault = async () => (await visitAtAllPorts('a.example', edge)).httpFault?.what
  assert.equal(await fault(), undefined)
  status = 401
  assert.equal(await fault(), undefined)
  status = 502
  assert.equal(await fault(), 'http://a.example/ answers 502 at 127.0.0.1')
  await once(plain.close(), 'close')
  assert.equal(await fault(), 'http://a.example/ does not answer at 127.0.0.1')
})
