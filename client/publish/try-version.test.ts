import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { tryVersion } from './try-version.ts'

test('a failed trial names the migrations that the edge applied', async () => {
  const applied = ['the database shop got the migrations 2.sql']
  await using server = createServer((_, response) =>
    response.end(
      JSON.stringify({ tried: { status: 500 }, live: { status: 200 }, appliedMigrations: applied.splice(0) }),
    ),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const edge = { address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }
  const wallet = { address: `0x${'1'.repeat(40)}`, sign: async () => `0x${'1'.repeat(130)}` }
  const session = { account: { wallet }, monitor: { signalOf() {} } }
  const attempt = () => tryVersion(session as never, [edge as never], 'shop', 'root')
  await assert.rejects(attempt(), {
    code: 'publish/broken',
    meaning: /live data.*shop got the migrations 2\.sql/,
  })
  await assert.rejects(attempt(), { meaning: /stays as it is\.$/ })
})
