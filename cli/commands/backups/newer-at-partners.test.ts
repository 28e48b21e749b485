import assert from 'node:assert/strict'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { withChecksum } from '../../../base/checksummed-json.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { newerAtPartners } from './newer-at-partners.ts'

const owned = {
  type: 'owner',
  id: 'a1',
  version: 1,
  name: 'cdn.example.net',
  seed: '1'.repeat(64),
  edges: [],
  domains: [],
}

function tableOf(statement: object): string {
  return withChecksum(JSON.stringify({ version: 1, statements: [['*', statement]] }))
}

test('a restore speaks of partners only if one may keep copies of this network', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-partners-'))
  const paths = { data: folder.path, config: join(folder.path, 'edge.toml') }
  const notesWith = async (text: string): Promise<number> => {
    await writeWhole(join(folder.path, 'statements', 'partners.json'), text)
    return (await newerAtPartners(paths, false)).length
  }
  assert.deepEqual(await newerAtPartners(paths, false), [])
  assert.equal(await notesWith(tableOf(owned)), 1)
  assert.equal(await notesWith(tableOf({ ...owned, endedBy: 'owner' })), 0)
  assert.equal(await notesWith('damaged'), 1)
})
