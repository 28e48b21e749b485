// The pool with processes that only report numbers, and a clock that the test moves.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SharedCounts } from '../../../base/io/threads/joint-counts.ts'
import { networkOf } from '../../../base/ip-address.ts'
import { noLimitReports } from '../../../base/limits/limit-monitor.ts'
import { noSecrets } from '../../../services/function-files/options-file.ts'
import { ProcessMemory } from '../../../services/process-memory.ts'
import { TestClock } from '../../../services/testing-clock.ts'
import type { FunctionSite } from './function-site.ts'
import { Pass } from './process-gate.ts'
import { type PoolLimits, ProcessPool } from './process-pool.ts'

const usual: PoolLimits = {
  processesMax: 4,
  requestsMax: 8,
  idleMs: 60_000,
  memoryBytesMax: 100,
  runtimeBytes: 0,
  startBytes: 100,
  blockingMs: 1000,
  answerMs: 30_000,
  streamMsPerS: Infinity,
  hasShares: false,
}

/** The machine's reserve is a fifth of `totalBytes`. */
function pool(limits: Partial<PoolLimits> = {}, totalBytes = 100_000) {
  const clock = new TestClock()
  const started: string[] = []
  const ended: string[] = []
  const priorities: string[] = []
  const logged: string[] = []
  const usage = { cpuMs: 0, memoryBytes: 100 }
  const code = { yields: true, tasks: 0 }
  const used: number[] = []
  const freeBytes = (): number => totalBytes - usage.memoryBytes * (started.length - ended.length)
  const memory = new ProcessMemory(clock, () => ({ totalBytes, freeBytes: freeBytes() }))
  const counts = new SharedCounts()
  const processes = new ProcessPool({
    counts,
    clock,
    memory,
    limits: { ...usual, ...limits },
    onUsage: (_, { cpuMs }) => void used.push(cpuMs),
    reports: noLimitReports,
    onLog: (_, text) => void logged.push(text),
    async start({ label, root }) {
      started.push(`${label} ${root}`)
      const end = Promise.withResolvers<string>()
      return {
        usage: () => ({ ...usage }),
        setBusy: isBusy => void priorities.push(isBusy ? 'low' : 'normal'),
        probe: async () => (code.yields ? { count: code.tasks, requests: ['POST /order'] } : undefined),
        ended: end.promise,
        end() {
          ended.push(`${label} ${root}`)
          end.resolve('private output')
        },
      }
    },
  })
  const acquire = async (site: FunctionSite, client = '192.0.2.1') => processes.acquire(site, client)
  const stream = async (site: FunctionSite) => {
    const lease = await acquire(site)
    lease.answered()
    return lease
  }
  const visit = async (site: FunctionSite) => (await stream(site)).release()
  const compute = async (ms: number, share = 1): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 100) {
      usage.cpuMs += 100 * share
      await clock.pass(100)
    }
  }
  const isRefused = (site: FunctionSite, why: RegExp) =>
    Promise.all([assert.rejects(acquire(site), why), clock.pass(6000)])
  /** A worker after its first request. */
  const reader = async (site: FunctionSite) => {
    const { supervisor, release } = await stream(site)
    release()
    const [issued, own] = [supervisor.issuePass(), new SharedCounts(counts.invite())]
    const pass = new Pass(own, issued.memory, () => queueMicrotask(issued.read))
    const die = (): void => {
      counts.releaseAllOf(own.member)
      issued.cancel()
    }
    return { enter: (client = networkOf('192.0.2.1', 32)) => pass.enter(client), die, supervisor }
  }
  const actions = { reader, acquire, stream, visit, compute, isRefused, close: () => processes.close() }
  return { clock, memory, started, ended, priorities, logged, usage, code, used, ...actions }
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

test('a visitor does not see the output of a process that has crashed', async () => {
  const lease = await pool().acquire(site('a'))
  lease.running.end()
  assert.equal((await lease.failure()).message, 'the process of a exited')
})

test('on an open network a runaway ends, its request learns why, and the site pauses longer each time', async () => {
  const { clock, code, acquire, visit, compute, used } = pool({ hasShares: true })
  code.yields = false
  for (const pauseMs of [1000, 2000, 4000]) {
    await clock.pass(600)
    const lease = await acquire(site('a'))
    await compute(1200)
    assert.match((await lease.failure()).message, /a used more than 1000 ms of CPU time/)
    lease.release()
    await visit(site(`other${pauseMs}`))
    await clock.pass(pauseMs - 500)
    await assert.rejects(acquire(site('a')), { code: 'function/limited' })
  }
  assert(used.includes(100))
  await visit(site('a', 'a', 'corrected'))
})

