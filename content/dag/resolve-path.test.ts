import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import * as fc from 'fast-check'
import { utf8 } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { blockOf } from './block.ts'
import { buildDirectory } from './build-dag.ts'
import { cidOf, dagPbCodec, formatCid, rawCodec } from './cid.ts'
import { createDecoder, decodeNode, encodeNode, findLink } from './decode-node.ts'
import { listDirectory } from './list-directory.ts'
import { type Decode, resolvePath, resolvePathNow } from './resolve-path.ts'
import { murmurCode, shardFanout } from './sharded-directory.ts'
import { buildFixture, buildSymlink, getFrom, type Tree } from './testing-dags.ts'

const site: Tree = {
  'index.html': 'home',
  'größe 100%.txt': 'utf8',
  docs: { 'index.html': 'docs', deep: { er: { 'x.css': 'x' } } },
  empty: {},
  'large.bin': 'x'.repeat(5000),
}

/** 6,000 names of 60 bytes and their CIDs are past the 256 KiB of a basic directory. */
const manyNames = Array.from({ length: 6000 }, (_, i) => `${'file'.repeat(13)}${`${i}`.padStart(8, '0')}`)

describe('paths', () => {
  test('every path resolves to its file', async () => {
    const { root, get } = await buildFixture(site)
    const rows: [path: string, kind: string, sizeBytes?: number][] = [
      ['', 'directory'],
      ['/', 'directory'],
      ['index.html', 'file', 4],
      ['/index.html', 'file', 4],
      ['größe 100%.txt', 'file', 4],
      ['large.bin', 'file', 5000],
      ['docs', 'directory'],
      ['docs/', 'directory'],
      ['empty', 'directory'],
      ['docs/deep/er/x.css', 'file', 1],
      ['nothing', 'missing'],
      ['docs/nothing', 'missing'],
      ['index.html/', 'missing'],
      ['index.html/x', 'missing'],
      ['large.bin/x', 'missing'],
      ['docs//index.html', 'missing'],
      ['//index.html', 'missing'],
      ['//', 'missing'],
      ['docs/../index.html', 'missing'],
      ['./index.html', 'missing'],
      ['docs/index.html\0', 'missing'],
      ['INDEX.HTML', 'missing'],
      ['gro\u0308ße 100%.txt', 'missing'], // another normal form is another name
      ['x'.repeat(5000), 'missing'],
      ['a/'.repeat(200), 'missing'],
      ['__proto__', 'missing'],
    ]
    for (const [path, kind, sizeBytes] of rows) {
      const found = await resolvePath(get, root, path)
      assert.equal(found.kind, kind, JSON.stringify(path))
      if (found.kind === 'file') assert.equal(found.sizeBytes, sizeBytes, path)
    }
  })

  test('only decoded directories and inner nodes of files are cached', async () => {
    const { root, blocks, get } = await buildFixture(site)
    const decode: Decode = createDecoder({ bytesMax: 1_000_000 })
    let decoded = 0
    const counting: typeof decode = (cid, bytes) => {
      decoded++
      return decode(cid, bytes)
    }
    for (let i = 0; i < 3; i++) {
      assert.equal((await resolvePath(get, root, 'docs/deep/er/x.css', counting)).kind, 'file')
      assert.equal((await resolvePath(get, root, 'docs/no', counting)).kind, 'missing')
    }
    assert.equal(decoded, 3 * (5 + 2))
    for (const { cid, bytes } of blocks.values()) {
      const { kind, links } = decodeNode(cid, bytes)
      const [first, second] = [decode(cid, bytes), decode(cid, bytes)]
      assert.equal(first === second, kind === 'directory' || links.length > 0)
      assert.deepEqual(first, decodeNode(cid, bytes))
    }
  })

  test('large directories and shards stay in a small cache, and each name is found there', async () => {
    for (const names of [manyNames.slice(0, 2000), manyNames]) {
      const { root, get } = await buildFixture(Object.fromEntries(names.map(name => [name, name])))
      const decode = createDecoder({ bytesMax: names === manyNames ? 5_000_000 : 2_000_000 })
      const node = decode(root, await get(root))
      assert.equal(node.kind, names === manyNames ? 'shard' : 'directory')
      for (const name of names) {
        const found = await resolvePath(get, root, name, decode)
        assert.equal(found.kind === 'file' && formatCid(found.cid), formatCid(cidOf(rawCodec, utf8(name))))
      }
      assert.equal((await resolvePath(get, root, 'absent', decode)).kind, 'missing')
      assert.notEqual(decode.blockOf(formatCid(root)), undefined)
      assert.deepEqual(decode(root, await get(root)).links, node.links)
    }
  })

  test('a cached directory may begin with its data, and the first of two equal names counts', async () => {
    const links = Array.from({ length: 200 }, (_, i) => ({
      name: `ä${i >> 1}`,
      cid: cidOf(rawCodec, utf8(`${i}`)),
      totalBytes: 1,
    }))
    const { bytes } = encodeNode({ kind: 'directory', data: new Uint8Array(0), blockSizes: [] }, links)
    const dataBytes = 4
    const dataFirst = Uint8Array.from([...bytes.subarray(-dataBytes), ...bytes.subarray(0, -dataBytes)])
    for (const block of [blockOf(dagPbCodec, bytes), blockOf(dagPbCodec, dataFirst)]) {
      const decode = createDecoder({ bytesMax: 1_000_000 })
      for (const [i, { name }] of links.entries()) {
        const node = decode(block.cid, block.bytes)
        assert.ok(node.kind === 'directory' && findLink(node, name)?.cid.equals(links[i - (i % 2)]!.cid))
      }
    }
  })

  test('symlinks are followed inside the root only', async () => {
    const { root, blocks } = await buildFixture({ 'a.txt': 'a', sub: { 'b.txt': 'bb' } })
    const all = new Map(blocks)
    const sink = (block: ReturnType<typeof blockOf>): void => void all.set(formatCid(block.cid), block)
    const targets = {
      file: 'd/a.txt',
      dir: './d/sub/',
      top: '.',
      out: '../d',
      abs: '/d',
      loop: 'loop',
      no: 'x',
    }
    const links = await Promise.all(
      Object.entries(targets).map(async ([name, target]) => ({
        name,
        ...(await buildSymlink(target, sink)),
      })),
    )
    const inner = await buildDirectory([{ name: 'up', ...(await buildSymlink('../dir/b.txt', sink)) }], sink)
    const folders = [
      { name: 'd', cid: root, totalBytes: 0 },
      { name: 'in', ...inner },
    ]
    const { cid } = await buildDirectory([...links, ...folders], sink)
    const resolve = (path: string) => resolvePath(getFrom(all), cid, path)
    const same = {
      file: 'd/a.txt',
      'dir/': 'd/sub',
      'dir/b.txt': 'd/sub/b.txt',
      'in/up': 'd/sub/b.txt',
      top: '',
    }
    for (const [path, real] of Object.entries(same)) {
      assert.notEqual((await resolve(real)).kind, 'missing')
      assert.deepEqual(await resolve(path), await resolve(real), path)
      const now = resolvePathNow(block => all.get(formatCid(block))?.bytes, cid, path)
      assert.equal(now, undefined, path)
    }
    for (const path of ['out', 'abs', 'loop', 'no', 'file/', 'file/x', 'top/out/a.txt'])
      assert.equal((await resolve(path)).kind, 'missing', path)
  })

  test('a file as root is its own start page if it is HTML', async () => {
    for (const [text, kind] of [
      ['hello', 'missing'],
      ['\ufeff\n<!DOCTYPE html>', 'file'],
    ]) {
      const { root, get } = await buildFixture(text!, 4)
      assert.equal((await resolvePath(get, root, '')).kind, 'file')
      assert.equal((await resolvePath(get, root, 'x')).kind, 'missing')
      assert.equal((await resolvePath(get, root, 'index.html')).kind, kind)
    }
  })

  test('names in a large directory are found by reading a few blocks', async () => {
    const { root, get } = await buildFixture(
      Object.fromEntries(manyNames.map((name, i) => [name, `${i % 50}`])),
    )
    let loads = 0
    const counting: typeof get = cid => {
      loads++
      return get(cid)
    }
    for (let i = 0; i < manyNames.length; i += 97) {
      const found = await resolvePath(counting, root, manyNames[i]!)
      assert.equal(
        found.kind === 'file' && formatCid(found.cid),
        formatCid(cidOf(rawCodec, utf8(`${i % 50}`))),
      )
    }
    assert.ok(loads <= Math.ceil(6000 / 97) * 5, `${loads} blocks`)
    await fc.assert(
      fc.property(fc.string({ minLength: 1 }), async name => {
        assert.equal((await resolvePath(get, root, name)).kind === 'file', manyNames.includes(name))
      }),
      { seed: 1, numRuns: 200, examples: [['00'], ['0']] },
    )
  })

  test('a missing root causes a Fault', async () => {
    await assert.rejects(resolvePath(getFrom(new Map()), cidOf(rawCodec, utf8('x')), ''), error =>
      isFault(error, 'content/missing'),
    )
  })
})

