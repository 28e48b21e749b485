import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { utf8 } from '../../../base/bytes.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { cidOf, formatCid, rawCodec } from '../../../content/dag/cid.ts'
import { blockPathOf } from '../../../content/io/block-files.ts'
import { ReferenceHolders } from '../../../content/io/reference-holders.ts'
import { referencedBlocks } from './missing-parts.ts'

async function openReleasedEdge(t: TestContext) {
  const folder = await fs.mkdtemp(join(tmpdir(), 'inxt-referenced-'))
  t.after(() => fs.rm(folder, { recursive: true, force: true }))
  const archive = join(import.meta.dirname, '../../../test/releases/0.7.0/data.tar.gz')
  execFileSync('tar', ['-xzf', archive, '-C', folder])
  const data = join(folder, 'edge')
  const settings = { ...settingsFrom([]), 'chain.addresses': join(data, 'contracts.json') }
  const addBlock = async (text: string): Promise<string> => {
    const root = formatCid(cidOf(rawCodec, utf8(text)))
    await writeWhole(blockPathOf(join(data, 'blocks'), root), text)
    return root
  }
  return { folder, data, addBlock, blocks: (states = [data]) => referencedBlocks({ settings, data }, states) }
}

test('a backup has the versions of an offline site, and no dropped one', async t => {
  const { data, addBlock, blocks } = await openReleasedEdge(t)
  const [offline, dropped] = [await addBlock('offline'), await addBlock('dropped')]
  const file = join(data, 'statements/versions.json')
  const { statements } = JSON.parse(await fs.readFile(file, 'utf8'))
  const [, stored] = statements[0]
  statements.push([
    'blog',
    { ...stored, note: { ...stored.note, isPreview: false, versions: [{ root: offline }] } },
  ])
  await fs.writeFile(file, JSON.stringify({ version: 1, statements }))
  const found = await blocks()
  assert.deepEqual([found?.has(offline), found?.has(dropped)], [true, false])
  await fs.writeFile(file, '{"version"')
  assert.equal(await blocks(), undefined)
})

test('a backup takes every block until a start has loaded all holders of references', async t => {
  const { data, blocks } = await openReleasedEdge(t)
  for (const isLoaded of [false, true]) {
    const before = await blocks()
    const holders = new ReferenceHolders(data)
    holders.add({ isLoaded: () => true })
    holders.updateMark()
    assert.deepEqual([holders.areLoaded(), await blocks()], [false, before])
    holders.add({ isLoaded: () => isLoaded })
    holders.allAdded()
    assert.deepEqual([holders.areLoaded(), (await blocks()) !== undefined], [isLoaded, isLoaded])
  }
})

test('a backup has an object that was added after its list was copied', async t => {
  const { folder, data, addBlock, blocks } = await openReleasedEdge(t)
  const copies = join(folder, 'copies')
  await fs.cp(data, copies, { recursive: true })
  const root = await addBlock('late')
  await writeWhole(join(data, 'objects/late_1.objects.json'), JSON.stringify({ version: 1, roots: [root] }))
  assert.equal((await blocks([copies]))?.has(root), false)
  assert.equal((await blocks([copies, data]))?.has(root), true)
})
