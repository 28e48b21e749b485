import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { frame, frameTypes, headBytes, preface, settingsFrame } from './frames.ts'
import { Session } from './session.ts'

const options = {
  streamsMax: 4,
  streamWindowBytes: 100_000,
  windowBytes: 200_000,
  headBytesMax: 2000,
  fieldsMax: 20,
  discardedBytesMax: 100_000,
  flood: { burst: 200, perS: 100 },
}

const request = Buffer.from('8286844101610f', 'hex').subarray(0, 6)
const payload = fc.oneof(
  fc.uint8Array({ maxLength: 40 }),
  fc.constant(request),
  fc.constantFrom(0, 1, 4, 5, 6, 8).chain(length => fc.uint8Array({ minLength: length, maxLength: length })),
)
const frames = fc.array(
  fc.record({
    type: fc.constantFrom(...Object.values(frameTypes), 10),
    marks: fc.nat(255),
    stream: fc.constantFrom(0, 1, 1, 2, 3, 5, 7),
    payload,
  }),
  { maxLength: 40 },
)

test('fuzz: any frames in any chunks, with responses between them, give valid frames and no exception', async () => {
  await fc.assert(
    fc.property(frames, fc.nat(60), (list, cut) => {
      const session = new Session(options, 0)
      const input = Buffer.concat([
        preface,
        settingsFrame({}),
        ...list.map(({ type, marks, stream, payload: bytes }) => frame(type, marks, stream, bytes)),
      ])
      const requests = new Set<number>()
      for (let at = 0; at < input.length; at += cut + 1) {
        for (const event of session.receive(input.subarray(at, at + cut + 1), at)) {
          if (event.kind === 'data') session.consumed(event.stream, event.bytes.length)
          if (event.kind !== 'request') continue
          assert.ok(!requests.has(event.stream), 'a stream is begun once')
          requests.add(event.stream)
          session.respond(event.stream, { status: 200, fields: [] }, false)
          session.send(event.stream, new Uint8Array(20_000), true)
          session.done()
        }
        assert.ok(session.open <= options.streamsMax)
      }
      const out = Buffer.concat(session.takeFrames())
      let at = 0
      while (at < out.length) at += headBytes + out.readUIntBE(at, 3)
      assert.equal(at, out.length, 'what goes out is whole frames')
    }),
    { seed: 1, numRuns: 1500 },
  )
})

test('fuzz: bytes that are no frames give no exception', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), bytes => {
      const session = new Session(options, 0)
      session.receive(Buffer.concat([preface, settingsFrame({}), Buffer.from(bytes)]), 0)
      new Session(options, 0).receive(Buffer.from(bytes), 0)
    }),
    { seed: 1 },
  )
})
