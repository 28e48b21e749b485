import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { afterEach, describe, test } from 'node:test'
import * as v from 'valibot'
import { isFault } from '../../base/fault.ts'
import { eventually } from '../../base/io/eventually.ts'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import type { Handler } from '../semantics/message.ts'
import { serve } from '../serve-route.ts'
import { createTestIngress } from '../transcripts/testing-sites.ts'
import { serveHttp } from './server.ts'
import {
  address,
  bigContent,
  bodyOf,
  dial,
  get,
  ingressOf,
  last,
  pattern,
  raw,
  start,
  stopAll,
  waiting,
} from './testing-server.ts'

afterEach(stopAll)

describe('responses', () => {
  test('GET, HEAD and 304 have their exact fields', async () => {
    const { port } = await start(createTestIngress())
    await raw(port, get('/letters.txt', last)) // from here on it comes from memory, and says so
    const got = await raw(port, get('/letters.txt', last))
    assert.match(got, /^HTTP\/1\.1 200 OK\r\n/)
    assert.match(got, /\r\nContent-Length: 26\r\n/)
    assert.equal(bodyOf(got).toString(), 'abcdefghijklmnopqrstuvwxyz')
    assert.equal(got.match(/^Date: /gim)?.length, 1)
    const head = await raw(port, get('/letters.txt', last).replace('GET', 'HEAD'))
    assert.equal(
      head,
      got.slice(0, got.indexOf('\r\n\r\n') + 4).replace(/Date:.*\r\n/, /Date:.*\r\n/.exec(head)![0]),
    )
    const unchanged = await raw(port, get('/letters.txt', 'If-None-Match: "cid-letters"', last))
    assert.match(unchanged, /^HTTP\/1\.1 304 Not Modified\r\n/)
    assert.equal(bodyOf(unchanged).length, 0)
    assert.doesNotMatch(unchanged, /Content-Length|Transfer-Encoding/)
  })

  test('ranges have the exact bytes of the file', async () => {
    const sizeBytes = 300_001
    const { port } = await start(ingressOf({ content: bigContent(sizeBytes).content }))
    for (const [start, end] of [
      [0, 1],
      [65_535, 65_537],
      [100, 250_000],
      [300_000, 300_001],
    ] as const) {
      const got = await raw(port, get('/big', `Range: bytes=${start}-${end - 1}`, last))
      assert.match(got, new RegExp(`\r\nContent-Range: bytes ${start}-${end - 1}/${sizeBytes}\r\n`))
      assert.ok(bodyOf(got).equals(pattern(start, end)), `${start} to ${end}`)
    }
  })

  test('several ranges form one multipart body', async () => {
    const { port } = await start(ingressOf({ content: bigContent(300_000).content }))
    const got = await raw(port, get('/big', 'Range: bytes=70000-140000,5-9,-3', last))
    const boundary = /multipart\/byteranges; boundary=(\w+)/.exec(got)![1]!
    const [before, ...parts] = `\r\n${bodyOf(got).toString('latin1')}`.split(`\r\n--${boundary}`)
    assert.equal(before, '')
    assert.equal(parts.pop(), '--\r\n')
    const ranges = parts.map(part => {
      const [, first, final] = /Content-Range: bytes (\d+)-(\d+)\/300000\r\n/.exec(part)!
      const bytes = Buffer.from(part.slice(part.indexOf('\r\n\r\n') + 4), 'latin1')
      assert.ok(bytes.equals(pattern(Number(first), Number(final) + 1)))
      return `${first}-${final}`
    })
    assert.deepEqual(ranges, ['70000-140000', '5-9', '299997-299999'])
  })

  test('pipelined requests are answered in order, one at a time', async () => {
    let [now, most] = [0, 0]
    const world = createTestIngress()
    const { port } = await start(async request => {
      most = Math.max(most, ++now)
      const response = await world(request)
      now--
      return response
    })
    const paths = ['/letters.txt', '/style.css', '/', '/nowhere', '/letters.txt']
    const got = await raw(port, paths.map((path, i) => get(path, ...(i === 4 ? [last] : []))).join(''))
    assert.deepEqual(
      [...got.matchAll(/HTTP\/1\.1 (\d+)/g)].map(match => match[1]),
      ['200', '200', '200', '404', '200'],
    )
    assert.equal(most, 1)
  })
})

describe('persistent connections', () => {
  test('one is idle from its last response on', async () => {
    // Looks come every 50 ms, requests every few: no look ever meets an answer under way. On a busy machine this client
    // may pause for too long, so it tries again.
    await eventually('a connection in use stays open for longer than an idle one', async () => {
      const { port, counts } = await start(createTestIngress(), { keepAliveMs: 200 })
      const socket = dial(port)
      const startedAt = performance.now()
      const closed = once(socket, 'close').then(() => false)
      let isOpen = true
      while (isOpen && performance.now() - startedAt < 500) {
        socket.write(get('/letters.txt'))
        isOpen = await Promise.race([once(socket, 'data').then(() => true), closed])
      }
      await closed
      return isOpen && counts()['http.idle'] === 1
    })
  })
})

