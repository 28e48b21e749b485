// Service bindings, TCP connections and Hyperdrive in the real runtime. All servers are those of this test.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { getCACertificates, setDefaultCACertificates, TLSSocket } from 'node:tls'
import { createTestCertificate } from '../../base/io/testing-certificate.ts'
import { startOrigin } from '../../edge/io/testing-proxy.ts'
import { chunksOf, collect, noBody } from '../../edge/semantics/body.ts'
import { toolsMissing } from '../tools.ts'
import { type ServedWorker, serveWorker } from './serve-worker.ts'

const worker = `import { connect } from 'cloudflare:sockets'
import tls from 'node:tls'
async function say(socket, text) {
  const [writer, reader] = [socket.writable.getWriter(), socket.readable.getReader()]
  await writer.write(new TextEncoder().encode(text))
  const { value } = await reader.read()
  writer.releaseLock()
  reader.releaseLock()
  return new TextDecoder().decode(value)
}
const next = (socket, event) => new Promise((resolve, reject) => socket.once(event, resolve).once('error', reject))
async function sayByNode(socket) {
  await next(socket, 'secureConnect')
  socket.write('hello')
  return next(socket, 'data')
}
const hostname = '127.0.0.1'
const cases = {
  plain: port => say(connect({ hostname, port }), 'hello'),
  tls: port => say(connect({ hostname, port }, { secureTransport: 'on' }), 'hello'),
  async upgrade(port, _, { searchParams }) {
    const plain = connect({ hostname, port }, { secureTransport: 'starttls' })
    await say(plain, 'upgrade')
    const secure = plain.startTls({ expectedServerHostname: searchParams.get('name') ?? undefined })
    await Promise.all([plain.closed, secure.opened])
    return say(secure, 'hello')
  },
  nodeTls: port => sayByNode(tls.connect(port, hostname)),
  async many(port) {
    const all = await Promise.allSettled(Array.from({ length: 40 }, () => connect({ hostname, port }).opened))
    return all.filter(({ status }) => status === 'fulfilled').length
  },
  hyperdrive: (_, { DB }) => [DB.host, DB.port, DB.user, DB.password, DB.database, DB.connectionString].join(' '),
  unset: (_, env) => env.UNSET.host,
  rpc: (_, env) => env.SELF.add(1, 2),
  call: async (_, env, { searchParams }) => {
    const target = env[searchParams.get('by') ?? 'SELF']
    return (await target.fetch('https://inner.example' + searchParams.get('path'), { method: 'GET' })).text()
  },
  url: (_, __, url) => url.href,
  loop: async (_, env) => '+' + (await (await env.SELF.fetch('http://self/loop')).text()),
}
export default {
  async fetch(request, env) {
    const url = new URL(request.url)
    try {
      return new Response(await cases[url.pathname.slice(1)](Number(url.searchParams.get('port')), env, url))
    } catch (error) {
      return new Response('failed: ' + error.message)
    }
  },
}`
const database = 'postgres://ann:p%40ss@db.example/shop'
const open = { 'origin.ports': '1-65535', 'origin.privateNetworks': '127.0.0.0/8' }
const files = {
  '_worker.js': worker,
  'file.txt': 'a file',
  '.dev.vars': `DB=${database}`,
  '_functions.json': JSON.stringify({
    compatibilityDate: '2025-10-08',
    compatibilityFlags: ['nodejs_compat'],
    services: { SELF: {}, OTHER: { site: 'other' } },
    hyperdrive: ['DB', 'UNSET'],
  }),
}

