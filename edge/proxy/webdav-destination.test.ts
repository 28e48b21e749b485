import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startEdge, startOrigin } from '../io/testing-proxy.ts'

const move = (destination: string) => ({ method: 'MOVE', headers: { destination } })

test('an origin gets the destination with its own scheme, and with the Host that it receives', async t => {
  const { url: origin } = await startOrigin(t, (from, to) => to.end(from.headers['destination']))
  const expected = { visitor: 'http://shop.example', origin, 'files.example': 'http://files.example' }
  for (const [host, start] of Object.entries(expected)) {
    const { send } = await startEdge(t, { origin, settings: { host } })
    assert.equal((await send('/a', move('https://shop.example/b%20c/'))).text, `${start}/b%20c/`)
    for (const other of ['https://other.example/b', 'document-id'])
      assert.equal((await send('/a', move(other))).text, other)
  }
})

test('the destination follows the rules of the site, and must lead to the same origin', async t => {
  const { url: origin } = await startOrigin(t, (from, to) => to.end(from.headers['destination']))
  const { send } = await startEdge(t, { files: { _redirects: `/dav/* ${origin}/remote/:splat 200` } })
  assert.equal((await send('/dav/a', move('http://shop.example/dav/b'))).text, `${origin}/remote/b`)
  assert.equal((await send('/dav/a', move('/remote/b'))).status, 502)
})
