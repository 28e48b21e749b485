// What an edge finds without waiting is what it would find with waiting, and is verified and refused in the same way.

import assert from 'node:assert/strict'
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { delay, realClock } from '../../base/io/clock.ts'
import { createMeter } from '../../base/meter.ts'
import { cidOf, formatCid, rawCodec } from '../../content/dag/cid.ts'
import { buildFixture, noise } from '../../content/dag/testing-dags.ts'
import { DeniedContent } from '../../content/deny/denied-content.ts'
import { DenyList } from '../../content/deny/deny-list.ts'
import { guardBlocks } from '../../content/deny/guard-blocks.ts'
import { blockPathOf } from '../../content/io/block-files.ts'
import { openDiskStore } from '../../content/io/disk-store.ts'
import { type BlocksOptions, createBlocks } from '../../content/store/get-block.ts'
import { contentFor } from '../../services/content/content-for.ts'
import type { EdgeContext } from '../../services/edge-context.ts'

const files = { small: noise(1, 2000), remembered: noise(2, 40_000) }
const cidOfFile = (bytes: Uint8Array): string => formatCid(cidOf(rawCodec, bytes))

async function openSite(context: TestContext, denials: (root: string) => string = () => '') {
  // On a busy machine, a read could be slow enough to leave the next ones to the thread pool.
  context.mock.method(performance, 'now', () => 0)
  const folder = mkdtempSync(join(tmpdir(), 'inxt-content-'))
  context.after(() => rmSync(folder, { recursive: true, force: true }))
  const meter = createMeter()
  const store = await openDiskStore({ folder, bytesMax: 1e7, meter, spareBytes: async () => 1e9 })
  const fixture = await buildFixture({ docs: files, parts: noise(3, 60_000) }, 50_000)
  for (const block of fixture.blocks.values()) await store.put(block)
  const root = formatCid(fixture.root)
  const denied = new DeniedContent({
    labels: () => ['shop'],
    rootOf: () => root,
    namesOf: label => [label],
    referencesTo: () => 1,
  })
  const list = new DenyList()
  Array.from(list.add(denials(root), 'test.deny'))
  Array.from(denied.setList(list))
  const options = { store, meter, clock: realClock, memoryBytesMax: 1e6, providers: { find: async () => [] } }
  const blocks = guardBlocks(createBlocks(options as unknown as BlocksOptions), denied, () => {})
  const settings = { 'content.requestsPerProviderMax': 8 } as EdgeContext['settings']
  const sources = { blocks, denied, isResponsible: () => false, replication: { siteRequested() {} } }
  return { folder, root, content: contentFor({ meter, settings }, sources) }
}

test('the paths of a stored site are resolved and read without waiting', async context => {
  const { root, content } = await openSite(context)
  for (const bytes of Object.values(files)) assert.deepEqual(content.fromDisk!(root, cidOfFile(bytes)), bytes)
  assert.equal(content.fromDisk!(root, root), undefined, 'a folder is no file')
  for (const path of [
    '',
    'docs',
    'docs/',
    'docs/small',
    'docs/small/',
    'docs/small/x',
    'parts',
    'no',
    'docs/..',
  ]) {
    const found = content.resolveNow!(root, path)
    assert.deepEqual(found, await content.resolve(root, path, context.signal), path)
  }
  assert.equal(content.resolveNow!(cidOfFile(files.small), 'index.html'), undefined)
  assert.equal(content.resolveNow!(cidOfFile(noise(4, 9)), 'a'), undefined)
})

for (const [name, bytes] of Object.entries(files))
  for (const damage of ['changed', 'longer'])
    test(`a ${name} block whose file is ${damage} is not read`, async context => {
      const { folder, root, content } = await openSite(context)
      const path = blockPathOf(folder, cidOfFile(bytes))
      // The clock of the file system has to tick.
      await delay(20)
      if (damage === 'longer') appendFileSync(path, 'x')
      else writeFileSync(path, readFileSync(path).fill(0, 0, 9))
      assert.equal(content.fromDisk!(root, cidOfFile(bytes)), undefined)
      assert.equal(content.resolveNow!(root, `docs/${name}`), undefined)
    })

const denials: Record<string, (root: string) => string> = {
  name: () => 'shop',
  path: root => `/ipfs/${root}/docs/small`,
  block: () => cidOfFile(files.small),
}
for (const [what, denial] of Object.entries(denials))
  test(`a denied ${what} is left to the look-up that refuses it`, async context => {
    const { root, content } = await openSite(context, denial)
    assert.equal(content.resolveNow!(root, 'docs/small'), undefined)
    await assert.rejects(content.resolve(root, 'docs/small', context.signal), { code: 'content/denied' })
    if (what !== 'path') assert.equal(content.fromDisk!(root, cidOfFile(files.small)), undefined)
  })
