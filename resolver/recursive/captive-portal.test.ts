import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { parseName } from '../wire/name.ts'
import { type CaptivePortalState, createCaptivePortal } from './captive-portal.ts'
import type { Recursor } from './recursor.ts'
import { localResolution } from './responder.ts'
import { createTestClock } from './testing-recursor.ts'

function recursorOf(source: string): Recursor {
  return {
    resolve: async () => localResolution(0, [], { ttlS: 3600, source }),
    refusal: () => undefined,
    expectKeys() {},
    running: () => 0,
    flush: () => 0,
  }
}

test('the servers of the network are asked for some minutes, and their answers are short-lived', async () => {
  const clock = createTestClock(0)
  const changes: (CaptivePortalState | null)[] = []
  let servers: string[] = []
  const mode = createCaptivePortal({
    usual: recursorOf('the root'),
    findServers: async () => servers,
    open: found => ({ recursor: recursorOf(found.join()), close() {} }),
    clock,
    wallNow: clock.now,
    onChange: state => changes.push(state),
  })
  const ask = async (): Promise<[string, number]> => {
    const { source, ttlS } = await mode.recursor.resolve(parseName('login.hotel.example'), 1)
    return [source, ttlS]
  }
  await assert.rejects(mode.start(10), error => isFault(error, 'net/unreachable'))
  assert.deepEqual([await ask(), mode.read()], [['the root', 3600], null])
  servers = ['10.0.0.1']
  assert.deepEqual(await mode.start(10), { servers, until: 600_000 })
  assert.deepEqual(await ask(), ['10.0.0.1', 5])
  clock.advance(300_000)
  assert.equal((await mode.start(10)).until, 900_000)
  clock.advance(599_000)
  assert.equal(mode.read()?.until, 900_000)
  clock.advance(1_000)
  assert.deepEqual([await ask(), mode.read()], [['the root', 3600], null])
  assert.deepEqual(changes.at(-1), null)
})
