import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import type { LiveEdge } from '../live-edges.ts'
import { FirstCertificates } from './first-certificates.ts'

function open(hosts: Record<string, string[] | undefined>) {
  const world = { mustWait: false, refused: '', failing: '', held: new Set<string>(), now: 0 }
  const fail = () => Promise.reject(new Fault('net/unreachable', 'down'))
  const first = new FirstCertificates({
    others: () => Object.keys(hosts).map(peer => ({ peer }) as LiveEdge),
    mustWait: () => world.mustWait,
    hostsAt: async ({ peer }) => hosts[peer] ?? fail(),
    async adopt(host) {
      if (world.held.has(host)) return 'held'
      if (host === world.refused) return 'refused'
      if (host === world.failing) return fail()
      world.held.add(host)
      return 'taken'
    },
    now: () => world.now,
  })
  /** Returns the seconds until the end, or `secondsMax`. */
  const run = async (secondsMax: number): Promise<number> => {
    for (let seconds = 0; seconds < secondsMax; seconds++, world.now += 1000) {
      await first.turn()
      if (!first.isRunning) return seconds
    }
    return secondsMax
  }
  return { world, run }
}

const many = Array.from({ length: 100 }, (_, i) => `host-${i}`)

test('a new edge copies all certificates once it knows its hosts', async () => {
  const { world, run } = open({ a: many, b: ['host-1', 'other'] })
  world.mustWait = true
  assert.deepEqual([await run(60), world.held.size], [60, 0])
  Object.assign(world, { mustWait: false, refused: 'host-7' })
  assert.deepEqual([await run(5), world.held.size], [5, 100])
  world.refused = ''
  assert.deepEqual([await run(5), world.held.size], [0, 101])
  assert.equal(await open({ a: [] }).run(5), 0)
})

test('a certificate or an edge that never comes keeps it out of DNS for 15 s', async () => {
  const { world, run } = open({ a: many })
  world.failing = 'host-0'
  assert.deepEqual([await run(60), world.held.size], [15, 99])
  assert.equal(await open({ a: undefined }).run(60), 15)
  assert.equal(await open({}).run(60), 15)
})
