import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FlowWindow } from './flow-control.ts'
import { flags, frame, frameTypes, headBytes, preface, settingsFrame } from './frames.ts'
import { Session } from './session.ts'

test('a window is reopened by halves, and a client cannot send more', () => {
  const allowance = new FlowWindow(100)
  assert.ok(allowance.take(70))
  assert.ok(!allowance.take(31), 'one more than is left')
  assert.equal(allowance.consume(49), 0, 'not half of it yet')
  assert.equal(allowance.consume(1), 50, 'all that was read until now')
  assert.ok(!allowance.take(81))
  assert.ok(allowance.take(80))
  assert.equal(allowance.consume(20), 0)
  assert.equal(allowance.consume(80), 100)
  assert.ok(allowance.take(100))
})

const kib = 1024

/** Returns the windows of `streams` uploads, of which the client sends and the handler reads all in each round. */
function windowsAfter(roundTripMs: number, roundMs: number, streams = 1): number[] {
  const limits = { streamsMax: 100, headBytesMax: 2000, fieldsMax: 20, discardedBytesMax: 0 }
  const sizes = { streamWindowBytes: 64 * kib, windowBytes: 1024 * kib }
  const session = new Session({ ...limits, ...sizes, flood: { burst: 200, perS: 100 } }, 0)
  const windows = new Map(Array.from({ length: streams }, (_, i) => [2 * i + 1, 64 * kib]))
  const ack = frame(frameTypes.settings, flags.ack, 0, Buffer.alloc(0))
  session.receive(Buffer.concat([preface, settingsFrame({}), ack]), roundTripMs)
  const post = Buffer.from('838684410161', 'hex')
  for (const id of windows.keys())
    session.receive(Buffer.from(frame(frameTypes.headers, flags.endHeaders, id, post)), roundTripMs)
  for (let round = 1; round <= 20; round++)
    for (const [id, bytes] of windows) {
      for (let sent = 0; sent < bytes; sent += 16 * kib) {
        const now = roundTripMs + roundMs * (round + sent / bytes)
        const [event] = session.receive(
          Buffer.from(frame(frameTypes.data, 0, id, Buffer.alloc(16 * kib))),
          now,
        )
        assert.equal(event?.kind, 'data')
        session.consumed(id, 16 * kib)
      }
      const updates = session.takeFrames().map(one => Buffer.from(one))
      const own = updates.filter(one => one[3] === frameTypes.windowUpdate && one.readUInt32BE(5) === id)
      windows.set(
        id,
        own.reduce((sum, one) => sum + one.readUInt32BE(headBytes), 0),
      )
    }
  return [...windows.values()]
}

test('the window of an upload grows only while it is the limit, up to a share of the connection', () => {
  assert.deepEqual(windowsAfter(100, 100), [1024 * kib])
  assert.deepEqual(windowsAfter(100, 100, 4), Array(4).fill(256 * kib))
  assert.deepEqual(windowsAfter(100, 100, 32), Array(32).fill(64 * kib))
  assert.deepEqual(windowsAfter(100, 1000), [64 * kib], 'a slow reader')
  assert.deepEqual(windowsAfter(1, 100), [64 * kib], 'a near client')
})
