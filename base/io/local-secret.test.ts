import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { LocalSecret, offerSecret, secretField, secretHeaders } from './local-secret.ts'

test('a secret goes only to its server and route, and no other file is ever sent', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-secret-'))
  t.after(() => rm(folder, { recursive: true }))
  const files = ['missing', 'foreign', 'stale', 'current'].map(name => join(folder, name))
  const secret = new LocalSecret()
  await writeFile(files[1]!, 'root:hash\n')
  await new LocalSecret().write(files[2]!)
  await secret.write(files[3]!)
  assert.equal((await stat(files[3]!)).mode & 0o777, 0o600)

  const server = { address: '127.0.0.1', httpPort: 1 }
  offerSecret({ ...server, files, paths: ['/status'] })
  const sent = (await secretHeaders(server, '/status'))[secretField]!
  assert.ok(secret.isIn(sent))
  assert.doesNotMatch(sent, /root/)
  for (const wrong of [undefined, '', ',', await readFile(files[2]!, 'utf8')]) assert.ok(!secret.isIn(wrong))
  assert.deepEqual(await secretHeaders(server, '/other'), {})
  assert.deepEqual(await secretHeaders({ ...server, httpPort: 2 }, '/status'), {})
  assert.deepEqual(await secretHeaders({ ...server, address: '127.0.0.2' }, '/status'), {})
})
