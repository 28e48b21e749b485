import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import * as fc from 'fast-check'
import { createSpoolFile } from '../io/body-files.ts'
import { Canceller } from '../semantics/cancellation.ts'
import { blockBytes, Spool, type SpoolFile } from './spool.ts'

const content = Buffer.alloc(40 * blockBytes, `${hash('sha512', '')}odd`)

function limit(max: number) {
  const share = {
    used: 0,
    acquire: (amount: number) => share.used + amount <= max && (share.used += amount) > 0,
    release: (amount: number) => void (share.used -= amount),
  }
  return share
}

const cases = fc.record({
  sizes: fc.array(fc.oneof(fc.nat(3), fc.constant(blockBytes), fc.nat(3 * blockBytes)), { maxLength: 12 }),
  tiny: fc.nat(80),
  blocks: fc.integer({ min: 1, max: 8 }),
  diskBlocks: fc.nat(20),
  files: fc.nat(5),
  goodWrites: fc.nat(30),
  waits: fc.boolean(),
  end: fc.constantFrom('whole', 'whole', 'broken', 'cancelled'),
})

test('fuzz: a spool returns its source or fails, within its limits, and releases everything', async () =>
  await fc.assert(
    fc.property(cases, async ({ sizes, tiny, blocks, diskBlocks, files, goodWrites, waits, end }) => {
      const [large, diskBytes, canceller] = [limit(files), limit(diskBlocks * blockBytes), new Canceller()]
      let [sentBytes, readBytes, openFiles] = [0, 0, 0]
      async function* source(): AsyncGenerator<Uint8Array> {
        for (const size of [...Array<number>(tiny).fill(1), ...sizes])
          yield content.subarray(sentBytes, (sentBytes += size))
        if (end === 'broken') throw new Error('broken')
        if (end === 'cancelled') canceller.cancel('left')
      }
      const createFile = (): SpoolFile => {
        const file = createSpoolFile()
        openFiles++
        return {
          read: file.read,
          write: (bytes, start) =>
            goodWrites-- > 0 ? file.write(bytes, start) : Promise.reject(new Error('full')),
          close() {
            openFiles--
            file.close()
          },
        }
      }
      const bytesMax = blocks * blockBytes
      const spool = new Spool(
        source(),
        { bytesMax, large, diskBytes, createFile, onShortage() {} },
        canceller,
      )
      if (waits) await spool.filled
      const read = async (): Promise<void> => {
        for await (const chunk of spool) {
          assert.ok(content.subarray(readBytes, (readBytes += chunk.length)).equals(chunk))
          assert.ok(diskBytes.used <= bytesMax && sentBytes - readBytes <= bytesMax + 4 * blockBytes)
          await nextTurn()
        }
      }
      if (end === 'whole') await read()
      else await assert.rejects(read(), end === 'broken' ? /broken/ : { code: 'net/unreachable' })
      if (end !== 'cancelled') assert.equal(readBytes, sentBytes)
      assert.deepEqual([large.used, diskBytes.used, openFiles], [0, 0, 0])
    }),
    { seed: 72, numRuns: 150 },
  ))
