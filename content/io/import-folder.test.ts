import assert from 'node:assert/strict'
import { appendFile, mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { BlackHoleBlockstore } from 'blockstore-core'
import { importer } from 'ipfs-unixfs-importer'
import { fixedSize } from 'ipfs-unixfs-importer/chunker'
import { isFault } from '../../base/fault.ts'
import type { Block } from '../dag/block.ts'
import { formatCid, verifies } from '../dag/cid.ts'
import { readFile } from '../dag/read-file.ts'
import { resolvePath } from '../dag/resolve-path.ts'
import { collect, getFrom, noise } from '../dag/testing-dags.ts'
import { importFolder } from './import-folder.ts'
import { scanFolder } from './scan-folder.ts'

let home = ''
before(async () => {
  home = await mkdtemp(join(tmpdir(), 'inxt-folder-'))
})
after(() => rm(home, { recursive: true }))

let count = 0
async function folder(files: Record<string, string | Uint8Array>): Promise<string> {
  const path = join(home, `${++count}`)
  await mkdir(path)
  for (const [name, content] of Object.entries(files)) {
    await mkdir(join(path, name, '..'), { recursive: true })
    await writeFile(join(path, name), content)
  }
  return path
}

const files = {
  'index.html': '<p>hi',
  'a/b/c.txt': 'deep',
  'a/ß.txt': 'ß',
  'large.bin': noise(1, 700_000),
  'no.txt': '',
}

async function rootOf(path: string): Promise<string> {
  return formatCid((await importFolder({ scan: await scanFolder(path), sink: () => {} })).cid)
}

describe('importFolder', () => {
  test('returns the root that the reference importer computes, and the blocks of every file', async () => {
    const path = await folder({ ...files, '.hidden': 'x', '.git/config': 'x' })
    await mkdir(join(path, 'empty'))
    const blocks = new Map<string, Block>()
    const { cid } = await importFolder({
      scan: await scanFolder(path),
      sink: block => {
        assert.ok(verifies(block.cid, block.bytes))
        blocks.set(formatCid(block.cid), block)
      },
    })
    const source = Object.entries(files).map(([name, content]) => ({
      path: `r/${name}`,
      content: typeof content === 'string' ? new TextEncoder().encode(content) : content,
    }))
    const options = { cidVersion: 1 as const, rawLeaves: true, chunker: fixedSize({ chunkSize: 262_144 }) }
    let expected = ''
    for await (const entry of importer(
      [...source, { path: 'r/empty' }],
      new BlackHoleBlockstore(),
      options,
    )) {
      if (entry.path === 'r') expected = entry.cid.toString()
    }
    assert.equal(formatCid(cid), expected)
    const get = getFrom(blocks)
    for (const [name, content] of Object.entries(files)) {
      const found = await resolvePath(get, cid, name)
      assert.equal(found.kind, 'file')
      if (found.kind !== 'file') continue
      const bytes = await collect(readFile({ get, cid: found.cid }))
      assert.deepEqual(Buffer.from(bytes), Buffer.from(content), name)
    }
  })

  test('a folder behind a symbolic link has the same root', async () => {
    const path = await folder({ 'hello.txt': 'hello world' })
    await symlink(path, `${path}-current`)
    assert.equal(await rootOf(`${path}-current`), await rootOf(path))
  })

  test('a link is published as a copy of its target', async () => {
    const linked = await folder({ 'a.txt': 'a', 'docs/index.html': 'start' })
    await symlink('a.txt', join(linked, 'b.txt'))
    await symlink('docs', join(linked, 'manual'))
    const copied = await folder({
      'a.txt': 'a',
      'b.txt': 'a',
      'docs/index.html': 'start',
      'manual/index.html': 'start',
    })
    assert.equal(await rootOf(linked), await rootOf(copied))
  })

  test('a file that changes after the scan or while it is read is a Fault', async () => {
    for (const bytes of [10, 300_000]) {
      const path = await folder({ 'log.txt': noise(2, bytes) })
      const scan = await scanFolder(path)
      await appendFile(join(path, 'log.txt'), 'more')
      await assert.rejects(
        importFolder({ scan, sink: () => {} }),
        error => isFault(error, 'config/unreadable') && /log\.txt changed/.test(error.message),
      )
    }
  })

  test('a file that disappears after the scan is a Fault with its path', async () => {
    const path = await folder({ 'gone.txt': 'x' })
    const scan = await scanFolder(path)
    await rm(join(path, 'gone.txt'))
    await assert.rejects(
      importFolder({ scan, sink: () => {} }),
      error => isFault(error, 'config/unreadable') && error.message.includes('gone.txt'),
    )
  })

  test('an abort and an error of the sink end the import', async () => {
    const scan = await scanFolder(await folder({ a: noise(3, 600_000), b: 'b' }))
    const stop = new AbortController()
    const sink = (): void => stop.abort(new Error('enough'))
    await assert.rejects(importFolder({ scan, sink, signal: stop.signal }), /enough/)
    const full = async (): Promise<void> => {
      throw new Error('sink')
    }
    await assert.rejects(importFolder({ scan, sink: full }), /sink/)
  })
})
