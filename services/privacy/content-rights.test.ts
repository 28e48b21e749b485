import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import { buildFixture, type Tree } from '../../content/dag/testing-dags.ts'
import { walk } from '../../content/dag/walk-blocks.ts'
import { StoredLinks } from '../../content/replication/stored-links.ts'
import { anyConfirms } from './confirm-uploads.ts'
import { ContentRights, followerOf } from './content-rights.ts'
import type { VersionUse } from './version-visibility.ts'

const staff = { 'pay.html': 'salaries' }
const denied = { code: 'access/denied' }
const missing = { code: 'content/missing' }

/** `guest` publishes `shop`, `ci` only its previews, and `admin` all sites. */
class Edge {
  readonly stored = new Map<string, Uint8Array>()
  readonly pins = new Map<string, Set<string>>()
  readonly uses = new Map<string, VersionUse[]>()
  readonly history = new Set<string>()
  readonly publicRoots = new Set<string>()
  readonly links = new StoredLinks()
  other: Edge | undefined
  site = 'shop'
  readBlocks = 0
  questions = 0
  readonly rights: ContentRights = new ContentRights({
    isUnlimited: user => user === 'admin',
    may: (account, action, label) =>
      label === this.site && (account === 'guest' || (account === 'ci' && action === 'publish-previews')),
    namedSitesOf: account => (['guest', 'ci'].includes(account) ? ['shop'] : []),
    versions: {
      usesOf: root => this.uses.get(root) ?? [],
      isPublic: async root => this.publicRoots.has(root),
    },
    zoneSitesOf: () => [],
    wasEverLive: async (label, root) => this.history.has(`${label} ${root}`),
    store: {
      rootsWith: cid =>
        [...this.pins].flatMap(([root, all]) => (all.has(formatCid(cid)) ? parseCid(root) : [])),
      contains: (root, block) => this.pins.get(root)?.has(block) === true,
      local: async cid => {
        this.readBlocks++
        return this.stored.get(formatCid(cid))
      },
      linksOf: this.links.linksOf,
    },
    askOtherEdges: async (user, root) => {
      this.questions++
      return (await this.other?.rights.mayUse(user, root)) === true
    },
    blocksMax: 1000,
  })

  async add(tree: Tree, label: string, kind: VersionUse['kind'] = 'live', by?: string) {
    const { root: cid, blocks, get } = await buildFixture(tree)
    const root = formatCid(cid)
    for (const [key, { bytes }] of blocks) this.stored.set(key, bytes)
    const nodes = new Map()
    const onNode = (node: string, links: object) => nodes.set(node, links)
    await walk({ root: cid, visit: async one => get(one), blocksMax: 1000, windowBlocks: 1, onNode })
    this.links.set(root, nodes)
    this.pins.set(root, new Set(blocks.keys()))
    this.uses.set(root, [...(this.uses.get(root) ?? []), { label, kind, by, live: undefined }])
    return root
  }

  /** Sends the blocks that the edge asks for, or only the root. Returns their number. */
  async upload(user: string, tree: Tree, { sendsOnlyRoot = false } = {}) {
    const { root: cid, blocks } = await buildFixture(tree)
    const root = formatCid(cid)
    const upload = this.rights.openUpload(user, root)
    let sent = 0
    for (const [key, { bytes }] of blocks) {
      if ((await upload.mayReuse(parseCid(key))) && this.stored.has(key)) continue
      if (sendsOnlyRoot && key !== root) continue
      this.stored.set(key, bytes)
      upload.received(parseCid(key))
      sent++
    }
    await this.rights.completeUpload(user, root)
    return { root, sent }
  }
}

test('a CID gives no right to the version of another site, or to its files and folders', async () => {
  const edge = new Edge()
  const office = await edge.add({ staff }, 'office')
  for (const user of ['guest', 'ci', followerOf('shop')]) {
    await assert.rejects(edge.rights.requireVersion(user, office), denied)
    await assert.rejects(edge.rights.completeUpload(user, office), missing)
    for (const block of edge.stored.keys())
      assert.equal(await edge.rights.mayRead(user, parseCid(block)), false)
    for (const tree of [{ folder: staff }, { 'file.html': 'salaries' }])
      await assert.rejects(edge.upload(user, tree, { sendsOnlyRoot: true }), missing)
  }
  await edge.rights.requireVersion('admin', office)
  await edge.rights.requireVersion(followerOf('office'), office)
  assert.equal((await edge.upload('admin', { other: staff })).sent, 1)
})

