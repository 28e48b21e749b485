import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { readFiles } from './file-reader.ts'

test('a client gets small pieces once it proves slow, and all bytes in order', async context => {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-file-reader-'))
  context.after(() => rmSync(folder, { recursive: true, force: true }))
  const contents = [600_000, 262_144, 5, 262_144].map(size => randomBytes(size))
  const parts = contents.map((bytes, i) => {
    const path = join(folder, `${i}`)
    writeFileSync(path, bytes)
    const { ino: inode, size: sizeBytes, ctimeMs: changedAt } = statSync(path)
    return { path, start: i === 0 ? 7 : 0, end: sizeBytes, version: { inode, sizeBytes, changedAt } }
  })
  const whole = Buffer.concat(contents).subarray(7)
  let now = 0
  context.mock.method(performance, 'now', () => now)
  for (const [bytesPerMs, laterBytesMax] of [
    [100, 32_768],
    [100_000, 262_144],
  ] as const) {
    const run = { parts, length: whole.length, sentBytes: 0 }
    const pieces: Buffer[] = []
    for await (const bytes of readFiles(run)) {
      pieces.push(Buffer.from(bytes))
      now += bytes.length / bytesPerMs
    }
    assert.ok(Buffer.concat(pieces).equals(whole))
    assert.equal(run.sentBytes, whole.length)
    const largest = Math.max(...pieces.slice(1).map(({ length }) => length))
    assert.ok(bytesPerMs === 100 ? largest === laterBytesMax : largest >= laterBytesMax, `${largest}`)
  }
})

test('neither stalled clients nor a slow disk keep a fast client at small pieces', async context => {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-file-reader-'))
  context.after(() => rmSync(folder, { recursive: true, force: true }))
  const path = join(folder, 'film')
  writeFileSync(path, randomBytes(2 ** 20))
  const { ino: inode, size: sizeBytes, ctimeMs: changedAt } = statSync(path)
  const parts = [{ path, start: 0, end: sizeBytes, version: { inode, sizeBytes, changedAt } }]
  const open = () => readFiles({ parts, length: sizeBytes, sentBytes: 0 })
  let now = 0
  context.mock.method(performance, 'now', () => now)
  const stalled = Array.from({ length: 100 }, open)
  for (const reader of stalled) await reader.next()
  const fast = open()
  const sizes: number[] = []
  for (;;) {
    const reading = fast.next()
    now += 1000
    const { done, value } = await reading
    if (done) break
    sizes.push(value.length / 1024)
  }
  for (const reader of stalled) await reader.return(undefined)
  assert.deepEqual(sizes, [...Array(8).fill(32), 512, 256])
})
