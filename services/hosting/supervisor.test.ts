import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { FullService } from './sealed-services.ts'
import { type Exit, Supervisor } from './supervisor.ts'

const health = { command: ['check'], intervalMs: 5000, timeoutMs: 1000, startMs: 10_000, retries: 2 }

class Pod {
  readonly starts: string[] = []
  readonly exits = new Map<string, Exit>()
  /** These end at once, each time they start. */
  readonly crashing = new Set<string>()
  readonly healthy = new Set<string>()
  readonly supervisor: Supervisor
  #now = 0

  constructor(services: Readonly<Record<string, Partial<FullService>>>) {
    const all = Object.entries(services).map(([name, one]) => ({
      name,
      waitsFor: [],
      restart: 'no' as const,
      ...one,
    }))
    const containers = {
      start: async (name: string) => {
        this.starts.push(name)
        if (this.crashing.has(name)) this.end(name, 3)
        else this.exits.delete(name)
      },
      exitOf: async (name: string) => this.exits.get(name),
      passes: async (name: string) => this.healthy.has(name),
    }
    this.supervisor = new Supervisor(all, containers, () => this.#now)
  }

  end(name: string, code: number, isOutOfMemory = false): void {
    this.exits.set(name, { code, isOutOfMemory })
  }

  async pass(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++, this.#now += 1000) await this.supervisor.turn()
  }
}

test('services start when their conditions hold, and the application is ready after all', async () => {
  const pod = new Pod({
    web: { waitsFor: [{ service: 'migration', until: 'service_completed_successfully' }] },
    migration: { waitsFor: [{ service: 'db', until: 'service_healthy' }] },
    db: { health },
  })
  await pod.pass(5)
  assert.deepEqual(pod.starts, ['db'])
  pod.healthy.add('db')
  await pod.pass(5)
  assert.deepEqual([pod.starts, pod.supervisor.isReady], [['db', 'migration'], false])
  pod.end('migration', 0)
  await pod.pass(5)
  assert.deepEqual([pod.starts, pod.supervisor.isReady], [['db', 'migration', 'web'], true])
})

test('a service that ends during the start fails it at once, or after its restarts', async () => {
  for (const [restart, seconds, starts] of [
    ['no', 2, 1],
    ['always', 45, 6],
  ] as const) {
    const pod = new Pod({ ledger: { restart }, web: {} })
    pod.crashing.add('ledger')
    await pod.pass(seconds)
    assert.equal(pod.supervisor.failure, 'the service ledger ended with exit code 3')
    assert.deepEqual(
      [pod.starts.filter(name => name === 'ledger').length, pod.supervisor.isReady],
      [starts, false],
    )
  }
})

test('a service that ends later is named and started again', async () => {
  const pod = new Pod({ db: {}, web: {} })
  await pod.pass(5)
  pod.end('db', 137, true)
  await pod.pass(1)
  assert.match(pod.supervisor.problem(), /db ended with exit code 137, because it needs more memory/)
  await pod.pass(5)
  assert.deepEqual(
    [pod.starts, pod.supervisor.problem(), pod.supervisor.failure],
    [['db', 'web', 'db'], '', ''],
  )
})

test('a health check fails the application after its start period and its retries', async () => {
  const pod = new Pod({ db: { health } })
  await pod.pass(19)
  assert.equal(pod.supervisor.failure, '')
  await pod.pass(3)
  assert.equal(pod.supervisor.failure, 'the service db fails its health check')
})
