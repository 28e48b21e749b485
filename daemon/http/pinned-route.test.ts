// Pinned TLS from the client to the server: directly, through fronts and proxies, and past a relay that blocks it.

import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { type TestContext, test } from 'node:test'
import { createServer as createTlsServer } from 'node:tls'
import * as v from 'valibot'
import { defineRoutes } from '../../base/api/route.ts'
import { fromHex } from '../../base/bytes.ts'
import { callEdge, type EdgeEndpoint, requestEdge } from '../../base/io/edge-client.ts'
import { createHttpClient } from '../../base/io/http-client.ts'
import { openTcp } from '../../base/io/https-proxy.ts'
import { silentLog } from '../../base/io/log.ts'
import { useOwnEdge } from '../../base/io/own-edge.ts'
import { dialEdge, edgeOrigin, keyAt } from '../../base/io/pinned/dial.ts'
import { noteSuffix } from '../../base/io/pinned/edge-hosts.ts'
import { keyCertificate, keyText, processKey, remoteKeyOf } from '../../base/io/pinned/key-certificate.ts'
import { createMeter } from '../../base/meter.ts'
import { serverHost } from '../../base/text/server-host.ts'
import type { Content } from '../../edge/dependencies.ts'
import { createIngress } from '../../edge/ingress.ts'
import { serveHttp } from '../../edge/io/server.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { serve } from '../../edge/serve-route.ts'
import { peerIdOf } from '../../overlay/peer-id.ts'
import { pinnedRoute } from './pinned-route.ts'

const [address, distant, secret] = ['127.0.0.1', '192.0.2.1', 'a private text']
const unreachable = { code: 'net/unreachable' }
const newKey = () => generateKeyPairSync('ed25519').privateKey
const peerOf = (key = processKey()): string => peerIdOf(fromHex(keyText(key))!)
const api = defineRoutes({
  who: {
    method: 'POST',
    path: '/inxt/who',
    summary: '',
    caller: 'anybody',
    bytesMax: 2 ** 21,
    body: v.string(),
    response: v.string(),
  },
})
const who = (edge: EdgeEndpoint, body = secret) => callEdge(edge, api.who, { body, timeoutMs: 60_000 })

async function startEdge(t: TestContext) {
  const [key, meter] = [newKey(), createMeter()]
  const ownHosts = [address, distant, proxied, serverHost(keyText(key), 'cdn.example')]
  const routes = {
    ...serve(api.who, ({ peer = 'in clear' }) => peer),
    ...pinnedRoute(key, ownHosts, request => ingress(request), silentLog),
  }
  const sites = { find: () => 'unknown' as const }
  const ingress: Handler = createIngress({
    suffixes: ['inxt'],
    ownHosts,
    routes,
    meter,
    sites,
    content: {} as Content,
  })
  const server = await serveHttp({
    address,
    port: 0,
    ingress,
    log: silentLog,
    meter,
    identity: key,
  })
  t.after(() => server.close(0))
  return { address, httpPort: server.port, peerKey: keyText(key) }
}

async function listen(t: TestContext, server: Server): Promise<number> {
  server.on('connection', socket => t.after(() => void socket.destroy()))
  t.after(() => void server.close())
  await once(server.listen(0, address), 'listening')
  return (server.address() as AddressInfo).port
}

/** Passes a connection on, and notes what the client sends. */
function relayTo(port: number, seen: string[], alter = (text: string) => text) {
  return (client: Socket): void => {
    const edge = connect(port, address).on('error', () => client.destroy())
    edge.pipe(client.on('error', () => {}).on('close', () => edge.destroy()))
    client.on('data', bytes => {
      seen.push(bytes.toString('latin1'))
      edge.write(alter(seen.at(-1)!), 'latin1')
    })
  }
}

test('both sides prove their keys, and a relay reads nothing', async t => {
  const [edge, seen, ownKey] = [await startEdge(t), [] as string[], newKey()]
  const relayed = { ...edge, httpPort: await listen(t, createServer(relayTo(edge.httpPort, seen))) }
  assert.equal(await who(relayed), peerOf())
  assert.equal(await who({ ...relayed, ownKey }), peerOf(ownKey))
  await assert.rejects(who({ ...relayed, peerKey: keyText(ownKey) }), /does not have the expected key/)
  await assert.rejects(who({ ...relayed, peerKey: undefined, lacksKey: true }), unreachable)
  assert.equal(await keyAt(relayed), edge.peerKey)
  assert.ok(!seen.join('').includes(secret))
  assert.equal(await who({ ...relayed, peerKey: undefined }), 'in clear')
  assert.ok(seen.join('').includes(secret))
})

