import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatCid } from '../../../../content/dag/cid.ts'
import { buildFixture, type Tree } from '../../../../content/dag/testing-dags.ts'
import { startSource } from '../../../../content/ipfs/io/testing-sources.ts'
import type { HostedContent } from '../../../../services/host.ts'
import { TestNetwork } from '../../../../services/testing-host.ts'
import { PinNotes } from '../pin-notes.ts'
import { IpfsSources } from './ipfs-sources.ts'

/** Fetches a site from a gateway on loopback. Returns the error, and the text of all blocks that the edge stored. */
async function fetchSite(tree: Tree, { isLive = false } = {}) {
  const { root, blocks } = await buildFixture(tree)
  using gateway = await startSource({ blocks })
  const network = new TestNetwork()
  const stored = new Map<string, Uint8Array>()
  const content: Partial<HostedContent> = {
    followedRoot: () => (isLive ? formatCid(root) : undefined),
    store: (_label, _root, download) =>
      download({
        find: async cid => stored.get(formatCid(cid)),
        put: ({ cid, bytes }) => void stored.set(formatCid(cid), bytes),
        bytesMax: 10_000_000,
        blocksMax: 10_000,
      }),
  }
  const host = network.start(1, { settings: { 'ipfs.gateways': gateway.url, 'ipfs.routers': '' } })
  Object.assign(host, { content, origins: { guard: { resolve: async () => [], permits: () => false } } })
  const sources = new IpfsSources(host, await PinNotes.open(host, () => undefined), () => assert.fail())
  const error = await sources.fetch('shop', 'shop.eth', formatCid(root), new AbortController().signal).then(
    () => '',
    ({ code, message }) => `${code} ${message}`,
  )
  await network.stop(1)
  return { error, stored: Buffer.concat([...stored.values()]).toString() }
}

test('a version with a secret is refused, and the secret is not stored', async () => {
  const many = Object.fromEntries(Array.from({ length: 1000 }, (_, i) => [`${'a'.repeat(240)}${i}`, 'a']))
  const secret = { '.env': 'KEY=1' }
  for (const tree of [secret, { app: { config: secret } }, { sharded: { ...many, ...secret } }]) {
    const { error, stored } = await fetchSite({ 'index.html': 'a', ...tree })
    assert.match(error, /^publish\/discloses the version contains \.env/)
    assert.doesNotMatch(stored, /KEY=1/)
  }
})

test('a version with an error in a rule file is refused with its line', async () => {
  const fallback = '/* /index.html 200\n'
  const errorOf = async (tree: Tree) => (await fetchSite({ 'index.html': 'a', ...tree })).error
  assert.equal(
    await errorOf({ _redirects: fallback, _headers: '', _edges: 'allow DE', '.well-known': {} }),
    '',
  )
  assert.match(await errorOf({ _redirects: `${fallback}/a /b 999\n` }), /^config\/invalid _redirects:2: /)
  assert.match(await errorOf({ '_proxy.json': '{' }), /^config\/invalid _proxy\.json/)
  assert.match(await errorOf({ _edges: 'allow Germany' }), /^config\/invalid _edges:1: /)
  assert.match(await errorOf({ _edges: 'allow DE\n'.repeat(10_000) }), /^config\/invalid _edges: /)
})

test('the live version is fetched again as its publisher confirmed it', async () => {
  const { error, stored } = await fetchSite({ '.env': 'PUBLIC=1', _redirects: '/a /b 999' }, { isLive: true })
  assert.equal(error, '')
  assert.match(stored, /PUBLIC=1/)
})

test('the copy of another edge counts only if the site may reuse it', async () => {
  const { root, get } = await buildFixture({ 'index.html': 'salaries' })
  const network = new TestNetwork()
  const host = network.start(1)
  const content = { holdersOf: async () => [{}], mayReuse: async (label: string) => label === 'office' }
  Object.assign(host, { content, sites: { ...host.sites, getBlock: get } })
  const sources = new IpfsSources(host, await PinNotes.open(host, () => undefined), () => assert.fail())
  assert.equal(await sources.isHeld(formatCid(root), 'office'), true)
  assert.equal(await sources.isHeld(formatCid(root), 'shop'), false)
  await network.stop(1)
})
