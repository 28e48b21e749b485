import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { createMeter } from '../../base/meter.ts'
import { blockOf } from '../dag/block.ts'
import { noise } from '../dag/testing-dags.ts'
import { type DiskStore, openDiskStore } from './disk-store.ts'

let folder = ''
before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'inxt-verified-'))
})
after(() => rm(folder, { recursive: true }))

const blocks = [1, 2, 3].map(seed => blockOf(0x55, noise(seed, 100_000)))
const open = (): Promise<DiskStore> => openDiskStore({ folder, bytesMax: 1e7, meter: createMeter() })
const verifiedIn = (store: DiskStore): boolean[] => blocks.map(({ cid }) => store.file!(cid) !== undefined)

test('a block is hashed when it is stored, and after a restart only if its file has changed', async () => {
  const store = await open()
  for (const block of blocks) await store.put(block)
  assert.deepEqual(verifiedIn(store), [true, true, true])
  await store.saveVerified()

  const { path } = store.file!(blocks[1]!.cid)!
  await rm(path)
  await writeFile(path, noise(4, 100_000))
  const next = await open()
  assert.deepEqual(verifiedIn(next), [true, false, true])
  assert.equal(await next.get(blocks[1]!.cid), undefined)
  assert.deepEqual(await next.get(blocks[2]!.cid), blocks[2]!.bytes)
})

test('with a damaged list, every block is hashed again', async () => {
  await writeFile(join(folder, 'verified'), 'something else\n')
  const store = await open()
  assert.deepEqual(verifiedIn(store), [false, false, false])
  assert.deepEqual(await store.get(blocks[0]!.cid), blocks[0]!.bytes)
})
