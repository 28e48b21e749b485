// One stream of an HTTP/2 connection never ends or blocks another. The test is the client, and moves the clock.

import assert from 'node:assert/strict'
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { describe, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { realClock } from '../../base/io/clock.ts'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import {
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
import { collect } from '../semantics/body.ts'
import { bytesResponse, type Handler } from '../semantics/message.ts'
import { clientOf, createServerContext, type ServerContext } from './client-limits.ts'
import { defaultLimits, type HttpLimits } from './http-limits.ts'
import { Http2Connection } from './http2-connection.ts'
import { aborted } from './testing-server.ts'

const kib = 1024
const mib = 1024 * kib
const video = Buffer.alloc(8 * mib)

const ingress: Handler = async ({ target, body, signal }) => {
  if (target === '/video') return bytesResponse(200, [], video)
  if (target === '/waits') await aborted(signal)
  await collect(body, mib)
  return bytesResponse(200, [], Buffer.from('done'))
}

const serverWith = (limits: Partial<HttpLimits> = {}): ServerContext =>
  createServerContext({
    ingress,
    log: silentLog,
    meter: createMeter(),
    limits: { ...defaultLimits, ...limits },
    clock: { ...realClock, now: () => 0 },
  })

async function settle(): Promise<void> {
  for (let turn = 0; turn < 5; turn++) await setImmediate()
}

function connect({ context = serverWith(), connectionBytes = 64 * mib, address = '192.0.2.1' } = {}) {
  const seen = { reset: [] as number[], complete: [] as number[], uploadWindow: 65_535 }
  let unparsed = Buffer.alloc(0)
  const socket = new Duplex({
    read() {},
    write(bytes: Buffer, _, done) {
      unparsed = Buffer.concat([unparsed, bytes])
      while (unparsed.length >= headBytes && unparsed.length >= headBytes + unparsed.readUIntBE(0, 3)) {
        const [type, stream] = [unparsed[3], unparsed.readUInt32BE(5)]
        if (type === frameTypes.rstStream) seen.reset.push(stream)
        if (type === frameTypes.data && unparsed[4]! & flags.endStream) seen.complete.push(stream)
        if (type === frameTypes.windowUpdate && stream === 0)
          seen.uploadWindow += unparsed.readUInt32BE(headBytes)
        unparsed = unparsed.subarray(headBytes + unparsed.readUIntBE(0, 3))
      }
      done()
    },
  }) as Socket
  const connection = new Http2Connection(
    context,
    socket,
    clientOf(context, { address, isForwarder: false }, true),
  )
  const send = (...frames: Uint8Array[]): void => void socket.emit('data', Buffer.concat(frames))
  const open = (stream: number, bytes: number): void =>
    send(frame(frameTypes.windowUpdate, 0, stream, integers(bytes)))
  send(preface, settingsFrame({ [settings.initialWindowSize]: 128 * kib }))
  open(0, connectionBytes - 65_535)
  const encoder = new Encoder()
  let [lastStream, now] = [-1, 0]

  function request(method: string, path: string): number {
    const fields = Object.entries({
      ':method': method,
      ':scheme': 'https',
      ':path': path,
      ':authority': 'shop',
    })
    const marks = flags.endHeaders | (method === 'GET' ? flags.endStream : 0)
    lastStream += 2
    send(frame(frameTypes.headers, marks, lastStream, encoder.encode({ fields })))
    return lastStream
  }

  async function upload(stream: number, count: number, frameBytes = 16 * kib): Promise<void> {
    await settle()
    for (let i = 0; i < count && !seen.reset.includes(stream); i++) {
      if (seen.uploadWindow < frameBytes || i % 100 === 99) await settle()
      assert.ok(seen.uploadWindow >= frameBytes, 'the window of the connection is used up')
      seen.uploadWindow -= frameBytes
      send(frame(frameTypes.data, 0, stream, Buffer.alloc(frameBytes)))
    }
    await settle()
  }

  async function finish(stream: number): Promise<void> {
    send(frame(frameTypes.data, flags.endStream, stream, Buffer.alloc(0)))
    await settle()
  }

  async function pass(seconds: number, eachSecond: () => void = () => {}): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      eachSecond()
      await settle()
      connection.checkTimeouts((now += 1000))
    }
    await settle()
  }
  return { request, upload, finish, pass, send, open, seen, socket }
}

