import assert from 'node:assert/strict'
import { mkdtemp, mkdtempDisposable, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { realClock } from '../../base/io/clock.ts'
import { createMeter } from '../../base/meter.ts'
import { type Block, blockOf } from '../dag/block.ts'
import { formatCid, rawCodec } from '../dag/cid.ts'
import { openDiskStore } from '../io/disk-store.ts'
import { startScrubbing } from '../io/run-scrub.ts'
import { createScrub } from './scrub.ts'

describe('scrub', () => {
  test('scrubs all blocks in order at the given rate, then pauses until the next pass', () => {
    const keys = ['c', 'a', 'b']
    const scrub = createScrub({ keys: () => keys, bytesPerS: 1000, passMsMin: 10_000 }, 0)
    const seen: string[] = []
    for (let now = 0; now < 25_000; now += 100) {
      const key = scrub.next(now)
      if (key === undefined) continue
      seen.push(`${key}${now}`)
      scrub.checked(500, now)
      assert.equal(scrub.nextAt(), now + 500)
    }
    const passes = [0, 10_000, 20_000].flatMap(at => [`a${at}`, `b${at + 500}`, `c${at + 1000}`])
    assert.deepEqual(seen, passes)
  })

  test('continues at the stored position with the present blocks', () => {
    const scrub = createScrub({ keys: () => ['a', 'c', 'd'], bytesPerS: 1, passMsMin: 1, position: 'b' }, 0)
    assert.equal(scrub.next(0), 'c')
    assert.equal(scrub.position(), 'c')
  })

  test('an empty store is checked rarely', () => {
    const scrub = createScrub({ keys: () => [], bytesPerS: 1, passMsMin: 1000 }, 0)
    assert.equal(scrub.next(0), undefined)
    assert.equal(scrub.nextAt(), 1000)
    assert.equal(scrub.next(1000), undefined)
    assert.equal(scrub.nextAt(), 2000)
  })
})

test('a small block counts as 32 KiB', async () => {
  await using home = await mkdtempDisposable(join(tmpdir(), 'inxt-scrub-'))
  const pause = Promise.withResolvers<number>()
  const end = await startScrubbing({
    store: { keys: () => [formatCid(blockOf(rawCodec, new Uint8Array(1)).cid)], check: async () => 1 },
    clock: {
      ...realClock,
      now: () => 0,
      after(delayMs) {
        pause.resolve(delayMs)
        return () => {}
      },
    },
    meter: createMeter(),
    bytesPerS: 1024,
    positionFile: join(home.path, 'scrubbed'),
  })
  assert.equal(await pause.promise, 32_000)
  await end()
})

test('scrubbing finds a damaged block that no visitor requested, and stores its position', async () => {
  const home = await mkdtemp(join(tmpdir(), 'inxt-scrub-'))
  try {
    const meter = createMeter()
    const lost = Promise.withResolvers<readonly string[]>()
    const store = await openDiskStore({
      folder: home,
      bytesMax: 1e6,
      meter,
      onLost: roots => lost.resolve(roots),
    })
    const blocks = [1, 2, 3].map(seed => blockOf(rawCodec, new Uint8Array(4096).fill(seed)))
    for (const block of blocks) await store.put(block)
    const { cid } = blocks[1] as Block
    const key = formatCid(cid)
    store.pin(cid, cid)
    await writeFile(join(home, 'shards', key.slice(-3, -1), key), 'rot')
    const placePath = join(home, 'scrubbed')
    const end = await startScrubbing({
      store,
      clock: realClock,
      meter,
      bytesPerS: 1e9,
      positionFile: placePath,
    })
    assert.deepEqual(await lost.promise, [key])
    await end()
    assert.equal(await store.has(cid), false)
    assert.ok((await readFile(placePath, 'utf8')) >= key)
    assert.equal(meter.read()['store.corrupt'], 1)
  } finally {
    await rm(home, { recursive: true })
  }
})
