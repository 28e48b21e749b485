// Tests the interface with every implementation.

import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { mkdir, mkdtemp, readdir, readFile, rm, truncate, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { after, before, describe, test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { createMeter } from '../../base/meter.ts'
import { type Block, blockBytesMax, blockOf } from '../dag/block.ts'
import { formatCid, parseCid, rawCodec } from '../dag/cid.ts'
import { noise } from '../dag/testing-dags.ts'
import { openDiskStore } from '../io/disk-store.ts'
import type { BlockStore } from './block-store.ts'
import { createMemoryStore } from './memory-store.ts'

/** Blocks of 4 KiB, so that both implementations charge the same for them. */
const page = (seed: number): Block => blockOf(rawCodec, new Uint8Array(4096).fill(seed))
const pages = (count: number): Block[] => Array.from({ length: count }, (_, i) => page(i))
const room = (count: number): number => count * 4096

let home = ''
before(async () => {
  home = await mkdtemp(join(tmpdir(), 'inxt-store-'))
})
after(() => rm(home, { recursive: true }))

let folders = 0
const newFolder = (): string => join(home, `${++folders}`)
const openFolder = (folder: string, bytesMax = room(100), meter = createMeter()): Promise<BlockStore> =>
  openDiskStore({ folder, bytesMax, meter })

const kinds: Record<string, (bytesMax: number) => Promise<BlockStore>> = {
  memory: async bytesMax => createMemoryStore({ bytesMax }),
  folder: bytesMax => openFolder(newFolder(), bytesMax),
}

for (const [kind, make] of Object.entries(kinds)) {
  describe(`store: ${kind}`, () => {
    test('a stored block can be read until it is deleted', async () => {
      const store = await make(room(10))
      const block = page(1)
      assert.equal(await store.has(block.cid), false)
      assert.equal(await store.get(block.cid), undefined)
      assert.equal(await store.sizeBytes(block.cid), undefined)
      await Promise.all([store.put(block), store.put(block)])
      assert.equal(await store.has(block.cid), true)
      assert.deepEqual(await store.get(block.cid), block.bytes)
      assert.equal(await store.sizeBytes(block.cid), 4096)
      assert.deepEqual(store.usage(), { blocks: 1, bytes: 4096, bytesMax: room(10), pinnedBytes: 0 })
      assert.equal(await store.delete(block.cid), true)
      assert.equal(await store.delete(block.cid), false)
      assert.equal(await store.get(block.cid), undefined)
      assert.equal(store.usage().bytes, 0)
    })

    test('blocks with a wrong hash or above the size limit are rejected', async () => {
      const store = await make(room(10_000))
      await assert.rejects(store.put({ cid: page(1).cid, bytes: page(2).bytes }), error =>
        isFault(error, 'content/mismatch'),
      )
      await assert.rejects(store.put(blockOf(rawCodec, new Uint8Array(blockBytesMax + 1))), error =>
        isFault(error, 'bytes/too-large'),
      )
      assert.equal(store.usage().bytes, 0)
      assert.equal(await store.has(page(1).cid), false)
    })

    test('the least recently used unpinned block is evicted first', async () => {
      const store = await make(room(3))
      const [a, b, c, d, e] = pages(5) as [Block, Block, Block, Block, Block]
      for (const block of [a, b, c]) await store.put(block)
      await store.get(a.cid)
      store.pin(a.cid, b.cid)
      await store.put(d)
      const there = async (): Promise<boolean[]> =>
        Promise.all([a, b, c, d, e].map(block => store.has(block.cid)))
      assert.deepEqual(await there(), [true, true, false, true, false])
      await store.put(e)
      assert.deepEqual(await there(), [false, true, false, true, true])
      assert.equal(store.usage().pinnedBytes, 4096)
    })

    test('a store full of pinned blocks rejects new ones and evicts none', async () => {
      const store = await make(room(3))
      const [a, b, c, d] = pages(4) as [Block, Block, Block, Block]
      for (const block of [a, b, c]) {
        store.pin(a.cid, block.cid) // before it is there
        await store.put(block)
      }
      await assert.rejects(store.put(d), error => isFault(error, 'store/full'))
      assert.equal(await store.delete(b.cid), false)
      assert.equal(store.usage().blocks, 3)
      store.pin(d.cid, c.cid) // a second owner
      store.unpin(a.cid)
      await store.put(d)
      assert.equal(await store.has(a.cid), false)
      assert.equal(await store.has(c.cid), true)
      store.unpin(d.cid)
      assert.equal(await store.delete(c.cid), true)
    })

    test('blocks with other providers are evicted before rare ones, unless those were idle for long', async () => {
      const store = await make(room(4))
      const [a, b, c, d, ...more] = pages(40) as [Block, Block, Block, Block, ...Block[]]
      await store.put(a)
      for (const block of [b, c, d]) await store.put(block, true)
      await store.put(more[0]!, true)
      assert.deepEqual([await store.has(a.cid), await store.has(b.cid)], [true, false])
      for (const block of more.slice(1)) await store.put(block, true)
      assert.equal(await store.has(a.cid), false)
      assert.equal(store.keys().length, 4)
    })

    test('a check returns the length and does not count as a use', async () => {
      const store = await make(room(2))
      const [a, b, c] = pages(3) as [Block, Block, Block]
      for (const block of [a, b]) await store.put(block)
      assert.equal(await store.check(a.cid), 4096)
      assert.equal(await store.check(c.cid), undefined)
      await store.put(c)
      assert.equal(await store.has(a.cid), false)
    })

    test('concurrent writers stay within the limit', async () => {
      const store = await make(room(10))
      const all = pages(60)
      await Promise.all(all.map(block => store.put(block)))
      assert.ok(store.usage().bytes <= room(10))
      const there = await Promise.all(all.map(block => store.get(block.cid)))
      assert.equal(there.filter(bytes => bytes !== undefined).length, 10)
      await Promise.all(all.map((block, i) => (i % 2 ? store.put(block) : store.delete(block.cid))))
      for (const block of all) {
        const bytes = await store.get(block.cid)
        assert.equal(bytes !== undefined, await store.has(block.cid))
      }
    })
  })
}

describe('the folder', () => {
  const pathOf = (folder: string, { cid }: Block): string => {
    const key = formatCid(cid)
    return join(folder, 'shards', key.slice(-3, -1), key)
  }

  test('after a restart all blocks are there, and the oldest are evicted first', async () => {
    const folder = newFolder()
    const store = await openFolder(folder)
    const [a, b, c] = pages(3) as [Block, Block, Block]
    for (const [i, block] of [b, c, a].entries()) {
      await store.put(block)
      await utimes(pathOf(folder, block), 1000 + i, 1000 + i)
    }
    const again = await openFolder(folder, room(3))
    assert.equal(again.usage().blocks, 3)
    await again.put(page(9))
    assert.deepEqual(await Promise.all([a, b, c].map(block => again.has(block.cid))), [true, false, true])
  })

  test('a lowered limit evicts no pinned blocks', async () => {
    const folder = newFolder()
    const store = await openFolder(folder)
    const [a, b, c, d] = pages(4) as [Block, Block, Block, Block]
    for (const block of [a, b, c]) await store.put(block)
    const again = await openFolder(folder, room(2))
    assert.equal(again.usage().blocks, 3)
    again.pin(a.cid, a.cid)
    await again.put(d)
    assert.equal(await again.has(a.cid), true)
    assert.equal(again.usage().bytes, room(2))
  })

  test('half-written files of a crash are removed, other files are not changed', async () => {
    const folder = newFolder()
    const store = await openFolder(folder)
    const [a, b] = pages(2) as [Block, Block]
    await store.put(a)
    await writeFile(join(folder, 'half', formatCid(b.cid)), b.bytes.subarray(0, 100))
    await writeFile(`${pathOf(folder, a)}.note`, 'not ours')
    const again = await openFolder(folder)
    assert.deepEqual(await readdir(join(folder, 'half')), [])
    assert.equal(await again.has(b.cid), false)
    assert.equal(again.usage().blocks, 1)
    assert.equal(await readFile(`${pathOf(folder, a)}.note`, 'utf8'), 'not ours')
  })

  test('a damaged block is deleted, counted, and can be stored again with its pins', async () => {
    const rot: [name: string, spoil: (path: string) => Promise<void>][] = [
      ['cut', path => truncate(path, 10)],
      ['one bit', async path => writeFile(path, (await readFile(path)).fill(7, 0, 1))],
      ['gone', path => rm(path)],
      [
        'a folder in its place',
        async path => {
          await rm(path)
          await mkdir(join(path, 'with', 'more'), { recursive: true })
        },
      ],
    ]
    for (const [name, damage] of rot) {
      const folder = newFolder()
      const meter = createMeter()
      const lost: string[] = []
      const onLost = (roots: readonly string[]): void => void lost.push(...roots)
      const store = await openDiskStore({ folder, bytesMax: room(10), meter, onLost })
      const [block, owner] = [page(1), page(2)]
      store.pin(owner.cid, block.cid)
      await store.put(block)
      await damage(pathOf(folder, block))
      assert.equal(await store.get(block.cid), undefined, name)
      assert.deepEqual([meter.read()['store.corrupt'], lost], [1, [formatCid(owner.cid)]])
      assert.equal(await store.has(block.cid), false)
      assert.equal(store.usage().bytes, 0)
      await store.put(block)
      assert.deepEqual(await store.get(block.cid), block.bytes)
      assert.equal(store.usage().pinnedBytes, 4096)
    }
  })

  test('a block that cannot be read for lack of file descriptors is not deleted', async () => {
    const program = `
      import { closeSync, openSync } from 'node:fs'
      import { createMeter } from '${join(import.meta.dirname, '../../base/meter.ts')}'
      import { blockOf } from '${join(import.meta.dirname, '../dag/block.ts')}'
      import { openDiskStore } from '${join(import.meta.dirname, '../io/disk-store.ts')}'
      const meter = createMeter()
      const store = await openDiskStore({ folder: process.argv[1], bytesMax: 1e6, meter })
      const block = blockOf(0x55, new Uint8Array(4096).fill(7))
      await store.put(block)
      const opened = []
      try { for (;;) opened.push(openSync('/dev/null')) } catch {}
      const without = await store.get(block.cid)
      for (const fd of opened) closeSync(fd)
      const again = await store.get(block.cid)
      console.log(without === undefined, again?.length, meter.read()['store.reads.failed'])`
    const words = ['-c', 'ulimit -n 64; exec "$0" --input-type=module -e "$1" "$2"']
    const { stdout, stderr } = spawnSync('sh', [...words, process.execPath, program, newFolder()])
    assert.equal(`${stdout}${stderr}`, 'true 4096 1\n')
  })

  test('a flush succeeds after files and their folders were deleted', async () => {
    const folder = newFolder()
    const store = await openFolder(folder)
    for (const block of pages(3)) await store.put(block)
    await rm(join(folder, 'shards'), { recursive: true })
    await assert.doesNotReject(store.flush())
  })

  test('files that a power cut has emptied or torn are absent at the next start', async () => {
    const folder = newFolder()
    const store = await openFolder(folder)
    const [flushed, whole, ...torn] = pages(5)
    await store.put(flushed!)
    await store.flush()
    for (const block of [whole!, ...torn]) await store.put(block)
    const rests = [new Uint8Array(), torn[1]!.bytes.slice(0, 512), new Uint8Array(torn[2]!.bytes.length)]
    for (const [i, { cid }] of torn.entries()) {
      const key = formatCid(cid)
      await writeFile(join(folder, 'shards', key.slice(-3, -1), key), rests[i]!)
    }
    const again = await openFolder(folder)
    assert.deepEqual(again.keys().toSorted(), [flushed!, whole!].map(({ cid }) => formatCid(cid)).toSorted())
    await again.put(torn[0]!)
    assert.deepEqual(await again.get(torn[0]!.cid), torn[0]!.bytes)
  })

  test('after a kill during writes there are only complete blocks, including all acknowledged ones', async () => {
    const writer = join(import.meta.dirname, '..', 'io', 'testing-block-writer.ts')
    for (const acknowledged of [1, 7, 40]) {
      const folder = newFolder()
      const child = spawn(process.execPath, [writer, folder], { stdio: ['ignore', 'pipe', 'inherit'] })
      const lines: string[] = []
      for await (const line of createInterface({ input: child.stdout })) {
        lines.push(line)
        if (lines.length === acknowledged) child.kill('SIGKILL')
      }
      const store = await openFolder(folder, room(1_000_000))
      for (const text of lines) assert.ok((await store.get(parseCid(text))) !== undefined, text)
      for (const text of store.keys()) assert.ok((await store.check(parseCid(text))) !== undefined, text)
      assert.ok(lines.length >= acknowledged)
    }
  })

  test('a failed write leaves no block and uses no space', async () => {
    const folder = newFolder()
    const store = await openFolder(folder)
    const block = blockOf(rawCodec, utf8('x'))
    await rm(join(folder, 'half'), { recursive: true })
    await assert.rejects(store.put(block), error => isFault(error))
    assert.deepEqual([await store.has(block.cid), store.usage().bytes], [false, 0])
  })

  test('a path that cannot be a folder causes a Fault', async () => {
    const path = newFolder()
    await writeFile(path, '')
    await assert.rejects(openFolder(path), error => isFault(error, 'config/unreadable'))
  })
})

test('many blocks that arrive at once are stored on a thread, and errors of the disk reach their writers', async () => {
  const folder = newFolder()
  const store = await openFolder(folder)
  const blocks = pages(60)
  await Promise.all(blocks.map(block => store.put(block)))
  for (const { cid, bytes } of blocks) assert.deepEqual(await store.get(cid), bytes)
  await rm(join(folder, 'half'), { recursive: true })
  const more = Array.from({ length: 20 }, (_, i) => page(100 + i))
  const results = await Promise.allSettled(more.map(block => store.put(block)))
  assert.ok(
    results.every(result => result.status === 'rejected' && isFault(result.reason, 'state/unwritten')),
  )
  assert.equal(store.usage().blocks, 60)
})

test('the thread stores blocks of any size, and none with wrong bytes', async () => {
  const folder = newFolder()
  const store = await openFolder(folder, room(10_000))
  const sizes = [blockBytesMax, 0, 1, 700_001, 700_002, 700_003, blockBytesMax, 3]
  const blocks = sizes.map((size, seed) => blockOf(rawCodec, noise(seed, size)))
  const forged = pages(20).map(({ cid }) => ({ cid, bytes: page(200).bytes }))
  await Promise.all([
    ...blocks.map(block => store.put(block)),
    ...forged.map(block => assert.rejects(store.put(block), { code: 'content/mismatch' })),
  ])
  for (const opened of [store, await openFolder(folder, room(10_000))]) {
    assert.equal(opened.usage().blocks, blocks.length)
    for (const { cid, bytes } of blocks) assert.equal(await opened.check(cid), bytes.length)
  }
})