test('requests that arrive during an endless loop get the next process, also on a busy machine', async () => {
  for (const share of [1, 0.02]) {
    const { code, acquire, compute, logged } = pool()
    code.yields = false
    const loop = await acquire(site('a'))
    await compute(400 / share, share)
    const reader = acquire(site('a'))
    await compute(share === 1 ? 800 : 14_000, share)
    assert.notEqual((await reader).running, loop.running)
    assert.match(logged.join('\n'), /CPU time.*\n.*waitUntil\(\) work were cut off/)
  }
})

test('a burst of expensive requests ends nothing, even if all compute before the first answers', async () => {
  const { code, acquire, compute, ended } = pool({ hasShares: true, streamMsPerS: 50 })
  code.yields = false
  for (let round = 0; round < 10; round++) {
    const leases = await Promise.all(Array.from({ length: 6 }, () => acquire(site('a'))))
    await compute(6 * 800)
    for (const lease of leases) {
      lease.answered()
      lease.release()
    }
  }
  assert.deepEqual(ended, [])
})

test('a stream may compute without end only where its CPU time has no limit', async () => {
  for (const streamMsPerS of [Infinity, 50]) {
    const { stream, compute, ended } = pool({ streamMsPerS })
    await stream(site('a'))
    await compute(40_000)
    assert.equal(ended.length, streamMsPerS === 50 ? 1 : 0)
  }
})

test('above the memory limit requests slow down and then get a new process; far above it, it ends', async () => {
  const { clock, usage, acquire, visit, started, ended } = pool({ hasShares: true })
  const reader = await acquire(site('a'))
  usage.memoryBytes = 300
  await clock.pass(100)
  let admitted = 0
  for (let i = 0; i < 4; i++) void acquire(site('a')).then(() => admitted++)
  await clock.pass(250)
  assert.equal(admitted, 2)
  await clock.pass(11_000)
  await visit(site('a'))
  assert.deepEqual([admitted, started.length, ended], [4, 2, []])
  usage.memoryBytes = 401
  await clock.pass(100)
  assert.match((await reader.failure()).message, /more memory/)
})

test('in a team, each request of a burst may use the memory limit until the server runs out', async () => {
  const { clock, usage, acquire, ended } = pool({ requestsMax: 64 }, 3000)
  await Promise.all(Array.from({ length: 40 }, () => acquire(site('a'))))
  usage.memoryBytes = 2000
  await clock.pass(1000)
  assert.equal(ended.length, 0)
  usage.memoryBytes = 2800
  await clock.pass(100)
  assert.deepEqual(ended, ['a 1'])
})

