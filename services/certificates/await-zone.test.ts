import assert from 'node:assert/strict'
import { test } from 'node:test'
import { awaitZone } from './await-zone.ts'

const certificate = { chain: 'chain', key: 'key' }

test('a bounded number of handshakes wait for their zone, and others do not wait', async () => {
  const loading = new Set(['new.example', 'held.example'])
  const served = new Set(['held.example'])
  const find = awaitZone(
    host => (served.has(host!) ? certificate : undefined),
    host => loading.has(host),
    () => 60_000,
  )
  assert.equal(find('held.example'), certificate)
  assert.equal(find('unknown.example'), undefined)
  const handshakes = Array.from({ length: 257 }, () => find('new.example'))
  served.add('new.example')
  loading.clear()
  assert.deepEqual(await Promise.all(handshakes), [...Array(256).fill(certificate), undefined])
})

test('a handshake is refused if its zone does not arrive in time', async () => {
  const find = awaitZone(
    () => undefined,
    () => true,
    () => 1,
  )
  assert.equal(await find('new.example'), undefined)
})
