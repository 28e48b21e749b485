// Clients get the same responses whether or not their requests pass the handler.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { after, suite, test } from 'node:test'
import { silentLog } from '../../../base/io/log.ts'
import { createMeter } from '../../../base/meter.ts'
import { seededRandom } from '../../../base/random.ts'
import { parseHead } from '../../http1/parse-head.ts'
import { requestKey } from '../../pipeline/one-second-cache.ts'
import type { IngressRequest, IngressResponse } from '../../semantics/message.ts'
import type { HttpLimits } from '../http-limits.ts'
import { type HttpServer, serveHttp } from '../server.ts'
import { nativeHttp } from './http.ts'

const address = '127.0.0.1'
const sockets: Socket[] = []
const servers: HttpServer[] = []
after(async () => {
  for (const socket of sockets) socket.destroy()
  await Promise.all(servers.map(server => server.close(0)))
})

function page(text: string): IngressResponse {
  const body = Buffer.from(text)
  const fields = [['Content-Length', `${body.length}`]] as const
  return { status: 200, fields, body, sizeBytes: body.length, isReusable: true }
}

async function serve(text: string, limits: Partial<HttpLimits> = {}) {
  const state = { page: page(text), handled: 0 }
  const version = new Int32Array(1)
  const meter = createMeter()
  const ingress = ({ method, target }: IngressRequest): IngressResponse => {
    state.handled++
    return method === 'GET' && target === '/' ? state.page : page(`${method} ${target}`)
  }
  const server = await serveHttp({ address, port: 0, ingress, log: silentLog, meter, limits, version })
  servers.push(server)
  const change = (to: string): void => {
    state.page = page(to)
    version[0]!++
  }
  return { ...server, state, change, counts: () => meter.read()['http.requests'] ?? 0 }
}

/** A connection on which `ask` resolves to the next `bytes` after it has sent `text`. */
async function open(port: number) {
  const socket = connect(port, address).setNoDelay()
  sockets.push(socket)
  await once(socket, 'connect')
  let received = Buffer.alloc(0)
  let arrived = (): void => {}
  socket.on('data', (bytes: Buffer) => {
    received = Buffer.concat([received, bytes])
    arrived()
  })
  const read = async (bytes: number): Promise<string> => {
    while (received.length < bytes) await new Promise<void>(resolve => (arrived = resolve))
    const text = received.toString('latin1', 0, bytes)
    received = received.subarray(bytes)
    return text
  }
  const ask = (text: string, bytes: number): Promise<string> => {
    socket.write(text)
    return read(bytes)
  }
  return { socket, read, ask }
}

/** With every field that has a meaning for the pipeline or the connection. */
const fieldLines = [
  'Accept-Encoding: gzip, br',
  'accept-encoding: gzip',
  'Accept-Encoding:',
  'If-None-Match: "a"',
  'If-None-Match: *',
  'if-none-match: W/"b"\t',
  'Range: bytes=0-1',
  'If-Range: "a"',
  'If-Match: "a"',
  'Connection: keep-alive',
  'connection: Keep-Alive',
  'Content-Length: 0',
  'Accept: a/b',
  'X-Range: a',
  'Cookie: a=b',
  'User-Agent: \xe4',
  'TE: trailers',
  'Hosts: c',
  'Upgrade: h2c',
]

const request = (target = '/', more = ''): string => `GET ${target} HTTP/1.1\r\nHost: a.inxt\r\n${more}\r\n`
const responseTo = (text: string, more = ''): string =>
  `HTTP/1.1 200 OK\r\nContent-Length: ${text.length}\r\n${more}\r\n${text}`

