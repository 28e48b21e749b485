import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Block } from '../../../content/dag/block.ts'
import { buildDirectory } from '../../../content/dag/build-dag.ts'
import { formatCid } from '../../../content/dag/cid.ts'
import { buildFixture, buildSymlink, type Fixture, getFrom } from '../../../content/dag/testing-dags.ts'
import { deniedPathIn } from './copy-store.ts'

async function obstacleOf({ get, root }: Fixture, { path = 'elsewhere', areHashed = true } = {}) {
  return (
    (await deniedPathIn(get, root, { revision: '', areHashed, has: async one => one === path })) ?? 'none'
  )
}

const withRule = (rule: string) => buildFixture({ 'a.html': 'a', 'cafe\u0301.html': 'b', _redirects: rule })

async function withLinkTo(target: string): Promise<Fixture> {
  const folder = await buildFixture({ 'a.html': 'a' })
  const blocks = new Map(folder.blocks)
  const sink = (block: Block): void => void blocks.set(formatCid(block.cid), block)
  const link = { name: 'link', ...(await buildSymlink(target, sink)) }
  const { cid } = await buildDirectory([{ name: 'docs', cid: folder.root, totalBytes: 1 }, link], sink)
  return { root: cid, blocks, get: getFrom(blocks) }
}

test('a denied path is found if only a rule, a link or another spelling leads to its file', async () => {
  const site = await withRule('/old/a%20b /a.html 200')
  for (const path of ['old/a b', 'old/a b.html', 'old', 'a/index.html', 'caf\u00e9'])
    assert.match(await obstacleOf(site, { path }), /names one of its paths/, path)
  assert.match(await obstacleOf(await withLinkTo('docs/a.html'), { path: 'link' }), /names one of its paths/)
})

test('a version whose paths cannot be listed is mirrored only if no double hash applies to it', async () => {
  const rewrites = ['/v1/:page /:page 200', '/v1/* /:splat 404'].map(withRule)
  for (const site of await Promise.all([...rewrites, withLinkTo('docs'), withLinkTo('.')])) {
    assert.match(await obstacleOf(site), /cannot be compared/)
    assert.equal(await obstacleOf(site, { areHashed: false }), 'none')
  }
})

test('unrelated double hashes spare fixed rewrites, redirects, error pages and links to files', async () => {
  const rules = ['', '/old /a.html 200', '/v1/* /:splat 301', '/* /a.html 404', '/* /a.html 200'].map(
    withRule,
  )
  for (const site of await Promise.all([...rules, withLinkTo('docs/a.html'), withLinkTo('nothing')]))
    assert.equal(await obstacleOf(site), 'none')
})
