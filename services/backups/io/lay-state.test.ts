import assert from 'node:assert/strict'
import * as fs from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { generateIdentity } from 'age-encryption'
import { readSettings } from '../../../config/io/read-settings.ts'
import { openSqliteStore } from '../../key-value/io/sqlite-store.ts'
import { openSeries, readChange, sealChange } from '../state-changes.ts'
import { layState, newerInState } from './lay-state.ts'
import { outsideFiles, stateSourceOf } from './state-source.ts'

const key = await generateIdentity()
const openValues = (data: string) =>
  openSqliteStore({ path: join(data, 'values.sqlite'), bytesMax: 1e8, siteBytesMax: 1e6, now: Date.now })

async function folderWith(t: TestContext, files: Record<string, string>, values: Record<string, string>) {
  const stage = await fs.mkdtemp(join(tmpdir(), 'inxt-state-'))
  t.after(() => fs.rm(stage, { recursive: true, force: true }))
  const data = join(stage, 'data')
  for (const [name, text] of Object.entries({ 'identity.pem': 'the key', ...files })) {
    await fs.mkdir(dirname(join(data, name)), { recursive: true })
    await fs.writeFile(join(data, name), text)
  }
  const store = await openValues(data)
  for (const [space, text] of Object.entries(values))
    await store.put(space, 'all', {
      value: Buffer.from(text),
      metadata: undefined,
      expiresAt: undefined,
      version: 1,
    })
  await store.close()
  return { stage, data }
}

async function stateOf(data: string, outside = new Map<string, string>()) {
  const store = await openValues(data)
  const { entries } = await readChange(
    stateSourceOf(
      data,
      () => store,
      () => outside,
    ),
    new Map(),
  )
  await store.close()
  return { createdAt: 0, files: await openSeries(await sealChange(entries, key), key) }
}

test('a restore has the files and values of the backup, and everything else from the state', async t => {
  const daily = ['blocks/shards/a/b', 'stores.sqlite', 'objects/shop.json', 'clock.json']
  const each = (text: string) => Object.fromEntries([...daily, 'unknown.json'].map(name => [name, text]))
  const backup = await folderWith(
    t,
    { ...each('old'), 'chain/blocks': '1\n', 'domains/gone.json': '' },
    { shop: 'old', 'shop secrets': 'old', 'gone secrets': 'old' },
  )
  const present = await folderWith(
    t,
    {
      ...each('new'),
      'chain/blocks': '1\n2\n3\n',
      'domains/a.json': '{"domain":"example.org"}',
      'damage/inventory/payments.sqlite.seen': '',
      'local-secret': 'new',
    },
    { shop: 'new', 'shop secrets': 'new', 'shop code-keys': 'new' },
  )
  const state = await stateOf(present.data)
  assert.deepEqual(await newerInState(state, backup.stage), [
    '2 changes of sites, members, tokens or domains',
    'domains/gone.json',
    'the secrets of gone',
    'the secrets of shop',
    'the zone example.org',
    'unknown.json',
  ])
  assert.equal(await layState(state, backup.stage), true)
  assert.deepEqual(await stateOf(backup.data), state)
  assert.deepEqual(await newerInState(state, backup.stage), [])
  const read = (name: string) => fs.readFile(join(backup.data, name), 'utf8').catch(() => undefined)
  for (const name of daily) assert.equal(await read(name), 'old')
  assert.equal(await read('unknown.json'), 'new')
  for (const name of ['domains/gone.json', 'local-secret', 'damage/inventory/payments.sqlite.seen'])
    assert.equal(await read(name), undefined)
  const values = await openValues(backup.data)
  const texts = values.sites().map(space => `${space}: ${Buffer.from(values.get(space, 'all')!.value!)}`)
  await values.close()
  assert.deepEqual(texts, ['shop: old', 'shop code-keys: new', 'shop secrets: new'])
})

test('the settings and the small files that they name come from the state, unless they are invalid', async t => {
  const { stage, data } = await folderWith(t, {}, {})
  const [config, list] = [join(stage, 'present.json'), join(stage, 'present.deny')]
  const valid = JSON.stringify({ content: { denyLists: list } })
  await fs.writeFile(list, 'shop')
  await fs.writeFile(config, valid)
  const outside = outsideFiles(config, (await readSettings({ config, set: [] })).settings, data)
  for (const text of [valid, '{"content":']) {
    await fs.writeFile(config, text)
    await layState(await stateOf(data, outside), stage)
    assert.equal(await fs.readFile(join(stage, 'edge.json'), 'utf8'), valid)
  }
  assert.equal(await fs.readFile(join(stage, 'files', 'content.denyLists'), 'utf8'), 'shop')
})

test('the state of another edge changes nothing', async t => {
  const backup = await folderWith(t, { 'chain/blocks': '1\n' }, {})
  const other = await folderWith(t, { 'identity.pem': 'another key' }, {})
  const before = await stateOf(backup.data)
  assert.equal(await layState(await stateOf(other.data), backup.stage), false)
  assert.deepEqual(await stateOf(backup.data), before)
})

test('a change while the state is read does not mix two moments', async () => {
  const files = new Map(Object.entries({ zone: 'old', key: 'old' }))
  const read = async (name: string) => {
    const content = Buffer.from(files.get(name)!)
    files.set('zone', 'new').set('key', 'new')
    return content
  }
  const { entries } = await readChange({ stamps: async () => new Map(files), read }, new Map())
  const opened = await openSeries(await sealChange(entries, key), key)
  assert.equal([...opened.values()].join(), 'new,new')
})
