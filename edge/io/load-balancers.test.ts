// An HTTP server behind a load balancer: the PROXY protocol and X-Forwarded-For.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { afterEach, test } from 'node:test'
import { connect as connectTls } from 'node:tls'
import { utf8 } from '../../base/bytes.ts'
import { silentLog } from '../../base/io/log.ts'
import { createTestCertificate } from '../../base/io/testing-certificate.ts'
import { parseIpNetwork } from '../../base/ip-address.ts'
import { createMeter } from '../../base/meter.ts'
import { bytesResponse, type Handler } from '../semantics/message.ts'
import { parseProxyHeader } from './connections/proxy-protocol.ts'
import { serveHttp } from './server.ts'
import { address, bodyOf, dial, get, last, raw, start, stopAll } from './testing-server.ts'

afterEach(stopAll)

const whoAmI: Handler = ({ client, secure }) => bytesResponse(200, [], utf8(`${client} ${secure}`))
const trustedProxies = ['127.0.0.1', '10.0.0.0/8'].map(network => parseIpNetwork(network)!)
const line = 'PROXY TCP4 192.0.2.7 192.0.2.1 50000 443\r\n'
const binary = (rest: string): Buffer => Buffer.from(`0d0a0d0a000d0a515549540a${rest}`, 'hex')

test('headers of both versions, their beginnings, and invalid ones', () => {
  const rows: [header: Buffer, client: string | undefined][] = [
    [Buffer.from(line), '192.0.2.7'],
    [Buffer.from('PROXY TCP6 2001:db8::7 ::1 1 2\r\n'), '2001:db8::7'],
    [Buffer.from('PROXY UNKNOWN\r\n'), undefined],
    [binary('2111000fc0000207c0000201c35001bb040000'), '192.0.2.7'],
    [binary(`2121002420010db8${'0'.repeat(23)}7${'0'.repeat(32)}c35001bb`), '2001:db8::7'],
    [binary('20000000'), undefined],
  ]
  for (const [header, client] of rows) {
    for (let i = 1; i < header.length; i++) assert.equal(parseProxyHeader(header.subarray(0, i)), 'more')
    assert.deepEqual(parseProxyHeader(Buffer.concat([header, utf8('GET')])), {
      client,
      sizeBytes: header.length,
    })
  }
  const texts = [
    'GET / HTTP/1.1\r\n',
    'PROXY TCP4 a b 1 2\r\n',
    'PROXY TCP4 192.0.2.7\r\n',
    `PROXY ${'x'.repeat(200)}`,
  ]
  for (const header of [
    ...texts.map(one => Buffer.from(one)),
    binary('11110000'),
    binary('21110004c0000207'),
  ])
    assert.equal(parseProxyHeader(header), 'invalid', `${header}`)
})

test('the PROXY protocol names the client, who is limited by that address and cannot name another', async () => {
  const limits = {
    trustedProxies,
    usesProxyProtocol: true,
    requestsPerClientPerS: 0.001,
    requestsPerClientBurst: 1,
  }
  const { port } = await start(whoAmI, limits)
  const request = get('/', 'X-Forwarded-For: 192.0.2.9', last)
  assert.equal(`${bodyOf(await raw(port, line + request))}`, '192.0.2.7 false')
  assert.match(await raw(port, line + request), /^HTTP\/1.1 429/)
  assert.match(await raw(port, line.replace('.7', '.8') + request), /^HTTP\/1.1 200/)
  assert.equal(await raw(port, request), '')
  const stranger = connect({ host: address, port, localAddress: '127.0.0.2' })
  stranger.write(line + request)
  assert.match(await text(stranger), /^HTTP\/1.1 400/)
})

test('the header precedes TLS, and responses offer HTTP/3 only while it is on', async t => {
  const certificate = createTestCertificate('edge')
  const measured: string[] = []
  const server = await serveHttp({
    address,
    port: 0,
    ingress: whoAmI,
    log: silentLog,
    meter: createMeter(),
    limits: { trustedProxies, usesProxyProtocol: true },
    secure: { certificates: { find: () => certificate }, onHandshake: client => measured.push(client) },
  })
  t.after(() => server.close(0))
  const visit = async (): Promise<string> => {
    const socket = dial(server.port)
    await new Promise(resolve => socket.write(line, resolve))
    const secure = connectTls({ socket, host: address, ca: certificate.chain })
    secure.write(get('/', last))
    return text(secure)
  }
  assert.match(await visit(), /^(?!.*Alt-Svc).*192\.0\.2\.7 true$/s)
  server.setLimits({ http3Port: 443 })
  assert.match(await visit(), /\r\nAlt-Svc: h3=":443"; ma=3600\r\n/)
  assert.deepEqual(measured, ['192.0.2.7', '192.0.2.7'])
})

test('X-Forwarded-For counts from a trusted load balancer only, which may have many connections', async () => {
  const { port } = await start(whoAmI, { trustedProxies, connectionsPerClientMax: 1 })
  const idle = dial(port)
  await once(idle, 'connect')
  for (const [fields, expected] of [
    [[], '127.0.0.1 false'],
    [['X-Forwarded-For: 6.6.6.6, 192.0.2.7:4711, 10.0.0.3', 'X-Forwarded-Proto: https'], '192.0.2.7 true'],
    [['X-Forwarded-For: 6.6.6.6', 'X-Forwarded-For: [2001:db8::7]:1'], '2001:db8::7 false'],
    [['X-Forwarded-For: 6.6.6.6, unknown'], '127.0.0.1 false'],
  ] as const)
    assert.equal(`${bodyOf(await raw(port, get('/', ...fields, last)))}`, expected)
  idle.write(get('/', last))
  assert.match(await text(idle), /^HTTP\/1.1 200/)
  const stranger = connect({ host: address, port, localAddress: '127.0.0.2' })
  stranger.write(get('/', 'X-Forwarded-For: 192.0.2.7', 'X-Forwarded-Proto: https', last))
  assert.match(await text(stranger), /127\.0\.0\.2 false$/)
})
