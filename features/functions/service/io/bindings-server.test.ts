import assert from 'node:assert/strict'
import { once } from 'node:events'
import { request } from 'node:http'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import type { Binding } from '../binding-messages.ts'
import { bindingField } from '../runtime-fields.ts'
import { serveBindings } from './bindings-server.ts'

test('a binding accepts an upgrade, or refuses it with a page of any size', async t => {
  const upgrade = { connection: 'Upgrade', upgrade: 'websocket' }
  const part = Buffer.alloc(1 << 20, 'a')
  const assets: Binding = async ({ url }) =>
    url === '/echo'
      ? { status: 101, fields: Object.entries(upgrade), tunnel: incoming => incoming }
      : { status: 403, fields: [], body: Readable.from([part, part, part]) }
  const { port, close } = await serveBindings({ socket: undefined, token: '' }, { assets }, assert.ifError)
  t.after(close)
  const headers = { ...upgrade, [bindingField]: 'assets' }
  const send = (path: string) => request({ host: '127.0.0.1', port, path, headers, agent: false }).end()
  const [, socket] = await once(send('/echo'), 'upgrade')
  assert.equal(await text(socket.end('hello')), 'hello')
  const [refusal] = await once(send('/other'), 'response')
  assert.deepEqual([refusal.statusCode, (await text(refusal)).length], [403, 3 * part.length])
})