suite('ready responses', { skip: nativeHttp() === undefined }, () => {
  test('have equal responses, which are all counted, until something changes', async () => {
    const { port, state, change, counts } = await serve('one')
    const { ask } = await open(port)
    const [one, two] = [responseTo('one'), responseTo('two')]
    for (let i = 0; i < 300; i++) assert.equal(await ask(request(), one.length), one)
    assert.ok(state.handled < 200, `${state.handled} of 300 passed the handler`)
    assert.equal(state.handled + counts(), 300)
    change('two')
    assert.equal(await ask(request(), two.length), two)
  })

  test('go on after any other request', async () => {
    const { port, state } = await serve('one')
    const { ask, read, socket } = await open(port)
    const one = responseTo('one')
    const repeat = async (): Promise<void> => {
      for (let i = 0; i < 40; i++) assert.equal(await ask(request(), one.length), one)
    }
    const others: readonly (readonly [text: string, response: string])[] = [
      [request('/other'), responseTo('GET /other')],
      [request() + request('/b') + request(), one + responseTo('GET /b') + one],
      ['POST /c HTTP/1.1\r\nHost: a.inxt\r\nContent-Length: 3\r\n\r\nabc', responseTo('POST /c')],
    ]
    for (const [text, response] of others) {
      await repeat()
      assert.equal(await ask(text, response.length), response)
      await repeat()
      // In two parts.
      socket.write(text.slice(0, 9))
      await new Promise(resolve => setImmediate(resolve))
      assert.equal(await ask(text.slice(9), response.length), response)
    }
    assert.ok(state.handled < 240)
    await repeat()
    const last = responseTo('one', 'Connection: close\r\n')
    socket.write(request('/', 'Connection: close\r\n'))
    assert.equal(await read(last.length), last)
    await once(socket, 'close')
  })

  test('belong to all requests for which the pipeline gives the same response', async () => {
    const version = new Int32Array(1)
    const pages = new Map<string, IngressResponse>()
    let handled = 0
    const answerTo = (request: IngressRequest): IngressResponse => {
      const key = requestKey(request)
      if (key === undefined) return { ...page('not reusable'), isReusable: false }
      const response = pages.get(key) ?? page(key)
      pages.set(key, response)
      return response
    }
    const ingress = (request: IngressRequest): IngressResponse => {
      handled++
      return answerTo(request)
    }
    const server = await serveHttp({
      address,
      port: 0,
      ingress,
      log: silentLog,
      meter: createMeter(),
      version,
    })
    servers.push(server)
    const { ask } = await open(server.port)
    const { next: random } = seededRandom(7)
    const asked = 1500
    for (let i = 0; i < asked; i++) {
      const lines = fieldLines.filter(() => random() < 0.12)
      const host = random() < 0.5 ? 'Host: a.inxt' : 'host:  b.inxt '
      lines.splice(Math.floor(random() * lines.length), 0, host)
      const start = `${random() < 0.8 ? 'GET' : 'HEAD'} /${random() < 0.5 ? '' : 'b?c'} HTTP/1.1`
      const text = [start, ...lines].join('\r\n')
      const head = parseHead(text, 100)
      const expected = answerTo({ ...head, secure: false } as unknown as IngressRequest).body as Uint8Array
      const fields = `HTTP/1.1 200 OK\r\nContent-Length: ${expected.length}\r\n\r\n`
      const response = fields + (head.method === 'HEAD' ? '' : Buffer.from(expected).toString('latin1'))
      assert.equal(await ask(`${text}\r\n\r\n`, response.length), response, text)
    }
    assert.ok(handled < asked * 0.9, `${handled} of ${asked} passed the handler`)
  })

  test('are not sent for an invalid request', async () => {
    const { port } = await serve('one')
    const invalid = [
      'Host: b.inxt',
      'X : a',
      'X y: a',
      'X',
      ': a',
      'X: a\x01',
      'X: a\n',
      'X: a\r',
      ' X: a',
      'Content-Length: x',
      'Transfer-Encoding: x',
      'Connection: host',
    ]
    for (const line of invalid) {
      const { ask } = await open(port)
      for (let i = 0; i < 4; i++) await ask(request(), responseTo('one').length)
      assert.match(await ask(request('/', `${line}\r\n`), 12), /^HTTP\/1.1 [45]/, JSON.stringify(line))
    }
  })

  test('lose nothing when the client reads late', async () => {
    const text = 'x'.repeat(30_000)
    const { port } = await serve(text)
    const { ask, read, socket } = await open(port)
    const response = responseTo(text)
    for (let i = 0; i < 20; i++) await ask(request(), response.length)
    socket.pause()
    const count = 500
    for (let i = 0; i < count; i++) {
      socket.write(request())
      await new Promise(resolve => setImmediate(resolve))
    }
    socket.resume()
    for (let i = 0; i < count; i++) assert.ok((await read(response.length)) === response, `response ${i}`)
  })

  test('count for the rate limit and for the maximum of a connection', async () => {
    const limited = await serve('one', { requestsPerLocalClientPerS: 50 })
    const { ask } = await open(limited.port)
    const startedAt = performance.now()
    let sent = 0
    while ((await ask(request(), responseTo('one').length)).startsWith('HTTP/1.1 200')) sent++
    assert.ok(sent >= 50 && sent <= 51 + (performance.now() - startedAt) / 20, `${sent} responses`)

    // What was paid for in advance is given back at the end of a connection.
    const unused = await serve('one', { requestsPerLocalClientPerS: 50 })
    let [isLimited, answered] = [false, 0]
    while (!isLimited) {
      const connection = await open(unused.port)
      for (let i = 0; i < 4 && !isLimited; i++) {
        isLimited = !(await connection.ask(request(), responseTo('one').length)).startsWith('HTTP/1.1 200')
        if (!isLimited) answered++
      }
      connection.socket.end()
      await once(connection.socket, 'close')
    }
    assert.ok(answered >= 48, `${answered} responses`)

    const short = await serve('one', { requestsPerConnectionMax: 100 })
    const { socket, read } = await open(short.port)
    const closed = once(socket, 'close')
    for (let i = 0; i < 99; i++) {
      socket.write(request())
      await read(responseTo('one').length)
    }
    socket.write(request())
    assert.match(await read(responseTo('one', 'Connection: close\r\n').length), /Connection: close/)
    await closed
  })

  test('end when the client or the server closes the connection', async () => {
    const server = await serve('one')
    const [first, second] = [await open(server.port), await open(server.port)]
    const one = responseTo('one')
    for (const { ask } of [first, second]) for (let i = 0; i < 40; i++) await ask(request(), one.length)
    first.socket.end()
    await once(first.socket, 'close')
    const closed = once(second.socket, 'close')
    await server.close(10_000)
    await closed
  })
})
