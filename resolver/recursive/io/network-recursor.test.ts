import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { test } from 'node:test'
import { silentLog } from '../../../base/io/log.ts'
import { NetworkRecursor } from './network-recursor.ts'

test('a log-in ends in another network with the same DNS address', { timeout: 30_000 }, async t => {
  const silent = createSocket('udp4').bind(0, '127.0.0.1')
  await once(silent, 'listening')
  t.after(() => silent.close())
  const servers = ['127.0.0.1']
  let signature = 'hotel'
  const moved = Promise.withResolvers<void>()
  const system = {
    signature: async () => signature,
    read: async () => ({ isConnected: true, servers, domains: [] }),
  }
  const recursor = new NetworkRecursor(
    {
      roots: servers,
      serverPort: silent.address().port,
      forwards: [],
      fallbacks: [],
      routerUse: 'never',
      anchors: [],
      negativeAnchors: [],
      cacheBytesMax: 0,
      staleMaxS: 0,
    },
    { system, log: silentLog, onChange: () => signature === 'train' && moved.resolve() },
  )
  t.after(() => recursor.close())
  await recursor.start()
  assert.notEqual(recursor.logIn(10), null)
  signature = 'train'
  await moved.promise
  assert.equal(recursor.status().logIn, null)
})