const endings: Record<string, (given: ReturnType<typeof pool>) => Promise<unknown>> = {
  idleness: async () => {},
  'a publication': ({ stream }) => stream(site('a', 'a', '2')),
  'a new secret': ({ stream }) => stream({ ...site('a'), secrets: { version: '2', values: {} } }),
  'another site': ({ stream }) => assert.rejects(stream(site('b')), /1 sites already/),
  'a shutdown': ({ close }) => close(),
}
for (const [cause, begin] of Object.entries(endings))
  test(`${cause} leaves background work 30 s, and the log names what is cut off`, async () => {
    for (const finishes of [true, false]) {
      const given = pool({ processesMax: 1, idleMs: 1000 })
      const { clock, code, ended, logged, visit } = given
      code.tasks = 2
      await visit(site('a'))
      const begun = begin(given)
      await clock.pass(29_000)
      assert.equal(ended.length, 0)
      if (finishes) code.tasks = 0
      await clock.pass(finishes ? 200 : 1200)
      await begun
      assert.deepEqual(ended, ['a 1'])
      assert.deepEqual(
        logged.filter(line => line.includes('cut off')),
        finishes ? [] : ['2 waitUntil() tasks were cut off after 30 s or more: POST /order'],
      )
    }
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
  const { clock, usage, priorities, visit } = pool()
  for (let i = 0; i < 5; i++) {
    for (let request = 0; request < 200; request++) await visit(site('a'))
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

test('clients share the slots of a site, and open streams take none', async () => {
  const { acquire, stream, clock } = pool()
  for (let i = 0; i < 100; i++) await stream(site('a'))
  const leases = await Promise.all(Array.from({ length: 6 }, () => acquire(site('a'))))
  const late = [acquire(site('a')), acquire(site('a'))]
  leases[0]!.release()
  await late[0]
  await acquire(site('a'), '192.0.2.2')
  await Promise.all([
    assert.rejects(late[1]!, /8 requests at once, which all clients share/),
    clock.pass(31_000),
  ])
  await assert.rejects(async () => {
    for (let i = 0; i < 256; i++) (await acquire(site('b'))).answered()
  }, /256 open requests/)
})

test('one member of a team may fill the memory; then only idle processes give way', async () => {
  const { stream, isRefused, clock, ended } = pool({ processesMax: 1000 }, 3750)
  const streams = await Promise.all(Array.from({ length: 30 }, (_, i) => stream(site(`s${i}`, 'ann'))))
  await clock.pass(100)
  await isRefused(site('more', 'ann'), /memory are in use/)
  streams[7]!.release()
  await Promise.all([stream(site('more', 'ann')), clock.pass(1000)])
  await stream(site('s0', 'ann', 'next version'))
  assert.deepEqual(ended, ['s7 1'])
})

test('a new site does not displace the store of a running one', async () => {
  const { stream, isRefused, clock, memory } = pool({}, 130)
  await stream(site('a'))
  memory.addIdle(() => ({ usedAt: clock.now() - 2000, end: () => assert.fail('the store was ended') }))
  await isRefused(site('b'), /memory are in use/)
  await memory.admit(10, async () => {})
})

for (const [resource, processesMax, totalBytes] of [
  ['processes', 8, 100_000],
  ['memory', 1000, 1000],
] as const)
  test(`one owner leaves others a quarter of the ${resource}, and idle sites count nothing`, async () => {
    const { stream, visit, isRefused, clock } = pool({ hasShares: true, processesMax }, totalBytes)
    const soon = (request: Promise<unknown>) => Promise.all([request, clock.pass(1500)])
    for (let i = 0; i < 20; i++) await soon(visit(site(`idle${i}`, 'ann')))
    for (let i = 0; i < 6; i++) await soon(stream(site(`s${i}`, 'ann')))
    await isRefused(site('more', 'ann'), /of this owner/)
    for (const name of ['x', 'y']) await soon(stream(site(name)))
    await isRefused(site('last'), /8 sites already|memory are in use/)
  })

test('a request of a worker keeps its process, even one that was just chosen to give way', async () => {
  const { clock, ended, reader, isRefused, visit } = pool({ processesMax: 1 })
  const { enter, die, supervisor } = await reader(site('a'))
  await clock.pass(2000)
  assert(supervisor.isIdle)
  enter()!.answered()
  supervisor.end()
  await isRefused(site('b'), /1 sites already/)
  await clock.pass(70_000)
  assert.deepEqual(ended, [])
  die()
  await clock.pass(1000)
  await visit(site('b'))
  assert.deepEqual([ended, enter()], [['a 1'], undefined])
})

test('all threads share the slots of a site and of a client, and none overtakes a waiting request', async () => {
  const { reader, acquire } = pool()
  const [one, two] = [await reader(site('a')), await reader(site('a'))]
  const running = [one, two, one, two, one, two].map(thread => thread.enter()!)
  assert.deepEqual([one.enter(), two.enter()], [undefined, undefined])
  two.enter('another client')!.release()
  const waiting = acquire(site('a'))
  running[0]!.answered()
  assert.equal(one.enter(), undefined)
  ;(await waiting).release()
  assert(one.enter())
})

test('answers in workers tell a busy process from a runaway, whose waiting requests get a new one', async () => {
  const { code, started, ended, reader, compute, acquire } = pool({ requestsMax: 1 })
  const { enter } = await reader(site('a'))
  code.yields = false
  for (let i = 0; i < 30; i++) {
    const request = enter()!
    request.answered()
    request.release()
    await compute(100)
  }
  assert(enter())
  const waiting = acquire(site('a'))
  await compute(1200)
  await waiting
  assert.deepEqual([started, ended], [['a 1', 'a 1'], ['a 1']])
})

test('the passes of a replaced or oversized process admit nothing', async () => {
  const { clock, usage, reader } = pool()
  const [old, next] = [await reader(site('a')), await reader(site('a', 'a', '2'))]
  assert.equal(old.enter(), undefined)
  assert(next.enter())
  usage.memoryBytes = 150
  await clock.pass(200)
  assert.equal(next.enter(), undefined)
})
