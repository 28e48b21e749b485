// Uninstalling a made-up data folder. test/e2e/private-network.test.ts uninstalls a running edge.

import assert from 'node:assert/strict'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { writeWhole } from '../../../base/io/file.ts'
import { service } from '../../../client/server/usual-paths.ts'
import { openIdentity } from '../../../overlay/io/identity.ts'
import { deleteData, edgeUninstall } from './uninstall.ts'

test('a backup in the folder of the service stays, and is named', async t => {
  const data = await mkdtemp(join(tmpdir(), 'inxt-uninstall-'))
  t.after(() => rm(data, { recursive: true }))
  t.mock.property(service as { data: string }, 'data', data)
  for (const name of ['a.tar.gz', 'backups/b.tar.gz', 'identity.pem', 'chain/blocks', '.restore/edge.json'])
    await writeWhole(join(data, name), name)
  assert.deepEqual(await deleteData(data, join(data, 'edge.json')), ['a.tar.gz', 'backups'])
  assert.deepEqual(await readdir(data), ['a.tar.gz', 'backups'])
})

test('--yes deletes no key whose network is unknown, and no option deletes files of others', async t => {
  const data = await mkdtemp(join(tmpdir(), 'inxt-uninstall-'))
  t.after(() => rm(data, { recursive: true }))
  process.env['XDG_CONFIG_HOME'] = data
  await openIdentity(join(data, 'identity.pem'))
  for (const name of ['notes.txt', 'operator.json']) await writeWhole(join(data, name), name)
  const options = { data, yes: true, discardCopies: false, json: true }

  await assert.rejects(edgeUninstall(options), { code: 'input/declined', hint: /--config.*--discard-copies/ })
  assert.deepEqual(await readdir(data), ['identity.pem', 'notes.txt', 'operator.json'])
  await edgeUninstall({ ...options, discardCopies: true })
  assert.deepEqual(await readdir(data), ['notes.txt'])
})