describe('listings', () => {
  const names = async (tree: Tree, entriesMax = 10_000): Promise<string[]> => {
    const { root, get } = await buildFixture(tree)
    const found: string[] = []
    for await (const { name } of listDirectory(get, root, { entriesMax })) found.push(name)
    return found
  }

  test('basic and sharded directories list all names', async () => {
    assert.deepEqual(await names({}), [])
    assert.deepEqual(await names({ b: '', a: '', 'b!': '' }), ['a', 'b', 'b!'])
    const found = await names(Object.fromEntries(manyNames.map(name => [name, ''])))
    assert.deepEqual(found.sort(), manyNames.toSorted())
  })

  test('too many entries, and files, are rejected', async () => {
    await assert.rejects(names({ a: '', b: '', c: '' }, 2), error => isFault(error, 'bytes/too-large'))
    const { root, get } = await buildFixture('file')
    const listing = listDirectory(get, root, { entriesMax: 1 })
    await assert.rejects(listing.next(), error => isFault(error, 'content/unsupported'))
  })

  test('invalid shards are rejected', async () => {
    const leaf = blockOf(rawCodec, utf8('x'))
    const link = (name: string) => ({ name, cid: leaf.cid, totalBytes: 1 })
    const shard = {
      kind: 'shard',
      data: Uint8Array.of(1),
      blockSizes: [],
      hashType: murmurCode,
      fanout: shardFanout,
    } as const
    const rows: [name: string, block: ReturnType<typeof blockOf>, code: string][] = [
      ['a slot without hexadecimal digits', encodeNode(shard, [link('x')]), 'bytes/malformed'],
      ['a slot that leads to a file', encodeNode(shard, [link('00')]), 'bytes/malformed'],
      ['another fanout', encodeNode({ ...shard, fanout: 2048 }, [link('00a')]), 'content/unsupported'],
      ['another hash', encodeNode({ ...shard, hashType: 0x12 }, [link('00a')]), 'content/unsupported'],
    ]
    for (const [name, block, code] of rows) {
      const get = getFrom(new Map([leaf, block].map(each => [formatCid(each.cid), each])))
      await assert.rejects(
        listDirectory(get, block.cid, { entriesMax: 9 }).next(),
        (error: unknown) => isFault(error) && error.code === code,
        name,
      )
    }
  })
})
