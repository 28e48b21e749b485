import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { formatCid } from '../../content/dag/cid.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import { buildFixture, type Tree } from '../../content/dag/testing-dags.ts'
import { contenthashOf } from './point-name.ts'
import { ReplacedVersion } from './replaced-version.ts'

async function replace(
  before: Tree | undefined,
  after: Tree,
  { get, mayBecomeEncrypted = false }: { get?: GetBlock; mayBecomeEncrypted?: boolean } = {},
) {
  const [live, next] = [await buildFixture(before ?? {}), await buildFixture(after)]
  const name = { label: 'shop', contenthash: before ? contenthashOf(live.root) : '0x', mayBecomeEncrypted }
  let reads = 0
  const counting: GetBlock = cid => {
    reads++
    return (get ?? live.get)(cid)
  }
  using replaced = new ReplacedVersion(name, counting, next)
  const { changes, undoArgs } = await replaced.describe()
  const counts = changes && [changes.added, changes.changed, changes.removed]
  const [liveId, nextId] = [live, next].map(({ root }) => formatCid(root).slice(-8))
  return { counts, undo: undoArgs?.join(' ').replace(liveId!, 'OLD').replace(nextId!, 'NEW'), reads }
}

const site = { 'index.html': 'home', docs: { 'a.html': 'a' } }

test('only the folders that differ are read, each once', async () => {
  assert.deepEqual(await replace({ ...site, old: '1' }, { ...site, 'index.html': 'new', a: '2', b: '3' }), {
    counts: [2, 1, 1],
    undo: 'rollback shop OLD --if-live NEW',
    reads: 1,
  })
  assert.deepEqual(await replace(site, site), { counts: [0, 0, 0], undo: undefined, reads: 0 })
  assert.deepEqual(await replace(undefined, site), {
    counts: [2, 0, 0],
    undo: 'unpublish shop --if-live NEW',
    reads: 0,
  })
})

test('a version that is lost, slow or very different leaves the changes unknown', async () => {
  const unknown = { counts: undefined, undo: 'rollback shop OLD --if-live NEW', reads: 1 }
  const lost = () => Promise.reject(new Fault('content/missing', 'no edge has it'))
  assert.deepEqual(await replace(site, { a: '1' }, { get: lost }), unknown)
  assert.deepEqual(await replace(site, { a: '1' }, { get: () => new Promise(() => {}) }), unknown)
  const folders = Object.fromEntries(Array.from({ length: 1100 }, (_, i) => [`${i}`, { page: `${i}` }]))
  assert.deepEqual(await replace(folders, site), { ...unknown, reads: 1000 })
})

test('the undo has the options without which it would be refused', async () => {
  const secure = { ...site, '_proxy.json': '{ "httpsOnly": true }' }
  assert.equal((await replace(site, secure)).undo, 'rollback shop OLD --if-live NEW --weaken-protection')
  assert.equal((await replace(secure, site)).undo, 'rollback shop OLD --if-live NEW')
  const encrypted = await replace(site, { a: '1' }, { mayBecomeEncrypted: true })
  assert.equal(encrypted.undo, 'rollback shop OLD --if-live NEW --make-public')
})

test('a live version that does not arrive in time gives a warning', async t => {
  const [live, next] = [await buildFixture({ a: '1' }), await buildFixture({ a: '2' })]
  const name = { label: 'shop', contenthash: contenthashOf(live.root), isClearedFirst: false }
  using replaced = new ReplacedVersion(name, () => new Promise(() => {}), next)
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const inspecting = replaced.inspect()
  t.mock.timers.tick(20_000)
  const { changes, findings } = await inspecting
  assert.deepEqual([changes, findings.map(({ isWarning }) => isWarning)], [undefined, [true]])
})

test('the assets of a site with very many pages are still compared', async () => {
  const version = (text: string) =>
    buildFixture({
      ...Object.fromEntries(
        Array.from({ length: 1100 }, (_, i) => [`${i}`, { 'index.html': `${text} ${i}` }]),
      ),
      _astro: { [`${text}.js`]: '', 'same.css': text },
    })
  const [live, next] = [await version('old'), await version('new')]
  const name = { label: 'shop', contenthash: contenthashOf(live.root), isClearedFirst: false }
  using replaced = new ReplacedVersion(name, live.get, next)
  const { changes, findings } = await replaced.inspect()
  assert.deepEqual(
    changes?.map(({ change, path }) => `${change} ${path}`),
    ['added _astro/new.js', 'removed _astro/old.js', 'changed _astro/same.css'],
  )
  assert.deepEqual(findings[0]?.paths, ['_astro/same.css'])
})