describe('links of functions', { skip: toolsMissing('bwrap') }, () => {
  const stack = new AsyncDisposableStack()
  after(() => stack.disposeAsync())
  const certificate = createTestCertificate('database')
  let site: ServedWorker
  let connections = 0
  const ask = async (path: string, { url } = site): Promise<string> => (await fetch(`${url}/${path}`)).text()

  /** Repeats what it gets, and says whether TLS protected that. */
  async function listen(isSecure = false): Promise<number> {
    const secure = (socket: Socket): void => {
      const tls = new TLSSocket(socket, { isServer: true, key: certificate.key, cert: certificate.chain })
      tls.on('error', () => {}).on('data', text => tls.write(`secure ${text}`))
    }
    const server = createServer(socket => {
      connections++
      stack.defer(() => void socket.destroy())
      socket.on('error', () => {})
      if (isSecure) return secure(socket)
      socket.once('data', text => {
        socket.write(`plain ${text}`)
        if (`${text}` === 'upgrade') secure(socket)
      })
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    stack.defer(() => void server.close())
    return (server.address() as AddressInfo).port
  }

  before(async () => {
    const known = getCACertificates()
    setDefaultCACertificates([certificate.chain])
    stack.defer(() => setDefaultCACertificates(known))
    site = await serveWorker(stack, files, { ...open, 'functions.requestsMax': 32 })
  })

  test('a Worker calls itself and its files, under the address that it names', async () => {
    assert.equal(await ask('call?path=/url?a'), 'https://inner.example/url?a')
    assert.equal(await ask('call?path=/file.txt'), 'a file')
  })

  test('loops, RPC and other sites are refused by name', async () => {
    assert.match(await ask('loop'), /^\+{17}[^+]*16 service bindings/)
    assert.match(await ask('rpc'), /^failed: SELF\.add\(\) is RPC/)
    assert.match(await ask('call?by=OTHER&path=/'), /the site other was not called/)
  })

  test('no binding lets a preview send the secrets of the live site to a server of its choice', async t => {
    const origin = await startOrigin(t, (_, to) => to.end())
    const served = await serveWorker(
      stack,
      {
        '_functions.json': '{ "services": { "SELF": {} } }',
        '_worker.js': `export default { fetch: async (_, { ASSETS, SELF }) => Response.json(
        await Promise.all([ASSETS, SELF].map(async one => (await one.fetch('http://self/out')).status))) }`,
        _redirects: `/out ${origin.url}/ 200!`,
        '_proxy.json': JSON.stringify({ origins: { [origin.url]: { secretHeaders: { 'X-Key': 'KEY' } } } }),
        '.dev.vars': 'KEY=live',
      },
      open,
    )
    assert.equal(await ask('ask', served), '[200,200]')
    const root = served.root()
    await rm(join(served.folder, '_proxy.json'))
    await served.reload()
    origin.seen.length = 0
    const { body } = await served.handler({
      ...{ method: 'GET', target: '/ask', version: '1.1', secure: false, client: '127.0.0.1', body: noBody },
      fields: [['Host', 'site.invalid']],
      receivedAt: Date.now(),
      signal: t.signal,
      filesOf: { label: 'site', root, filesRoot: root, isPreview: true },
    })
    assert.equal(`${Buffer.from(await collect(chunksOf(body!), 1000))}`, '[502,502]')
    assert.equal(origin.seen.length, 0)
  })

  test('Hyperdrive describes the URL in its secret', async () => {
    assert.equal(await ask('hyperdrive'), `db.example 5432 ann p@ss shop ${database}?sslmode=require`)
    assert.match(await ask('unset'), /^failed: .*inxt secret set UNSET/)
  })

  test('connections with and without TLS, by both interfaces', async () => {
    const [plain, secure] = [await listen(), await listen(true)]
    const paths = [`plain?port=${plain}`, `upgrade?port=${plain}`]
    const answers = [...paths, `tls?port=${secure}`, `nodeTls?port=${secure}`].map(path => ask(path))
    assert.deepEqual(
      await Promise.all(answers),
      ['plain hello', ...Array(3).fill('secure hello')],
      `${site.lines}`,
    )
  })

  test('a certificate for another name fails, and the log says so', async () => {
    assert.match(await ask(`upgrade?port=${await listen()}&name=other.example`), /^failed/)
    assert.match(site.lines.join('\n'), /TLS failed: .*other\.example/)
  })

  test('the number of connections is limited', async () => {
    const opened = Number(await ask(`many?port=${await listen()}`))
    assert.ok(opened > 20 && opened <= 32, `${opened}`)
  })

  test('a port for databases is not open in a private network, and other ports are closed', async () => {
    const [listed, other] = [await listen(), await listen()]
    const values = { 'functions.tcpPorts': `${listed}`, 'origin.privateNetworks': '127.0.0.0/8' }
    const guarded = await serveWorker(stack, files, values)
    connections = 0
    for (const port of [listed, other]) assert.match(await ask(`plain?port=${port}`, guarded), /^failed/)
    assert.match(guarded.lines.join('\n'), /no public address.*its port is not allowed/s)
    assert.equal(connections, 0)
  })
})