describe('uploads', () => {
  const own = `http://${address}`

  test('a body arrives complete; one that is too long is rejected with a reason', async () => {
    const bytesMax = 1024 * 1024
    const row = {
      method: 'POST',
      path: '/inxt/uploads',
      summary: 'Returns the hash of the body.',
      caller: 'anybody',
      body: 'application/vnd.ipld.car',
      bytesMax,
      response: v.unknown(),
    } as const
    const routes = serve(row, async ({ body }) => {
      const hash = createHash('sha256')
      for await (const chunk of body) hash.update(chunk)
      return { hash: hash.digest('hex') }
    })
    const { port } = await start(ingressOf({ routes }))
    const url = `${own}:${port}/inxt/uploads`
    const body = pattern(0, bytesMax)
    const good = await fetch(url, { method: 'POST', body })
    assert.equal(good.status, 200)
    assert.deepEqual(await good.json(), { hash: createHash('sha256').update(body).digest('hex') })
    const declared = await fetch(url, { method: 'POST', body: new Uint8Array(4 * bytesMax) })
    assert.equal(declared.status, 413)
    assert.equal(((await declared.json()) as { code: string }).code, 'bytes/too-large')
    const chunked = `POST /inxt/uploads HTTP/1.1\r\nHost: ${address}\r\n${last}\r\nTransfer-Encoding: chunked\r\n\r\n`
    const piece = `${(bytesMax + 1).toString(16)}\r\n${'a'.repeat(bytesMax + 1)}\r\n0\r\n\r\n`
    assert.match(await raw(port, chunked + piece), /^HTTP\/1\.1 413 /)
  })

  test('a client that expects a 100 response gets the rejection before it sends', async () => {
    const { port } = await start(createTestIngress())
    const send = (length: number): string =>
      [
        'POST /inxt/uploads/missing HTTP/1.1',
        `Host: ${address}`,
        'Expect: 100-continue',
        `Content-Length: ${length}`,
        '\r\n',
      ].join('\r\n')
    const refusal = await raw(port, send(5000))
    assert.match(refusal, /^HTTP\/1\.1 413 /)
    const socket = dial(port)
    socket.write(send(2))
    const [first] = await once(socket, 'data')
    assert.match(first.toString(), /^HTTP\/1\.1 100 Continue/)
    socket.write('{}')
    const [second] = await once(socket, 'data')
    assert.match(second.toString(), /^HTTP\/1\.1 200 OK/)
  })
})

describe('starting and stopping', () => {
  test('the Fault names a port in use', async () => {
    const { port } = await start(createTestIngress())
    const again = serveHttp({
      address,
      port,
      ingress: createTestIngress(),
      log: silentLog,
      meter: createMeter(),
    })
    await assert.rejects(
      again,
      error => isFault(error, 'net/port-taken') && error.message.includes(`${address}:${port}`),
    )
  })

  test('the Fault names an address that the machine does not have', async () => {
    const options = {
      address: '192.0.2.1',
      port: 0,
      ingress: createTestIngress(),
      log: silentLog,
      meter: createMeter(),
    }
    await assert.rejects(serveHttp(options), error => isFault(error, 'config/invalid'))
  })

  test('a response in progress finishes while the server stops, and is marked as the last', async () => {
    const gate = Promise.withResolvers<void>()
    const requested = Promise.withResolvers<void>()
    const world = createTestIngress()
    const { port, close } = await start(async request => {
      requested.resolve()
      await gate.promise
      return world(request)
    })
    const got = raw(port, get('/letters.txt'))
    await requested.promise
    const closed = close(10_000)
    gate.resolve()
    assert.match(await got, /\r\nConnection: close\r\n[\s\S]*xyz$/)
    await closed
  })

  test('a stop has a deadline', async () => {
    const requested = Promise.withResolvers<AbortSignal>()
    const { port, close } = await start(ingressOf({ content: waiting(requested.resolve) }))
    const got = raw(port, get('/slow'))
    await requested.promise
    await close(20)
    assert.equal(await got, '')
  })
})

describe('tunnels', () => {
  const tunnel: Handler = async request => {
    const fields = [['Upgrade', 'echo']] as const
    if (!request.fields.some(([, value]) => value === 'echo')) return { ...emptied, status: 404 }
    async function* loud(incoming: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
      for await (const part of incoming) yield Buffer.from(Buffer.from(part).toString().toUpperCase())
    }
    return { ...emptied, status: 101, fields, tunnel: loud }
  }
  const emptied = { fields: [], body: undefined, sizeBytes: 0 }
  const requestPage = get('/', 'Connection: Upgrade', 'Upgrade: echo')

  test('bytes after the request and later ones pass, and the end of one side ends both', async () => {
    const { port } = await start(tunnel, { lingerMs: 20 })
    const socket = dial(port)
    socket.write(`${requestPage}early `)
    let got = ''
    for await (const part of socket as AsyncIterable<Buffer>) {
      got += part.toString()
      if (got.endsWith('EARLY ')) socket.write('late')
      if (got.endsWith('LATE')) socket.end()
    }
    assert.match(
      got,
      /^HTTP\/1\.1 101 Switching Protocols\r\nUpgrade: echo\r\nConnection: Upgrade\r\n\r\nEARLY LATE$/,
    )
  })

  test('a tunnel accepts only what it can pass on', async () => {
    const { port } = await start(tunnel)
    const socket = dial(port)
    socket.write(requestPage)
    socket.pause()
    const chunk = Buffer.alloc(1024 * 1024, 'a')
    let written = 0
    while (written < 64 && socket.write(chunk)) written++
    for (; written < 64; written++) {
      const more = await Promise.race([
        new Promise<true>(resolve => socket.once('drain', () => resolve(true))),
        new Promise<false>(resolve =>
          AbortSignal.timeout(100).addEventListener('abort', () => resolve(false)),
        ),
      ])
      if (!more) break
      socket.write(chunk)
    }
    assert.ok(written < 32, `${written} MiB went in`)
  })
})