test('whoever has the bytes publishes them, and sends only what is neither its own nor public', async () => {
  const edge = new Edge()
  const office = await edge.add({ staff }, 'office')
  await edge.add({ own: { 'a.js': 'a' } }, 'shop')
  edge.publicRoots.add(await edge.add({ lib: { 'b.js': 'b' } }, 'blog'))
  assert.equal((await edge.upload('guest', { own: { 'a.js': 'a' }, lib: { 'b.js': 'b' } })).sent, 1)
  assert.deepEqual(await edge.upload('guest', { staff }), { root: office, sent: 3 })
  await edge.rights.requireVersion('guest', office)
  await assert.rejects(edge.rights.requireVersion('ci', office), denied)
})

test('unchanged folders are checked without being read, also if the command does not ask about them', async () => {
  const edge = new Edge()
  const folders = { a: { inner: { 'a.html': 'a' } }, b: { 'b.html': 'b' } }
  await edge.add(folders, 'shop')
  const next = await buildFixture({ ...folders, 'index.html': 'new' })
  const root = formatCid(next.root)
  const upload = edge.rights.openUpload('guest', root)
  for (const [key, { bytes }] of next.blocks) {
    if (edge.stored.has(key)) continue
    edge.stored.set(key, bytes)
    upload.received(parseCid(key))
  }
  await edge.rights.completeUpload('guest', root)
  assert.equal(edge.readBlocks, 1)
})

test('a rollback to a version that is no longer kept waits for no other edge', async () => {
  const edge = new Edge()
  const root = formatCid((await buildFixture({ staff })).root)
  edge.history.add(`shop ${root}`)
  await edge.rights.completeUpload('guest', root)
  assert.deepEqual([await edge.rights.mayUse('guest', root), edge.questions], [true, 0])
})

test('a node that is pinned for an own version does not permit its links', async () => {
  const edge = new Edge()
  await edge.add({ staff }, 'office')
  const shop = await edge.add({ 'index.html': 'shop' }, 'shop')
  edge.pins.get(shop)!.add(formatCid((await buildFixture(staff)).root))
  await assert.rejects(edge.upload('guest', { folder: staff }, { sendsOnlyRoot: true }), missing)
})

test('a kept version counts only if it was live, and stays readable when it is no longer kept', async () => {
  const edge = new Edge()
  const root = await edge.add({ staff }, 'shop', 'kept')
  await assert.rejects(edge.rights.requireVersion('guest', root), denied)
  edge.history.add(`shop ${root}`)
  assert.equal(await edge.rights.mayUse('guest', root), true)
  edge.uses.clear()
  edge.pins.clear()
  for (const block of [...edge.stored.keys()].reverse()) {
    assert.equal(await edge.rights.mayRead('guest', parseCid(block)), true)
    assert.equal(await edge.rights.mayRead('stranger', parseCid(block)), false)
  }
  await edge.rights.completeUpload('guest', root)
  edge.site = 'blog'
  assert.equal(await edge.rights.mayUse('guest', root), false)
  for (const block of edge.stored.keys())
    assert.equal(await edge.rights.mayRead('guest', parseCid(block)), false)
})

test('a key for previews uses its own previews and the live version, and no other previews', async () => {
  const edge = new Edge()
  const roots = [
    await edge.add({ a: 'own' }, 'shop', 'preview', 'ci'),
    await edge.add({ a: 'live' }, 'shop'),
    await edge.add({ a: 'other' }, 'shop', 'preview', 'guest'),
  ]
  const usable = (user: string) => Promise.all(roots.map(root => edge.rights.mayUse(user, root)))
  assert.deepEqual(await usable('ci'), [true, true, false])
  assert.deepEqual(await usable('guest'), [true, true, true])
})

test('another edge confirms an upload only for its uploader', async () => {
  const [first, second] = [new Edge(), new Edge()]
  const { root } = await first.upload('guest', { staff })
  await assert.rejects(second.rights.requireVersion('guest', root), denied)
  second.other = first
  await second.rights.requireVersion('guest', root)
  await assert.rejects(second.rights.requireVersion('ci', root), denied)
  await assert.rejects(second.rights.completeUpload('ci', root), missing)
})

test('a confirmation does not wait for a silent edge', async () => {
  assert.equal(await anyConfirms([new Promise(() => {}), Promise.resolve(true)]), true)
  assert.equal(await anyConfirms([Promise.resolve(false)]), false)
  assert.equal(await anyConfirms([]), false)
})
