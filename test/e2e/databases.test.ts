// The binding for D1 in the real runtime, beside the recorded answers of miniflare.

import assert from 'node:assert/strict'
import { mkdtemp, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { d1Date, d1Worker } from '../d1-cases.ts'
import { removeFolder } from '../remove-folder.ts'
import { serveWorker } from './serve-worker.ts'

const cache = await mkdtemp(join(tmpdir(), 'inxt-databases-'))
process.env['XDG_CACHE_HOME'] = cache
after(() => removeFolder(cache))

function serve(stack: AsyncDisposableStack, worker: string, database: object) {
  const options = JSON.stringify({
    compatibilityDate: d1Date,
    databases: { DB: { name: 'main', ...database } },
  })
  return serveWorker(
    stack,
    { '_functions.json': options, '_worker.js': worker },
    { 'functions.sandbox': 'optional' },
  )
}

test('D1 answers as under miniflare', async () => {
  await using stack = new AsyncDisposableStack()
  const { url } = await serve(stack, d1Worker, {})
  const recorded = JSON.parse(await readFile(new URL('../d1-cases.json', import.meta.url), 'utf8'))
  assert.deepEqual(await (await fetch(url)).json(), recorded)
})

test('the first queries of a version wait for its migrations, which run once', async () => {
  await using stack = new AsyncDisposableStack()
  const worker =
    "export default { fetch: async (_, { DB }) => Response.json(await DB.prepare('SELECT * FROM t').raw()) }"
  const files = [{ name: '0001.sql', sql: 'CREATE TABLE t (a);\nINSERT INTO t VALUES (1);' }]
  const { url, lines } = await serve(stack, worker, { migrations: { table: 'd1_migrations', files } })
  const answers = await Promise.all([1, 2, 3].map(async () => (await fetch(url)).text()))
  assert.deepEqual(answers, ['[[1]]', '[[1]]', '[[1]]'])
  assert.deepEqual(lines, ['the database main got the migrations 0001.sql'])
})
