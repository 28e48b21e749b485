import assert from 'node:assert/strict'
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { afterEach, describe, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { realClock } from '../../base/io/clock.ts'
import { eventually } from '../../base/io/eventually.ts'
import { createMeter } from '../../base/meter.ts'
import { frame, frameTypes, integers, preface, settings, settingsFrame } from '../http2/frames.ts'
import { Encoder } from '../http2/hpack.ts'
import { createTestIngress } from '../transcripts/testing-sites.ts'
import { clientOf, createServerContext } from './client-limits.ts'
import { defaultLimits } from './http-limits.ts'
import { Http2Connection } from './http2-connection.ts'
import { bigContent, dial, ingressOf, start, stopAll } from './testing-server.ts'

afterEach(stopAll)

describe('HTTP/2 connections', () => {
  const big = 32 * 1024 * 1024
  const greet = async (port: number, windowBytes: number): Promise<Socket> => {
    const socket = dial(port)
    const open = frame(frameTypes.windowUpdate, 0, 0, integers(Math.max(1, windowBytes)))
    socket.write(Buffer.concat([preface, settingsFrame({ [settings.initialWindowSize]: windowBytes }), open]))
    return socket
  }
  const fields = new Encoder().encode({
    fields: [
      [':method', 'GET'],
      [':scheme', 'http'],
      [':path', '/big'],
      [':authority', 'welcome.inxt'],
    ],
  })

  test('a client that opens many streams and reads nothing costs limited memory, and is disconnected', async () => {
    const { content, state } = bigContent(big)
    const { port, counts } = await start(ingressOf({ content }), { idleTimeoutMs: 200 })
    const socket = await greet(port, 0x7000_0000)
    socket.pause()
    for (let id = 1; id < 60; id += 2) socket.write(frame(frameTypes.headers, 5, id, fields))
    await state.closed
    assert.ok(state.sent < big, `${state.sent} bytes were pulled`)
    assert.ok((counts()['http.slow'] ?? 0) >= 1)
  })

  test('requests that arrive within one turn get no more unsent responses than the limit', async () => {
    const response = {
      status: 304,
      fields: [['ETag', 'x'.repeat(2000)] as const],
      body: undefined,
      sizeBytes: 0,
    }
    const context = createServerContext({
      ingress: () => response,
      log: console as never,
      meter: createMeter(),
      limits: defaultLimits,
      clock: realClock,
    })
    const unread = new Duplex({ read() {}, write() {} })
    const socket = Object.assign(unread, { destroySoon() {} }) as Socket
    new Http2Connection(
      context,
      socket,
      clientOf(context, { address: '127.0.0.1', isForwarder: false }, true),
    )
    socket.emit('data', Buffer.concat([preface, settingsFrame({})]))
    for (let id = 1; id < 4000 && !socket.isPaused(); id += 2)
      socket.emit('data', frame(frameTypes.headers, 5, id, fields))
    await setImmediate()
    assert.ok(
      socket.writableLength > 2000 && socket.writableLength < 1024 * 1024,
      `${socket.writableLength} bytes`,
    )
    socket.destroy()
  })

  test('a body in memory becomes frames only as fast as the socket accepts them', async () => {
    const body = new Uint8Array(256 * 1024 * 1024)
    const whole = { status: 200, fields: [], body, sizeBytes: body.length }
    const { port, counts } = await start(async () => whole, { idleTimeoutMs: 100 })
    const before = process.memoryUsage().rss
    const socket = await greet(port, 0x7000_0000)
    socket.pause()
    socket.write(frame(frameTypes.headers, 5, 1, fields))
    await eventually('the client counts as slow', () => counts()['http.slow'] === 1)
    assert.ok(process.memoryUsage().rss - before < 64 * 1024 * 1024)
  })

  test('large responses on one connection take turns', async () => {
    const body = new Uint8Array(8 * 1024 * 1024)
    const { port } = await start(async () => ({ status: 200, fields: [], body, sizeBytes: body.length }))
    const socket = await greet(port, 0x7000_0000)
    socket.write(Buffer.concat([1, 3].map(id => frame(frameTypes.headers, 5, id, fields))))
    const received = new Map<number, number>()
    let [rest, gapMax] = [Buffer.alloc(0), 0]
    socket.on('data', (bytes: Buffer) => {
      rest = Buffer.concat([rest, bytes])
      while (rest.length >= 9 && rest.length >= 9 + rest.readUIntBE(0, 3)) {
        const [length, type, id] = [rest.readUIntBE(0, 3), rest[3], rest.readUInt32BE(5)]
        rest = rest.subarray(9 + length)
        if (type !== frameTypes.data) continue
        received.set(id, (received.get(id) ?? 0) + length)
        gapMax = Math.max(gapMax, Math.abs((received.get(1) ?? 0) - (received.get(3) ?? 0)))
      }
    })
    const sum = (): number => [...received.values()].reduce((all, one) => all + one, 0)
    await eventually('both are complete', () => sum() === 2 * body.length)
    assert.ok(gapMax <= 512 * 1024, `one was ${gapMax} bytes ahead`)
  })

  test('a client that never opens its window costs little, and is disconnected', async () => {
    const { content, state } = bigContent(big)
    const { port, counts } = await start(ingressOf({ content }), { idleTimeoutMs: 100, keepAliveMs: 100 })
    const socket = await greet(port, 0)
    for (let id = 1; id < 60; id += 2) socket.write(frame(frameTypes.headers, 5, id, fields))
    socket.resume()
    await new Promise<void>(resolve => socket.once('close', () => resolve()))
    assert.ok(state.sent <= 30 * 64 * 1024, `${state.sent} bytes were pulled`)
    assert.equal(counts()['http.slow'], 1)
  })

  test('an incomplete preface ends the connection', async () => {
    const { port } = await start(createTestIngress(), { headTimeoutMs: 80 })
    const socket = dial(port)
    socket.write('PRI * HT')
    await new Promise<void>(resolve => socket.once('close', () => resolve()).resume())
  })

  test('a connection whose requests all end between two checks is not idle', () => {
    let now = 0
    const meter = createMeter()
    const context = createServerContext({
      ingress: () => ({ status: 204, fields: [], body: undefined, sizeBytes: 0 }),
      log: console as never,
      meter,
      limits: defaultLimits,
      clock: { ...realClock, now: () => now },
    })
    const socket = new Duplex({ read() {}, write() {} }) as Socket
    const client = clientOf(context, { address: '127.0.0.1', isForwarder: false }, true)
    const connection = new Http2Connection(context, socket, client)
    socket.emit('data', Buffer.concat([preface, settingsFrame({})]))
    for (let id = 1; id < 20; id += 2) {
      socket.emit('data', frame(frameTypes.headers, 5, id, fields))
      connection.checkTimeouts((now += defaultLimits.keepAliveMs / 2))
    }
    assert.equal(meter.read()['http.idle'], undefined)
    connection.checkTimeouts(now + defaultLimits.keepAliveMs)
    assert.equal(meter.read()['http.idle'], 1)
    socket.destroy()
  })

  test('an idle connection gets a GOAWAY', async () => {
    const { port, counts } = await start(createTestIngress(), { keepAliveMs: 60 })
    const socket = await greet(port, 65_535)
    socket.write(frame(frameTypes.settings, 1, 0, Buffer.alloc(0)))
    const parts: Buffer[] = []
    socket.on('data', (part: Buffer) => parts.push(part))
    await new Promise<void>(resolve => socket.once('close', () => resolve()))
    assert.ok(Buffer.concat(parts).includes(frame(frameTypes.goaway, 0, 0, integers(0x7fff_ffff, 0))))
    assert.ok((counts()['http.idle'] ?? 0) >= 1)
  })
})
