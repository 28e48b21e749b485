// The pool with processes that only report numbers, and a clock that the test moves.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestClock } from '../testing-clock.ts'
import { noSecrets } from './options-file.ts'
import { type FunctionSite, type PoolLimits, ProcessPool } from './process-pool.ts'

const usual: PoolLimits = {
  processesMax: 4,
  requestsMax: 8,
  idleMs: 60_000,
  memoryBytesMax: 100,
  runtimeBytes: 0,
  requestMs: 10,
  reserveMs: 200,
}

function pool(limits: Partial<PoolLimits> = {}) {
  const clock = new TestClock()
  const started: string[] = []
  const ended: string[] = []
  const priorities: string[] = []
  const usage = { cpuMs: 0, memoryBytes: 1 }
  const used: number[] = []
  const processes = new ProcessPool({
    clock,
    limits: { ...usual, ...limits },
    onUsage: (_, { cpuMs }) => void used.push(cpuMs),
    async start({ label, root }) {
      started.push(`${label} ${root}`)
      const end = Promise.withResolvers<string>()
      return {
        usage: () => ({ ...usage }),
        setBusy: isBusy => void priorities.push(isBusy ? 'low' : 'normal'),
        ended: end.promise,
        end() {
          ended.push(`${label} ${root}`)
          end.resolve('')
        },
      }
    },
  })
  const acquire = async (site: FunctionSite, client = '192.0.2.1') => processes.acquire(site, client)
  return { clock, started, ended, priorities, usage, used, acquire }
}

const site = (label: string, owner = label, root = '1'): FunctionSite => ({
  label,
  owner,
  root,
  tenure: label,
  secrets: noSecrets,
})

test('one process answers all requests of a version, and ends when idle or replaced', async () => {
  const { clock, started, ended, acquire } = pool()
  const lease = await acquire(site('a'))
  ;(await acquire(site('a'))).release()
  const next = await acquire(site('a', 'a', '2'))
  await clock.pass(2000)
  assert.deepEqual([started, ended], [['a 1', 'a 2'], []])
  lease.release()
  await clock.pass(2000)
  assert.deepEqual(ended, ['a 1'], 'the old version answered its last request')
  next.release()
  await clock.pass(62_000)
  assert.deepEqual(ended, ['a 1', 'a 2'])
})

test('a process over its limit ends, the request learns why, and the site pauses longer each time', async () => {
  const { clock, usage, acquire, used } = pool()
  for (const pauseMs of [1000, 2000, 4000]) {
    const lease = await acquire(site('a'))
    await clock.pass(100)
    usage.cpuMs += 250
    await clock.pass(200)
    assert.match((await lease.failure()).message, /a used more than 200 ms of CPU time at once/)
    lease.release()
    await assert.rejects(acquire(site('a')), { code: 'function/limited' })
    ;(await acquire(site('b'))).release()
    await clock.pass(pauseMs - 500)
    await assert.rejects(acquire(site('a')), { code: 'function/limited' })
    await clock.pass(600)
  }
  assert(used.includes(250))
  usage.cpuMs += 250
  const last = await acquire(site('a'))
  usage.cpuMs += 250
  await clock.pass(200)
  last.release()
  ;(await acquire(site('a', 'a', 'corrected'))).release()
  const lease = await acquire(site('c'))
  usage.memoryBytes = 101
  await clock.pass(1200)
  assert.match((await lease.failure()).message, /more memory/)
})

test('a busy process gives way to others, soon after the request that makes it busy', async () => {
  const { clock, usage, priorities, acquire } = pool()
  ;(await acquire(site('a'))).release()
  await clock.pass(1100)
  const lease = await acquire(site('a'))
  usage.cpuMs += 90
  await clock.pass(150)
  assert.deepEqual(priorities, ['low'])
  lease.release()
  await clock.pass(1100)
  assert.deepEqual(priorities, ['low', 'normal'])
})

test('many short requests use a core without giving way', async () => {
  const { clock, usage, priorities, acquire } = pool()
  for (let i = 0; i < 5; i++) {
    for (let request = 0; request < 200; request++) (await acquire(site('a'))).release()
    usage.cpuMs += 95
    await clock.pass(100)
  }
  assert.deepEqual(priorities, [])
})

test('CPU time that requests brought with them is no excess', async () => {
  const { clock, usage, ended, acquire } = pool()
  for (let i = 0; i < 100; i++) {
    ;(await acquire(site('a'))).release()
    usage.cpuMs += 9
    await clock.pass(1000)
  }
  assert.deepEqual(ended, [])
})

test('requests of a site and processes of an owner are limited; idle processes give way', async () => {
  const { acquire, ended, clock } = pool()
  const acquireAs = (client: string) => acquire(site('a', 'ann'), client)
  const leases = await Promise.all(Array.from({ length: 6 }, () => acquireAs('192.0.2.1')))
  const late = [acquireAs('192.0.2.1'), acquireAs('192.0.2.1')]
  leases.shift()!.release()
  leases.push(await late[0]!)
  leases.push(await acquireAs('192.0.2.2'))
  const refused = assert.rejects(late[1]!, /8 requests at once, which all clients share/)
  await clock.pass(6000)
  await refused
  await assert.rejects(acquire(site('b', 'ann')), /of this owner/)
  for (const lease of leases) lease.release()
  ;(await acquire(site('b', 'ann'))).release()
  await Promise.resolve()
  assert.deepEqual(ended, ['a 1'])
  for (const name of ['x', 'y', 'z']) await acquire(site(name))
  await acquire(site('last'))
  await assert.rejects(acquire(site('more')), /4 sites already/)
})
