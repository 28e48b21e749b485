import assert from 'node:assert/strict'
import { createServer } from 'node:net'
import { test } from 'node:test'
import { realClock } from '../../../base/io/clock.ts'
import { listen } from '../../../edge/io/testing-proxy.ts'
import { measureOrigin } from './measure-origin.ts'

test('an origin counts as reachable if one of its permitted addresses accepts', async t => {
  const port = await listen(
    t,
    createServer(socket => socket.on('error', () => {}).end()),
  )
  const isReached = async (addresses: string[], denied = '') => {
    const guard = { resolve: async () => addresses, permits: (address: string) => address !== denied }
    const host = { origins: { guard, refuses: () => undefined }, settings: {} as never, clock: realClock }
    return (await measureOrigin(host, `http://origin.example:${port}`, 1)) !== undefined
  }
  assert.equal(await isReached(['127.0.0.2', '127.0.0.1']), true)
  assert.equal(await isReached(['127.0.0.2']), false)
  assert.equal(await isReached(['127.0.0.1'], '127.0.0.1'), false)
})
