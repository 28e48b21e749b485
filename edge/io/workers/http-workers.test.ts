import assert from 'node:assert/strict'
import { once } from 'node:events'
import { Agent, get, request as sendRequest } from 'node:http'
import { get as getSecure } from 'node:https'
import { connect } from 'node:net'
import { after, before, describe, test } from 'node:test'
import { connect as connectTls } from 'node:tls'
import { eventually } from '../../../base/io/eventually.ts'
import { silentLog } from '../../../base/io/log.ts'
import { createTestCertificate } from '../../../base/io/testing-certificate.ts'
import { createMeter } from '../../../base/meter.ts'
import { createIngress } from '../../ingress.ts'
import type { Handler, IngressResponse } from '../../semantics/message.ts'
import { emptyResponse } from '../../semantics/message.ts'
import { content, routes } from '../../transcripts/testing-sites.ts'
import type { HttpServer } from '../server.ts'
import { createHttpWorkers } from './http-workers.ts'

const [address, count] = ['127.0.0.1', 2]
const meter = createMeter()
let root = 'cid-root'
const pipeline = createIngress({
  suffixes: ['inxt'],
  ownHosts: [address],
  content,
  routes,
  meter,
  sites: { find: () => ({ root, sequence: 1 }) },
})

/** These paths show how a connection of a thread reaches the main thread; all others take the pipeline. */
const ingress: Handler = request => {
  if (request.target === '/tunnel') {
    const fields = [
      ['Upgrade', 'echo'],
      ['Connection', 'Upgrade'],
    ] as const
    return { status: 101, fields, body: undefined, sizeBytes: undefined, tunnel: incoming => incoming }
  }
  if (request.target === '/computed')
    return { ...emptyResponse(204, []), source: () => ({ from: 'function' }) }
  if (request.target === '/left') {
    request.signal.addEventListener('abort', () => left.resolve())
    return new Promise<IngressResponse>(() => reached.resolve())
  }
  return pipeline(request)
}
const [reached, left] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]

let bytesOfSite = 0
const sources = new Set<string | undefined>()
const workers = createHttpWorkers(count, {
  ingress,
  meter,
  log: silentLog,
  onResponse(_host, { source }, bytes) {
    sources.add(source?.()?.from)
    bytesOfSite += bytes
  },
})
let [plain, secure]: HttpServer[] = []
before(async () => {
  const certificate = createTestCertificate('welcome.inxt')
  plain = await workers.serve({ address, port: 0 })
  secure = await workers.serve({ address, port: 0, secure: { certificates: { find: () => certificate } } })
})
after(() => Promise.all([plain?.close(0), secure?.close(0)]))

const headers = { host: 'welcome.inxt' }

async function read(path: string, agent?: Agent): Promise<string> {
  const asked = get({ host: address, port: plain!.port, path, headers, ...(agent && { agent }) })
  const [response] = await once(asked, 'response')
  return `${response.statusCode} ${Buffer.concat(await response.toArray())}`
}

describe('an HTTP server with two threads', () => {
  test('answers on every connection, and counts all responses', async () => {
    const before = meter.read()['http.requests'] ?? 0
    const answers = await Promise.all(Array.from({ length: 40 }, () => read('/style.css')))
    assert.deepEqual(new Set(answers), new Set(['200 body { margin: 0 }']))
    await eventually(
      'all responses are counted',
      () => meter.read()['http.requests'] === before + 40 && bytesOfSite >= 40 * 18,
    )
  })

  test('tells the statistics that a function answered', async () => {
    await read('/computed')
    await eventually('the response is counted', () => sources.has('function'))
  })

  test('sends a known file no longer when the site has changed', async () => {
    const agent = new Agent({ keepAlive: true, maxSockets: 1 })
    for (let i = 0; i < 5; i++) assert.match(await read('/', agent), /Welcome/)
    root = 'cid-bare'
    workers.changed()
    assert.match(await read('/', agent), /^404/)
    root = 'cid-root'
    workers.changed()
    assert.match(await read('/', agent), /Welcome/)
    agent.destroy()
  })

  test('speaks TLS with the certificates of the main thread', async () => {
    const asked = getSecure({
      host: address,
      port: secure!.port,
      path: '/letters.txt',
      headers,
      servername: 'welcome.inxt',
      rejectUnauthorized: false,
    })
    const [response] = await once(asked, 'response')
    assert.equal(`${Buffer.concat(await response.toArray())}`, 'abcdefghijklmnopqrstuvwxyz')
  })

  test('passes tunnels, and tells the handler when a client leaves', async () => {
    const upgrade = { host: address, port: plain!.port, path: '/tunnel' }
    const asked = sendRequest({ ...upgrade, headers: { ...headers, upgrade: 'echo', connection: 'Upgrade' } })
    asked.end()
    const [, socket] = await once(asked, 'upgrade')
    for (const word of ['one', 'two']) {
      socket.write(word)
      assert.equal(`${(await once(socket, 'data'))[0]}`, word)
    }
    socket.destroy()
    const leaving = get({ host: address, port: plain!.port, path: '/left', headers }).on('error', () => {})
    await reached.promise
    leaving.destroy()
    await left.promise
  })

  test('replaces a thread that ends, and clients of the other one notice nothing', async () => {
    const agents = Array.from({ length: 40 }, () => new Agent({ keepAlive: true, maxSockets: 1 }))
    await Promise.all(agents.map(agent => read('/', agent)))
    const [ended, other] = workers.threads()
    await ended!.terminate()
    const results = await Promise.allSettled(agents.map(agent => read('/style.css', agent)))
    assert.ok(results.some(({ status }) => status === 'fulfilled'))
    await eventually('another thread runs', () => workers.threads().length === count)
    assert.ok(workers.threads().includes(other!))
    assert.equal(meter.read()['http.workers.restarted'], 1)
    for (const agent of agents) agent.destroy()
    const answers = await Promise.all(Array.from({ length: 20 }, () => read('/style.css')))
    assert.ok(answers.every(answer => answer.startsWith('200')))
  })
})

test('a handshake that begins while the server stops gets its certificate', async () => {
  const certificate = createTestCertificate('welcome.inxt')
  const server = await createHttpWorkers(1, { ingress, meter, log: silentLog }).serve({
    address,
    port: 0,
    secure: { certificates: { find: () => certificate } },
  })
  const [socket, later] = [connect(server.port, address), connect(server.port, address)]
  // Connections are accepted in their order, and this one is answered with an alert.
  await once(later.end('GET / HTTP/1.1\r\n\r\n').resume(), 'close')
  const closed = server.close(600_000)
  const secured = connectTls({ socket, servername: 'welcome.inxt', rejectUnauthorized: false })
  await once(secured, 'secureConnect')
  secured.destroy()
  await closed
})