test('nothing is sent through a front that passes neither TLS nor the upgrade', async t => {
  const [edge, seen] = [await startEdge(t), [] as string[]]
  const withoutTls = (text: string) =>
    text[0] === '\x16' ? '?\r\n\r\n' : text.replace(/upgrade: .*\r\n/, '')
  const httpPort = await listen(t, createServer(relayTo(edge.httpPort, seen, withoutTls)))
  const fault = { ...unreachable, message: /must pass on the Upgrade of \/inxt\/pinned/ }
  await assert.rejects(who({ ...edge, httpPort }), fault)
  await assert.rejects(keyAt({ ...edge, httpPort }), fault)
  assert.ok(!seen.join('').includes(secret))
})

test('a front that ends TLS carries the API, but cannot read it', async t => {
  const [edge, seen] = [await startEdge(t), [] as string[]]
  const { chain: cert, key } = keyCertificate(newKey())
  const httpsPort = await listen(t, createTlsServer({ cert, key }, relayTo(edge.httpPort, seen)))
  const fronted = {
    ...edge,
    httpsPort,
    httpPort: await listen(
      t,
      createServer(socket => socket.destroy()),
    ),
  }
  assert.equal(await who(fronted, secret.repeat(50_000)), peerOf())
  assert.equal((await requestEdge(fronted, '/', { headers: { host: 'shop.inxt' }, bytesMax: 9 })).status, 421)
  assert.ok(seen.join('').includes('/inxt/pinned') && !seen.join('').includes(secret))
})

/** Leads to this machine, but is not exempt from the proxy as loopback is. */
const proxied = '0.0.0.0'

function useProxy(t: TestContext, proxy: string) {
  const env = { ...process.env, no_proxy: 'none', https_proxy: proxy }
  t.mock.property(process, 'env', env)
  return env
}

async function closedPort(t: TestContext): Promise<number> {
  const server = createServer()
  const port = await listen(t, server)
  await once(server.close(), 'close')
  return port
}

test('connections go through HTTPS_PROXY, whose password stays out of errors', async t => {
  const [edge, targets] = [await startEdge(t), [] as unknown[]]
  let refusal = 407
  const proxy = createHttpServer().on('connect', ({ url, headers }, socket) => {
    targets.push(url)
    if (headers['proxy-authorization'] !== `Basic ${btoa('ada:p@ss')}`)
      return void socket.end(`HTTP/1.1 ${refusal} \r\n\r\n`)
    socket.write('HTTP/1.1 200 \r\n\r\n')
    relayTo(edge.httpPort, [])(socket as Socket)
  })
  const port = await listen(t, proxy)
  const env = useProxy(t, `ada:p%40ss@${address}:${port}`)
  assert.equal(await keyAt({ address: proxied, httpPort: 80 }, t.signal), edge.peerKey)
  assert.equal(targets[0], `${proxied}:443`)
  env.https_proxy = `http://ada:wrong@${address}:${port}`
  const url = `https://${proxied}:${await closedPort(t)}/`
  const request = createHttpClient({ connectionsMax: 1 }).request(url, { bytesMax: 1 })
  await assert.rejects(request, ({ message }: Error) => /status 407/.test(message) && !/wrong/.test(message))
  refusal = 401
  const again = createHttpClient({ connectionsMax: 1 }).request(url, { bytesMax: 1 })
  await assert.rejects(again, /status 401: .*password/)
})

