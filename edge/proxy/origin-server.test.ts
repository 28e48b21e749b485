import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startEdge, startOrigin } from '../io/testing-proxy.ts'

test('plain headers replace those of visitors in every spelling, and an empty one removes them', async t => {
  const { url, seen } = await startOrigin(t, (_, to) => to.end())
  const headers = { 'X-Script-Name': '/shop', 'X-Forwarded-Proto': 'https', 'X-Debug': '' }
  const { send } = await startEdge(t, { origin: url, settings: { headers } })
  await send('/', {
    headers: { 'x-script-name': '/a', X_Script_Name: '/b', 'X-Debug': '1', 'X-Own': 'kept' },
  })
  assert.deepEqual(Object.fromEntries(Object.entries(seen[0]!.headers).filter(([name]) => name[0] === 'x')), {
    'x-own': 'kept',
    'x-forwarded-for': '127.0.0.1',
    'x-forwarded-host': 'shop.example',
    'x-forwarded-proto': 'https',
    'x-real-ip': '127.0.0.1',
    'x-script-name': '/shop',
  })
})
