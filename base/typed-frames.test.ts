import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { test } from 'node:test'
import { encodeFrame, readFrames } from './typed-frames.ts'

const read = (parts: Buffer[], bytesMax: number) =>
  Readable.from(readFrames(Readable.from(parts), bytesMax)).toArray()

test('frames are read whole, however the stream is divided', async () => {
  const bytes = Buffer.concat([encodeFrame(1, 'first'), encodeFrame(2), encodeFrame(3, Buffer.from('last'))])
  for (let size = 1; size <= bytes.length; size++) {
    const count = Math.ceil(bytes.length / size)
    const parts = Array.from({ length: count }, (_, i) => bytes.subarray(i * size, (i + 1) * size))
    const frames = (await read(parts, 10)).map(([kind, content]) => `${kind} ${content}`)
    assert.deepEqual(frames, ['1 first', '2 ', '3 last'])
  }
})

test('a frame above the limit is refused by its head', async () => {
  await assert.rejects(read([encodeFrame(1, 'first').subarray(0, 5)], 9), { code: 'bytes/too-large' })
})
