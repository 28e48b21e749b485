// The order of the bytes on an HTTP/2 connection. Its socket completes a write only when the test reads.

import assert from 'node:assert/strict'
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { describe, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { realClock } from '../../base/io/clock.ts'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import {
  codes,
  flags,
  frame,
  frameTypes,
  headBytes,
  integers,
  preface,
  settings,
  settingsFrame,
} from '../http2/frames.ts'
import { Encoder } from '../http2/hpack.ts'
import type { Field, IngressResponse } from '../semantics/message.ts'
import { clientOf, createServerContext } from './client-limits.ts'
import { defaultLimits } from './http-limits.ts'
import { Http2Connection } from './http2-connection.ts'

const kib = 1024
const mib = 1024 * kib

interface Resource {
  readonly priority?: string
  /** Weight of an exclusive dependency, as Chromium sends it. */
  readonly weight?: number
  readonly type?: string
  readonly sizeBytes?: number
  readonly body?: AsyncIterable<Uint8Array>
}

const dependency = (weight: number): Uint8Array => Uint8Array.of(0x80, 0, 0, 0, weight - 1)
const update = (stream: number, text: string): Buffer =>
  frame(frameTypes.priorityUpdate, 0, 0, Buffer.concat([integers(stream), Buffer.from(text)]))

async function* chunks(count: number, sizeBytes: number): AsyncGenerator<Uint8Array> {
  for (let i = 0; i < count; i++) yield new Uint8Array(sizeBytes)
}

function visit({
  windowBytes = 1024 * mib,
  connectionBytes = 1024 * mib,
  isForwarder = false,
  highWaterMark = 64 * kib,
} = {}) {
  const responses: IngressResponse[] = []
  const ended: string[] = []
  const names = new Map<number, string>()
  const context = createServerContext({
    ingress: () => responses.shift()!,
    onResponse: name => void ended.push(name),
    log: silentLog,
    meter: createMeter(),
    limits: defaultLimits,
    // Passing time would refill the flood budget.
    clock: { ...realClock, now: () => 0 },
  })
  const writes: [bytes: Buffer, done: () => void][] = []
  const socket = new Duplex({
    highWaterMark,
    read() {},
    write: (bytes, _, done) => writes.push([bytes, done]),
  }) as Socket
  new Http2Connection(context, socket, clientOf(context, { address: '127.0.0.1', isForwarder }, true))
  const send = (...frames: Uint8Array[]): void => void socket.emit('data', Buffer.concat(frames))
  send(preface, settingsFrame({ [settings.initialWindowSize]: windowBytes }))
  send(frame(frameTypes.windowUpdate, 0, 0, integers(connectionBytes - 65_535)))
  const encoder = new Encoder()

  function request(
    name: string,
    { priority, weight, type = 'text/plain', sizeBytes = 200 * kib, body }: Resource,
  ): number {
    const stream = 2 * names.size + 1
    names.set(stream, name)
    const content = body ? { body, sizeBytes: undefined } : { body: new Uint8Array(sizeBytes), sizeBytes }
    responses.push({ status: 200, fields: [['Content-Type', type]], ...content })
    const fields: Field[] = [
      [':method', 'GET'],
      [':scheme', 'https'],
      [':path', '/'],
      [':authority', name],
    ]
    if (priority !== undefined) fields.push(['priority', priority])
    const block = Buffer.concat([...(weight ? [dependency(weight)] : []), encoder.encode({ fields })])
    send(
      frame(
        frameTypes.headers,
        flags.endHeaders | flags.endStream | (weight ? flags.priority : 0),
        stream,
        block,
      ),
    )
    return stream
  }

  /** Reads until the server is silent, or `bytesMax` have arrived. `order` names each run of one response. */
  async function read(bytesMax = Number.POSITIVE_INFINITY) {
    const order: string[] = []
    const bytesOf: Record<string, number> = {}
    for (let total = 0; total < bytesMax;) {
      for (let turn = 0; turn < 3; turn++) await setImmediate()
      if (writes.length === 0) break
      const [bytes, done] = writes.shift()!
      for (let at = 0; at < bytes.length; at += headBytes + bytes.readUIntBE(at, 3)) {
        const [length, name] = [bytes.readUIntBE(at, 3), names.get(bytes.readUInt32BE(at + 5))!]
        if (bytes[at + 3] !== frameTypes.data || length === 0) continue
        if (order.at(-1) !== name) order.push(name)
        bytesOf[name] = (bytesOf[name] ?? 0) + length
        total += length
      }
      done()
    }
    return { order: order.join(' '), bytesOf }
  }
  return { request, send, read, ended, socket }
}

describe('the order of HTTP/2 responses', () => {
  const cases: [title: string, resources: Record<string, Resource>, order: RegExp][] = [
    [
      'follows the Priority field',
      { a: { priority: 'u=5' }, b: { priority: 'i' }, c: { priority: 'u=1' } },
      /^c b a$/,
    ],
    [
      'follows the weights of Chromium',
      { a: { weight: 147 }, b: { weight: 147 }, c: { weight: 256 } },
      /^c a b$/,
    ],
    ['is that of the requests at equal urgency', { a: { priority: 'u=2' }, b: { priority: 'u=2' } }, /^a b$/],
    ['alternates if they are incremental', { a: { priority: 'i' }, b: { priority: 'i' } }, /^a b a b a b/],
    [
      'follows the content type without a signal',
      {
        a: { type: 'image/png' },
        b: {},
        c: { type: 'text/javascript' },
        d: { type: 'text/css' },
        e: { type: 'text/html; charset=utf-8' },
      },
      /^e d c b a$/,
    ],
    [
      'prefers a signal to the content type',
      { a: { type: 'text/css', priority: 'u=4' }, b: { type: 'image/png', priority: 'u=1' } },
      /^b a$/,
    ],
    [
      'takes a missing field for the default if the client states priorities, as Firefox does',
      {
        a: { type: 'text/javascript' },
        b: { type: 'text/css', priority: 'u=2' },
        c: { type: 'text/css' },
        d: { priority: 'u=4' },
      },
      /^b a c d$/,
    ],
    [
      'holds between the chunks of a stream',
      { a: { priority: 'u=4' }, b: { priority: 'u=1', body: chunks(300, 1000) } },
      /^b a$/,
    ],
  ]
  for (const [title, resources, order] of cases)
    test(title, async () => {
      const { request, read } = visit()
      for (const [name, resource] of Object.entries(resources)) request(name, resource)
      assert.match((await read()).order, order)
    })

  test('lets a later request overtake', async () => {
    const { request, read } = visit()
    request('a', { priority: 'u=3' })
    await read(1)
    request('b', { priority: 'u=1' })
    assert.equal((await read()).order, 'b a')
  })

  test('remembers the Priority field of a page that was sent at once', async () => {
    const { request, read } = visit()
    request('page', { priority: 'u=0, i', sizeBytes: 100 })
    await read()
    request('a', { type: 'text/javascript' })
    request('b', { type: 'text/css' })
    assert.equal((await read()).order, 'a b')
  })

  test('changes with PRIORITY, and with PRIORITY_UPDATE before or after the request', async () => {
    const { request, read, send } = visit()
    const [, b, c] = ['a', 'b', 'c'].map(name => request(name, { weight: 147 }))
    await read(1)
    send(frame(frameTypes.priority, 0, b!, dependency(183)), update(c!, 'u=1'), update(c! + 2, 'u=0'))
    request('d', { priority: 'u=7' })
    assert.equal((await read()).order, 'd c b a')
  })

  test('puts server-sent events first, until they are long', async () => {
    const { request, read, send } = visit()
    request('data', { priority: 'u=4', sizeBytes: mib })
    const body = chunks(200, 16 * kib)
    const events = request('events', { priority: 'u=4', type: 'text/event-stream', body })
    await read(1)
    send(update(events, 'u=4'))
    assert.equal((await read(mib / 2)).order, 'events')
    assert.match((await read(mib)).order, /^events data events data/)
  })

  test('is fair among the visitors of a load balancer', async () => {
    const { request, read, send } = visit({ isForwarder: true })
    request('a', { priority: 'u=7' })
    send(update(request('b', { priority: 'u=0' }), 'u=0'))
    assert.match((await read()).order, /^a b a b/)
  })
})

describe('no HTTP/2 response blocks another', () => {
  test('if its source is silent', async () => {
    async function* body(): AsyncGenerator<Uint8Array> {
      yield* chunks(1, 100 * kib)
      await new Promise(() => {})
    }
    const { request, read } = visit()
    request('a', { priority: 'u=0', body: body() })
    request('b', { priority: 'u=7' })
    assert.deepEqual((await read()).bytesOf, { a: 100 * kib, b: 200 * kib })
  })

  test('if its window is closed', async () => {
    const { request, read, send } = visit({ windowBytes: 200 * kib })
    const a = request('a', { priority: 'u=0', sizeBytes: 300 * kib })
    request('b', { priority: 'u=7' })
    assert.deepEqual((await read()).bytesOf, { a: 200 * kib, b: 200 * kib })
    send(frame(frameTypes.windowUpdate, 0, a, integers(mib)))
    assert.deepEqual((await read()).bytesOf, { a: 100 * kib })
  })

  test('if it is an urgent download, with or without a length', async () => {
    for (const content of [{ sizeBytes: 16 * mib }, { body: chunks(64, 256 * kib) }]) {
      const { request, read } = visit()
      request('download', { priority: 'u=0', ...content })
      if ('body' in content) await read(mib)
      request('picture', { priority: 'u=5', sizeBytes: mib })
      const { download, picture } = (await read(mib)).bytesOf
      assert.ok(Math.min(download!, picture!) > mib / 3, `${download} and ${picture} bytes`)
    }
  })

  test('if it is a video', async () => {
    const { request, read } = visit()
    request('video', { weight: 147, sizeBytes: 8 * mib })
    request('picture', { weight: 147 })
    request('style', { weight: 256 })
    assert.match((await read()).order, /^style (video )?picture video picture/)
  })

  test('if urgent ones keep the connection busy', async () => {
    const { request, read } = visit()
    request('least', { priority: 'u=7' })
    for (let i = 0; i < 20; i++) request('urgent', { priority: 'u=0' })
    assert.equal((await read(2 * mib)).order.slice(0, 19), 'urgent least urgent')
  })
})

for (const otherBytes of [0, 8 * kib])
  test(`responses go on when the connection's window opens beside ${otherBytes} other bytes`, async () => {
    const { request, read, send } = visit({ connectionBytes: 100 * kib })
    request('a', { priority: 'u=1' })
    request('b', { priority: 'u=2' })
    assert.deepEqual((await read()).bytesOf, { a: 100 * kib })
    const unknownType = 0xf0
    send(
      frame(frameTypes.windowUpdate, 0, 0, integers(mib)),
      frame(unknownType, 0, 0, Buffer.alloc(otherBytes)),
    )
    assert.deepEqual((await read()).bytesOf, { a: 100 * kib, b: 200 * kib })
  })

test('small responses join a pending write, up to the limit on unsent bytes', async () => {
  const { request, read, socket } = visit({ highWaterMark: 16 * kib })
  for (let i = 0; i < 50; i++) {
    request('a', { sizeBytes: 10 * kib })
    await setImmediate()
  }
  assert.equal(Math.floor(socket.writableLength / kib), 60)
  assert.deepEqual((await read()).bytesOf, { a: 500 * kib })
})

test('a waiting HTTP/2 response ends with its stream or its connection', async () => {
  const { request, read, send, ended, socket } = visit({ windowBytes: 10 })
  request('a', {})
  const b = request('b', { body: chunks(9, kib) })
  await read()
  send(frame(frameTypes.rstStream, 0, b, integers(codes.cancel)))
  await read()
  assert.deepEqual(ended, ['b'])
  socket.destroy()
  await read()
  assert.deepEqual(ended, ['b', 'a'])
})

test('resets of the server that exceed the flood limit close only their connection', async () => {
  async function* body(): AsyncGenerator<Uint8Array> {
    yield* chunks(1, 1)
    throw new Error('the origin has gone')
  }
  const { request, read, send, socket } = visit()
  socket.destroySoon = () => void socket.destroy()
  send(...Array.from({ length: 2000 }, () => update(1, 'u=1')))
  for (let i = 0; i < 100; i++) request('a', { body: body() })
  await read()
  assert.ok(socket.destroyed)
})