describe('the time limits of HTTP/2 streams', () => {
  for (const [name, method, path, bytesPerS] of [
    ['a paused download', 'GET', '/video', 0],
    ['a download below the minimum rate', 'GET', '/video', 100],
    ['a stalled upload', 'POST', '/', 0],
  ] as const)
    test(`${name} is reset alone`, async () => {
      const { request, pass, open, seen, socket } = connect()
      request('GET', '/waits')
      const slow = request(method, path)
      const read = () => bytesPerS > 0 && open(slow, bytesPerS)
      await pass(25, read)
      assert.deepEqual(seen.reset, [])
      await pass(10, read)
      assert.deepEqual(seen.reset, [slow])
      const later = request('GET', '/')
      await pass(1)
      assert.ok(seen.complete.includes(later) && !socket.destroyed)
    })

  test('a busy download does not keep a paused one open, and a form may wait for its handler', async () => {
    const { request, pass, open, seen, socket } = connect()
    const [paused, busy] = [request('GET', '/video'), request('GET', '/video')]
    request('POST', '/waits')
    await pass(120, () => open(busy, 1000))
    assert.deepEqual([seen.reset, socket.destroyed], [[paused], false])
  })

  test('a response may wait for its turn on a slow connection, but not on one below the minimum rate', async () => {
    const { request, pass, open, seen } = connect({ connectionBytes: 65_536 })
    const streams = [request('GET', '/video'), request('GET', '/video')]
    for (const stream of streams) open(stream, 8 * mib)
    await pass(150, () => open(0, 600))
    assert.deepEqual(seen.reset, [])
    await pass(125, () => open(0, 100))
    assert.deepEqual(seen.reset.toSorted(), streams)
  })

  test('a response outlasts a paused one that holds the window of the connection', async () => {
    const { request, pass, open, seen } = connect({ connectionBytes: 128 * kib })
    const paused = request('GET', '/video')
    await pass(1)
    const page = request('GET', '/')
    await pass(35)
    open(0, 128 * kib)
    await pass(1)
    assert.deepEqual([seen.reset, seen.complete], [[paused], [page]])
  })

  test('an upload may wait for another, which is always in the middle of a frame', async () => {
    const { request, pass, send, finish, seen } = connect()
    const streams = [request('POST', '/'), request('POST', '/')]
    const data = frame(frameTypes.data, 0, streams[0]!, Buffer.alloc(1000))
    send(data.subarray(0, 500))
    await pass(100, () => send(data.subarray(500), data.subarray(0, 500)))
    send(data.subarray(500))
    for (const stream of streams) await finish(stream)
    assert.deepEqual([seen.reset, seen.complete], [[], streams])
  })

  test('a limit on the whole body resets only its stream', async () => {
    const { request, pass, send, seen, socket } = connect({ context: serverWith({ bodyTimeoutMs: 5000 }) })
    request('GET', '/waits')
    const slow = request('POST', '/')
    await pass(8, () => send(frame(frameTypes.data, 0, slow, Buffer.alloc(1000))))
    assert.deepEqual([seen.reset, socket.destroyed], [[slow], false])
  })

  test('a client that stops in the middle of a frame is disconnected', async () => {
    // Its upload is reset, and the connection then ends like any idle one.
    const { request, pass, send, socket } = connect({ context: serverWith({ keepAliveMs: 15_000 }) })
    send(frame(frameTypes.data, 0, request('POST', '/'), Buffer.alloc(1000)).subarray(0, 500))
    await pass(70)
    assert.ok(socket.destroyed)
  })
})

describe('HTTP/2 uploads that nobody reads yet', () => {
  test('leave the window of the connection to others', async () => {
    const { request, upload, finish, seen } = connect()
    for (let i = 0; i < 20; i++) await upload(request('POST', '/waits'), 16)
    const form = request('POST', '/')
    await upload(form, 10)
    await finish(form)
    assert.deepEqual([seen.reset, seen.complete], [[], [form]])
  })

  for (const [frames, count, frameBytes] of [
    ['large frames', 16, 16 * kib],
    ['frames of one byte', 1000, 1],
  ] as const)
    test(`share the limit on memory, with ${frames} on many connections`, async () => {
      const context = serverWith({ waitingBytesMax: 4 * mib })
      const clients = Array.from({ length: 10 }, () => connect({ context }))
      for (const { request, upload } of clients)
        for (let i = 0; i < 5; i++) await upload(request('POST', '/waits'), count, frameBytes)
      const kept = 50 - clients.flatMap(({ seen }) => seen.reset).length
      assert.ok(kept >= 10 && kept <= 12, `${kept} uploads of 256 KiB are in memory`)
      assert.ok(clients.every(({ socket }) => !socket.destroyed))

      const other = connect({ context, address: '192.0.2.2' })
      await other.upload(other.request('POST', '/waits'), 16)
      assert.deepEqual(other.seen.reset, [])
      const { request, upload, finish, seen } = clients[0]!
      const form = request('POST', '/')
      await upload(form, 8)
      await finish(form)
      assert.deepEqual(seen.complete, [form])

      for (const { socket } of [...clients, other]) socket.destroy()
      await settle()
      assert.ok(context.unsentBytes.acquire('192.0.2.3', 4 * mib), 'all memory is returned')
    })
})
