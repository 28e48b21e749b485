import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { CID } from 'multiformats/cid'
import { formatCid } from '../../content/dag/cid.ts'
import { buildFixture, noise, type Tree } from '../../content/dag/testing-dags.ts'
import { compareVersions, type SiteTree } from './compare-versions.ts'

/** Counts the blocks that are read. */
async function treeOf(tree: Tree): Promise<SiteTree & { reads: string[] }> {
  const { root, get } = await buildFixture(tree)
  const reads: string[] = []
  const counted = (cid: CID): Promise<Uint8Array> => {
    reads.push(formatCid(cid))
    return get(cid)
  }
  return { root, reads, get: counted }
}

test('the files that were added, changed and removed', async () => {
  const large = noise(1, 5000)
  const same = { 'index.html': 'home', docs: { 'a.html': 'a' } }
  const before = await treeOf({ ...same, old: 'gone', large, css: { 'x.css': 'body{}' }, kind: 'a file' })
  const after = await treeOf({
    ...same,
    new: 'here',
    large: noise(2, 4000),
    css: { 'x.css': 'p{}' },
    kind: { 'now.html': 'a folder' },
  })
  assert.deepEqual(await compareVersions(before, after), [
    { path: 'css/x.css', change: 'changed', bytes: 3, bytesBefore: 6 },
    { path: 'kind', change: 'removed', bytes: 0, bytesBefore: 6 },
    { path: 'kind/now.html', change: 'added', bytes: 8, bytesBefore: 0 },
    { path: 'large', change: 'changed', bytes: 4000, bytesBefore: 5000 },
    { path: 'new', change: 'added', bytes: 4, bytesBefore: 0 },
    { path: 'old', change: 'removed', bytes: 0, bytesBefore: 4 },
  ])
})

test('equal folders are not read, and a missing side has no files', async () => {
  const site = { docs: Object.fromEntries(Array.from({ length: 50 }, (_, i) => [`${i}`, `${i}`])) }
  const [before, after] = [await treeOf({ ...site, a: '1' }), await treeOf({ ...site, a: '2' })]
  assert.equal((await compareVersions(before, after)).length, 1)
  assert.ok(before.reads.length + after.reads.length <= 4, `${before.reads.length + after.reads.length}`)
  const all = await compareVersions({ ...before, root: undefined }, after)
  assert.deepEqual([all.length, new Set(all.map(({ change }) => change)).size], [51, 1])
})

test('equal shards of a large folder are not read', async () => {
  const site = Object.fromEntries(Array.from({ length: 2000 }, (_, i) => [`${i}`.padEnd(120, 'x'), `${i}`]))
  const [before, after] = [await treeOf({ ...site, a: '1', b: '' }), await treeOf({ ...site, a: '2', c: '' })]
  const changes = (await compareVersions(before, after)).map(({ path, change }) => `${path} ${change}`)
  assert.deepEqual(changes, ['a changed', 'b removed', 'c added'])
  assert.ok(before.reads.length > 2 && before.reads.length < 10, `${before.reads.length}`)
})
