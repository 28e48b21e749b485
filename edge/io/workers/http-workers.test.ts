import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { Agent, get, request as sendRequest } from 'node:http'
import { get as getSecure } from 'node:https'
import { connect } from 'node:net'
import { after, before, describe, test } from 'node:test'
import { connect as connectTls } from 'node:tls'
import { eventually } from '../../../base/io/eventually.ts'
import { createTestCertificate } from '../../../base/io/testing-certificate.ts'
import { topic } from '../../../base/io/threads/link.ts'
import { createMeter } from '../../../base/meter.ts'
import { emptyResponse, type Handler } from '../../semantics/message.ts'
import { createTestIngress } from '../../transcripts/testing-sites.ts'
import type { HttpServer } from '../server.ts'
import { startTestWorkers } from './testing-workers.ts'

const [address, count] = ['127.0.0.1', 2]
const meter = createMeter()
const pipeline = createTestIngress(meter)

/** Serves paths that show how a thread's connection reaches the main thread; all others go through the pipeline. */
const ingress: Handler = request => {
  if (request.target === '/tunnel') {
    const fields = [
      ['Upgrade', 'echo'],
      ['Connection', 'Upgrade'],
    ] as const
    return { status: 101, fields, body: undefined, sizeBytes: undefined, tunnel: incoming => incoming }
  }
  if (request.target === '/echo') return { status: 200, fields: [], body: request.body, sizeBytes: undefined }
  if (request.target === '/left') {
    request.signal.addEventListener('abort', () => left.resolve())
    reached.resolve()
    return left.promise.then(() => emptyResponse(504, []))
  }
  return pipeline(request)
}
const [reached, left] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]

let workers: ReturnType<typeof startTestWorkers>
let [plain, secure]: HttpServer[] = []
before(async () => {
  workers = startTestWorkers(count, ingress, meter)
  const certificate = createTestCertificate('welcome.inxt')
  plain = await workers.serve({ address, port: 0 })
  secure = await workers.serve({ address, port: 0, secure: { certificates: { find: () => certificate } } })
})
after(() => workers[Symbol.asyncDispose]())

const headers = { host: 'welcome.inxt' }
const forMain = { ...headers, 'x-main': '1' }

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
    await workers.meters.collect()
    assert.equal(meter.read()['http.requests'], before + 40)
  })

  test('answers while the main thread is blocked', () => {
    const script = `http.get('http://${address}:${plain!.port}/style.css', { headers: ${JSON.stringify(headers)} },
      response => response.pipe(process.stdout))`
    assert.equal(
      `${execFileSync(process.execPath, ['-e', script], { timeout: 60_000 })}`,
      'body { margin: 0 }',
    )
  })

  test('passes bodies to the main thread and back, with a length and in chunks', async () => {
    const sent = randomBytes(4 * 1024 * 1024)
    for (const framing of [{ 'content-length': sent.length }, { 'transfer-encoding': 'chunked' }]) {
      const options = { method: 'POST', headers: { ...forMain, ...framing } }
      const asked = sendRequest(`http://${address}:${plain!.port}/echo`, options).end(sent)
      const [response] = await once(asked, 'response')
      assert.ok(sent.equals(Buffer.concat(await response.toArray())))
    }
  })

  for (const limit of ['connectionsMax', 'connectionsPerClientMax'])
    test(`${limit} holds for all threads together, and changes while they run`, async t => {
      const server = await workers.serve({ address, port: 0, limits: { [limit]: 1 } })
      t.after(() => server.close(0))
      const occupy = async (): Promise<number> => {
        let admitted = 0
        for (let i = 0; i < 16; i++) {
          const asked = sendRequest(`http://${address}:${server.port}/echo`, {
            method: 'POST',
            headers: forMain,
          })
          asked.on('error', () => {}).write('more follows')
          admitted += await once(asked, 'response').then(
            () => 1,
            () => 0,
          )
        }
        return admitted
      }
      assert.equal(await occupy(), 1)
      server.setLimits({ [limit]: 13 })
      await workers.group.settled()
      assert.equal(await occupy(), 12)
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
    const asked = sendRequest({ ...upgrade, headers: { ...forMain, upgrade: 'echo', connection: 'Upgrade' } })
    asked.end()
    const [, socket] = await once(asked, 'upgrade')
    for (const word of ['one', 'two']) {
      socket.write(word)
      assert.equal(`${(await once(socket, 'data'))[0]}`, word)
    }
    socket.destroy()
    const leaving = get({ host: address, port: plain!.port, path: '/left', headers: forMain }).on(
      'error',
      () => {},
    )
    await reached.promise
    leaving.destroy()
    await left.promise
    await eventually('the departure is reported with the response', async () => {
      await workers.meters.collect()
      return meter.read()['test.departures'] === 1
    })
  })

  test('replaces a thread that ends, and clients of the other one notice nothing', async () => {
    const agents = Array.from({ length: 40 }, () => new Agent({ keepAlive: true, maxSockets: 1 }))
    await Promise.all(agents.map(agent => read('/', agent)))
    const [ended, other] = workers.workers
    await ended!.terminate()
    const results = await Promise.allSettled(agents.map(agent => read('/style.css', agent)))
    assert.ok(results.some(({ status }) => status === 'fulfilled'))
    await eventually('another thread runs', () => workers.workers.length === count)
    assert.ok(workers.workers.includes(other!))
    assert.equal(meter.read()['http.workers.restarted'], 1)
    for (const agent of agents) agent.destroy()
    const answers = await Promise.all(Array.from({ length: 20 }, () => read('/style.css')))
    assert.ok(answers.every(answer => answer.startsWith('200')))
  })
})

test('busy threads get company up to the limit, and no request fails meanwhile', async () => {
  await using growing = startTestWorkers(3, ingress, createMeter(), true)
  assert.equal(growing.workers.length, 1)
  const { port } = await growing.serve({ address, port: 0 })
  const visit = async (): Promise<void> => {
    const [response] = await once(get({ host: address, port, headers, agent: false }), 'response')
    assert.equal(response.resume().statusCode, 200)
  }
  await eventually('three threads run', async () => {
    await Promise.all([growing.group.broadcast(topic<number>('test.work'), 1000), visit()])
    return growing.workers.length >= 3
  })
  assert.deepEqual(
    await growing.group.broadcast(topic<undefined, number>('test.threadCount'), undefined),
    [3, 3, 3],
  )
  await eventually('each thread has served a visitor', async () => {
    await visit()
    const counts = await growing.group.broadcast(topic<undefined, number>('test.responses'), undefined)
    return counts.every(responses => responses > 0)
  })
})

test('a handshake that begins while the server stops gets its certificate', async () => {
  const certificate = createTestCertificate('welcome.inxt')
  await using single = startTestWorkers(1, ingress)
  const server = await single.serve({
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

test('a single thread names a port that is taken, and its successor listens at the same port', async () => {
  await using single = startTestWorkers(1, ingress)
  await assert.rejects(single.serve({ address, port: plain!.port }), { code: 'net/port-taken' })
  const { port } = await single.serve({ address, port: 0 })
  await single.workers[0]!.terminate()
  await eventually('the port answers again', () =>
    once(get({ host: address, port, headers, agent: false }), 'response').then(
      ([response]) => response.resume().statusCode === 200,
      () => false,
    ),
  )
})
