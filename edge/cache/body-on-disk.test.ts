import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { concatBytes } from '../../base/bytes.ts'
import type { BodyPart } from '../../base/file-part.ts'
import { eventually } from '../../base/io/eventually.ts'
import { createBodyFiles } from '../io/body-files.ts'
import { BodyOnDisk } from './body-on-disk.ts'
import type { SharedBody } from './replayable-body.ts'
import { createTestCache } from './testing-cache.ts'

const folder = mkdtempSync(join(tmpdir(), 'inxt-body-files-'))
after(() => rmSync(folder, { recursive: true }))

const chunkBytes = 65_536
const chunks = 48
const whole = Uint8Array.from({ length: chunks * chunkBytes }, (_, i) => (i * 2_654_435_761) >>> 24)

/** `next` resolves when the next chunk may arrive. */
async function* arriving(next: () => Promise<void> = async () => {}): AsyncGenerator<Uint8Array> {
  for (let i = 0; i < chunks; i++) {
    await next()
    yield whole.slice(i * chunkBytes, (i + 1) * chunkBytes)
  }
}

/** Files are sent in full, except that each third one stops after 1000 bytes, as for a slow client. */
async function received(body: AsyncIterable<BodyPart>): Promise<{ bytes: Uint8Array; files: number }> {
  const parts: Uint8Array[] = []
  let files = 0
  for await (const part of body) {
    if (part instanceof Uint8Array) parts.push(part)
    else {
      const sent = concatBytes(
        part.parts.map(({ path, start, end }) => readFileSync(path).subarray(start, end)),
      )
      part.sentBytes = ++files % 3 === 0 ? 1000 : part.length
      parts.push(sent.slice(0, part.sentBytes))
    }
  }
  return { bytes: concatBytes(parts), files }
}

const open = (bytesMax = 2 * whole.length, remove = (): void => {}) =>
  createBodyFiles(bytesMax, folder, 0).open(whole.length, remove)!

describe('a body on the disk', () => {
  test('is complete for every reader, at any time', async () => {
    const body = new BodyOnDisk(arriving(), whole.length, open())
    const [start, end] = [100_001, 1_900_007]
    const early = [body.read(), body.read({ start, end }), body.read(undefined, true)].map(received)
    assert.equal(await body.kept, true)
    const late = [body.read(), body.read({ start, end }, true), body.read(undefined, true)].map(received)
    const found = await Promise.all([...early, ...late])
    const part = whole.subarray(start, end)
    for (const [i, expected] of [whole, part, whole, whole, part, whole].entries())
      assert.ok(Buffer.from(expected).equals(found[i]!.bytes), `reader ${i}`)
    assert.equal(found[5]!.files > 0, process.platform === 'linux')
    assert.deepEqual(readdirSync(folder), [])
  })

  test('is not fetched to its end for nobody', async () => {
    let arrived = 0
    const source = arriving(async () => void arrived++)
    const body = new BodyOnDisk(source, whole.length, open())
    for await (const _ of body.read()) break
    assert.equal(await body.kept, false)
    assert.ok(arrived < chunks / 2, `${arrived} chunks`)
  })

  test('stays readable after its removal for those who read it, and for some seconds', async context => {
    context.mock.timers.enable({ apis: ['setTimeout'] })
    const body = new BodyOnDisk(arriving(), whole.length, open())
    assert.equal(await body.kept, true)
    body.setStored(false)
    const reader = body.read()[Symbol.asyncIterator]()
    let bytes = ((await reader.next()).value as Uint8Array).length
    context.mock.timers.tick(60_000)
    bytes += (await received({ [Symbol.asyncIterator]: () => reader })).bytes.length
    assert.equal(bytes, whole.length)
    body.setStored(true)
    context.mock.timers.tick(60_000)
    assert.equal(body.isGone, false)
    body.setStored(false)
    context.mock.timers.tick(60_000)
    assert.equal(body.isGone, true)
    await assert.rejects(received(body.read()), /evicted/)
  })

  test('is given up when the disk does not take it', async () => {
    const file = open()
    const full = {
      ...file,
      isClosed: false,
      stored: undefined,
      append: () => Promise.reject(new Error('full')),
    }
    const body = new BodyOnDisk(arriving(), whole.length, full)
    await assert.rejects(received(body.read()), /full/)
    assert.equal(await body.kept, false)
  })

  test('makes room for others when it was not used for the longest time', async () => {
    const files = createBodyFiles(3 * whole.length, folder, 0)
    const removed: number[] = []
    const bodies: SharedBody[] = []
    for (const number of [0, 1, 2]) {
      const file = files.open(whole.length, () => {
        removed.push(number)
        bodies[number]!.setStored(false)
      })!
      bodies.push(new BodyOnDisk(arriving(), whole.length, file))
      assert.equal(await bodies[number]!.kept, true)
    }
    await received(bodies[0]!.read())
    assert.ok(files.open(whole.length, () => {}))
    assert.deepEqual(removed, [1])
    assert.equal(
      files.open(2 * whole.length, () => {}),
      undefined,
    )
  })

  test('comes from the cache as a file', async () => {
    const fields = [['Cache-Control', 'max-age=60']] as const
    const answer = () => ({ status: 200, fields, body: arriving(), sizeBytes: whole.length })
    const cache = createTestCache(answer, { files: createBodyFiles(2 * whole.length, folder, 0) })
    for (const how of ['fwd', 'hit']) {
      const { body, fields } = await cache.send('/large', { acceptsFiles: true })
      assert.match(fields.find(([name]) => name === 'Cache-Status')![1], new RegExp(`^inxt; ${how}`))
      const { bytes, files } = await received(body as AsyncIterable<BodyPart>)
      assert.ok(Buffer.from(whole).equals(bytes))
      assert.equal(files > 0, how === 'hit' && process.platform === 'linux')
      await eventually('the response is stored', async () => cache.counts()['cache.stored'] === 1)
    }
    assert.equal(cache.forwarded.length, 1)
  })
})