test('a useless HTTPS_PROXY is bypassed only for NO_PROXY, and the error names the cause', async t => {
  const edge = await startEdge(t)
  const answering = (status: number) =>
    listen(
      t,
      createHttpServer().on('connect', (_, socket) => socket.end(`HTTP/1.1 ${status} \r\n\r\n`)),
    )
  const silent = createHttpServer().on('connect', (_, socket) => socket.on('error', () => {}).resume())
  const proxies: [scheme: string, port: number, reason: RegExp][] = [
    ['socks5', await closedPort(t), /not an http or https URL/],
    ['http', await closedPort(t), /did not connect/],
    ['http', await answering(502), /status 502.*NO_PROXY/],
    ['http', await answering(403), /refused/],
  ]
  const env = useProxy(t, '')
  const place = { address: proxied, httpPort: edge.httpPort, httpsPort: 0 }
  for (const [scheme, port, reason] of proxies) {
    env.https_proxy = `${scheme}://ada:secret@${address}:${port}`
    const isNamed = ({ message }: Error) => reason.test(message) && !message.includes('secret')
    await assert.rejects(dialEdge({ ...place, peerKey: edge.peerKey }, t.signal), isNamed)
  }
  env.https_proxy = `${address}:${await listen(t, silent)}`
  await assert.rejects(
    openTcp(proxied, edge.httpPort, AbortSignal.timeout(100)),
    /did not connect.*timed out/,
  )
  env.no_proxy = proxied
  await assert.rejects(dialEdge({ ...place, peerKey: keyText(newKey()) }, t.signal), /expected key/)
  const socket = await dialEdge({ ...place, peerKey: edge.peerKey }, t.signal)
  assert.equal(remoteKeyOf(socket!), edge.peerKey)
  socket!.destroy()
})

test('a proxy that inspects TLS and allows only names carries the API, but cannot read it', async t => {
  const [edge, seen] = [await startEdge(t), [] as string[]]
  const host = serverHost(edge.peerKey, 'cdn.example')
  const { chain: cert, key } = keyCertificate(newKey())
  let refusal: number | undefined = 503
  const inspector = createTlsServer({ cert, key }, socket => {
    const status = socket.servername === host ? refusal : 403
    if (status === undefined) return relayTo(edge.httpPort, seen)(socket)
    socket.on('error', () => {}).once('data', () => socket.end(`HTTP/1.1 ${status} \r\n\r\n`))
  })
  const httpsPort = await listen(t, inspector)
  const proxy = createHttpServer().on('connect', ({ url }, socket) => {
    if (!url!.includes('.ns.cdn.example:'))
      return void socket.on('error', () => {}).end('HTTP/1.1 403 \r\n\r\n')
    socket.write('HTTP/1.1 200 \r\n\r\n')
    relayTo(httpsPort, [])(socket as Socket)
  })
  const proxyAt = `${address}:${await listen(t, proxy)}`
  const env = useProxy(t, `ada:secret@${proxyAt}`)
  noteSuffix('cdn.example')
  const walled = { ...edge, address: proxied, httpPort: await closedPort(t), httpsPort: await closedPort(t) }
  await assert.rejects(
    who(walled),
    new RegExp(`the proxy ${proxyAt} answered for ${host}:\\d+ with status 503`),
  )
  refusal = undefined
  const socket = await dialEdge(walled, t.signal)
  assert.equal(remoteKeyOf(socket), edge.peerKey)
  socket.destroy()
  const impostor = `${edge.peerKey.slice(0, 10)}${keyText(newKey()).slice(10)}`
  await assert.rejects(who({ ...walled, peerKey: impostor }), /does not have the expected key/)

  env.https_proxy = ''
  assert.equal(await who({ ...walled, address, httpsPort }), peerOf(), 'the same without HTTPS_PROXY')
  assert.ok(seen.join('').includes(`Host: ${host}`) && !seen.join('').includes(secret))
})

test('a server calls its own edge at the listener, and without the proxy', async t => {
  const edge = await startEdge(t)
  const [registered, listening] = [await closedPort(t), edge.httpPort]
  const outside = { ...edge, address: proxied, httpPort: registered, httpsPort: 0 }
  const env = useProxy(t, `${address}:${await closedPort(t)}`)
  useOwnEdge({ address: proxied, hasAddress: false, listensAt: address, ports: [{ registered, listening }] })
  assert.equal(await who(outside), peerOf())
  assert.equal(await who({ ...outside, peerKey: undefined }), 'in clear')
  env.https_proxy = ''
  await assert.rejects(who({ ...outside, peerKey: undefined, isFromOutside: true }), unreachable)
})

test('the URL of an edge is valid for both kinds of addresses', () => {
  const origins = [distant, '2001:db8::1'].map(one => edgeOrigin({ address: one, httpPort: 8080 }))
  assert.deepEqual(origins, ['http://192.0.2.1:8080', 'http://[2001:db8::1]:8080'])
})
