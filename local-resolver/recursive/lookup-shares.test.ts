// A household on a clock of its own. Its upstream answers after 100 ms, or else gives up after 4.4 s.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { rcodes, types } from '../../resolver/wire/codes.ts'
import { type Name, nameText, parseName, rootName } from '../../resolver/wire/name.ts'
import { lookUpsMax } from './lookup-shares.ts'
import type { Upstream } from './query-zone-servers.ts'
import { createTestClock, testRecursor } from './testing-recursor.ts'

const router = '192.168.1.1'
const stepMs = 100

function openHouse(isDead: (name: Name) => boolean) {
  const clock = createTestClock(0)
  const limited = new Set<string>()
  const running = new Set<unknown>()
  const upstream: Upstream = (name, _type, _endsAt, _avoided, signal) => {
    const { promise, resolve } = Promise.withResolvers<Awaited<ReturnType<Upstream>>>()
    const answer = { kind: 'nodata', sets: [], authorities: [], zone: rootName } as const
    const end = (found: Parameters<typeof resolve>[0]): void => {
      running.delete(promise)
      cancel()
      resolve(found)
    }
    const cancel = isDead(name)
      ? clock.after(4400, () => end('silence'))
      : clock.after(stepMs, () => end({ answers: new Map([[name, answer]]), server: 'a forwarder' }))
    signal!.addEventListener('abort', () => end('given up'))
    running.add(promise)
    assert.ok(running.size <= lookUpsMax)
    return promise
  }
  const onLimited = (client: string): void => void limited.add(client)
  const recursor = testRecursor([], () => undefined, clock, { upstream, onLimited })
  let count = 0
  /** In `pattern`, # is a new number, and % one of 20. Resolves with whether the query is answered. */
  const ask = async (pattern: string, client = router): Promise<boolean> => {
    const name = parseName(pattern.replaceAll('#', `${++count}`).replace('%', `${count % 20}`))
    if (recursor.refusal(name, types.A, client) === undefined)
      return (await recursor.resolve(name, types.A, { client })).rcode === rcodes.NOERROR
    limited.add(client)
    return false
  }
  /** Passes the time, while the router asks for `pattern`. */
  const live = async (seconds: number, pattern = '', perS = 0, eachStep = (): unknown => undefined) => {
    for (let step = 0; step < (1000 * seconds) / stepMs; step++) {
      for (let i = 0; i < (perS * stepMs) / 1000; i++) void ask(pattern)
      eachStep()
      clock.advance(stepMs)
      await setImmediate()
    }
  }
  /** Returns how many of 40 queries for `healthy` are answered beside those for `dead`. */
  const answeredBeside = async (dead: string, perS: number, healthy: string, client = router) => {
    const asked: Promise<boolean>[] = []
    await live(4, dead, perS, () => asked.push(ask(healthy, client)))
    return (await Promise.all(asked)).filter(Boolean).length
  }
  return { ask, live, answeredBeside, limited }
}

for (const [what, dead, perS, healthy] of [
  ['20 dead domains', 'x#.down%.com', 30, 'www.site#.org'],
  ['a dead domain below co.uk', 'x#.down.co.uk', 10, 'www.site#.co.uk'],
  ['a dead reverse zone', 'x#.113.0.203.in-addr.arpa', 10, 'x#.2.0.192.in-addr.arpa'],
] as const) {
  test(`behind a router, a minute of queries for ${what} costs no healthy name`, async () => {
    const { live, answeredBeside, limited } = openHouse(name => /down|113.0.203/.test(nameText(name)))
    await live(60, dead, perS)
    assert.deepEqual([await answeredBeside(dead, perS, healthy), [...limited]], [40, []])
  })
}

test('just after an outage, all names are answered, and the house is no flooder', async () => {
  let isOut = true
  const { ask, live, limited } = openHouse(() => isOut)
  await live(60, 'www.site#.org', 100)
  isOut = false
  const asked = Array.from({ length: 400 }, () => ask('www.site#.org'))
  await live(1)
  assert.deepEqual([(await Promise.all(asked)).filter(Boolean).length, [...limited]], [400, []])
})

for (const [what, dead, perS, healthy, client] of [
  ['another device', 'x.down#.com', 3000, 'x#.site.com', '192.168.1.50'],
  ['other domains behind its router', 'x#.down%.com', 3000, 'www.site#.com', router],
  ['its own suffix behind its router', 'x#.down.co.uk', 1000, 'www.site#.co.uk', router],
  ['a busy domain behind its router', 'x.down#.com', 1000, 'x#.site.com', router],
] as const) {
  test(`a flood that takes all places is named, and leaves room for ${what}`, async () => {
    const { live, answeredBeside, limited } = openHouse(name => name.includes('down'))
    await live(3, dead, perS)
    assert.deepEqual([await answeredBeside(dead, perS, healthy, client), [...limited]], [40, [router]])
  })
}
