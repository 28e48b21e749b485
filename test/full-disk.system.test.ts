// Files and blocks on a real file system of 256 KiB. Only root can mount one.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtemp, readFile, rm, statfs, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, test } from 'node:test'
import { writeWhole } from '../base/io/file.ts'
import { createMeter } from '../base/meter.ts'
import { blockOf } from '../content/dag/block.ts'
import { parseCid, rawCodec } from '../content/dag/cid.ts'
import { openDiskStore } from '../content/io/disk-store.ts'

describe('a small disk', { skip: process.getuid?.() !== 0 && 'needs root' }, () => {
  let folder: string
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-disk-'))
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=256k', 'tmpfs', folder])
  })
  afterEach(async () => {
    execFileSync('umount', ['--lazy', folder])
    await rm(folder, { recursive: true })
  })

  test('a file that does not fit has its own Fault, and the old content stays', async () => {
    const path = join(folder, 'a')
    await writeWhole(path, 'old')
    await assert.rejects(writeWhole(path, 'new'.repeat(100_000)), { code: 'store/full' })
    assert.equal(await readFile(path, 'utf8'), 'old')
  })

  test('the advice covers a disk that has space but no inodes', async () => {
    execFileSync('mount', ['-o', 'remount,nr_inodes=2', folder])
    await writeWhole(join(folder, 'a'), 'a')
    await assert.rejects(writeWhole(join(folder, 'b'), 'b'), { code: 'store/full', hint: /df -i/ })
  })

  test('the oldest blocks are evicted, and a reserve stays free', async () => {
    const open = () => openDiskStore({ folder, bytesMax: 100 * 4096, meter: createMeter() })
    const store = await open()
    const blocks = Array.from({ length: 100 }, (_, i) => blockOf(rawCodec, new Uint8Array(4096).fill(i)))
    for (const block of blocks) await store.put(block)
    const { bavail, bsize } = await statfs(folder)
    assert.ok(bavail * bsize >= 20_000, `${bavail * bsize} bytes are free`)
    const count = store.keys().length
    assert.ok(count > 30 && count < 60, `${count} blocks are stored`)
    for (const block of blocks.slice(-count)) assert.deepEqual(await store.get(block.cid), block.bytes)
    // Another program fills the disk. The next start deletes nothing, and refuses new blocks with the cause.
    await writeFile(join(folder, 'other'), new Uint8Array(bavail * bsize)).catch(() => {})
    const again = await open()
    assert.equal(again.keys().length, count)
    for (const key of again.keys()) again.pin(blocks[0]!.cid, parseCid(key))
    await assert.rejects(again.put(blocks[0]!), { code: 'store/full', message: /the disk has no space left/ })
    await rm(join(folder, 'other'))
    again.unpin(blocks[0]!.cid)
    await again.put(blocks[0]!)
  })
})
