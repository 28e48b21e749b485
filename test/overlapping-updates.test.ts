// Updates in which a service starts beside its old version, from the Compose file to containers on a virtual clock.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ServiceOrder } from '../features/containers/api.ts'
import { healthOf, unpackedService } from '../features/containers/client/pack-services.ts'
import { readCompose } from '../features/containers/service/compose/compose-file.ts'
import { chooseOverlapping, overlapsAfter } from '../features/containers/service/overlapping-services.ts'
import { Supervisor } from '../features/containers/service/supervisor.ts'
import { type Script, TestContainers } from '../features/containers/service/testing-containers.ts'
import { TestClock } from '../services/testing-clock.ts'

const web = 'ports: ["80"], restart: always, healthcheck: { test: x, interval: 5s }'
const db = 'volumes: ["data:/data"]'
const migrated = {
  web: `${web}, depends_on: { job: { condition: service_completed_successfully } }`,
  job: '',
}

function servicesOf(file: Record<string, string>) {
  const lines = Object.entries(file).map(([name, keys]) => `  ${name}: { image: x, mem_limit: 64m, ${keys} }`)
  const { services } = readCompose(['services:', ...lines, 'volumes: { data: {} }'].join('\n'), {})
  return services.map(one => ({ ...unpackedService(one), health: healthOf(one.health, {}) }))
}

/** Starts an application, and begins to update the services of `next`. */
async function updating(file: Record<string, string>, next: Record<string, Script>) {
  const clock = new TestClock()
  const scripts: Record<string, Script> = { job: { ends: [1, 0] } }
  const containers = new TestContainers(clock, scripts)
  const services = servicesOf(file)
  const supervisor = new Supervisor({ services, healthPath: '' }, containers, clock.now)
  const orders: Pick<ServiceOrder, 'action' | 'service' | 'at'>[] = []
  /** Returns the states that visitors met. */
  const pass = async (seconds: number): Promise<string[]> => {
    const states = new Set<string>()
    for (let second = 0; second < seconds; second++) {
      await clock.pass(1000, 500)
      await supervisor.turn()
      await new Promise(setImmediate)
      states.add(supervisor.state())
    }
    return [...states]
  }
  const update = async (changed: string[]): Promise<void> => {
    await supervisor.revert()
    const running = services.filter(({ name }) => supervisor.isServing(name))
    const beside = chooseOverlapping(running, services, changed, Infinity)
    await supervisor.update({ services, healthPath: '' }, changed, async () => {}, beside)
  }
  supervisor.follow({ orders: () => orders, onExit() {} })
  await pass(10)
  containers.events.length = 0
  Object.assign(scripts, next)
  await update(Object.keys(next))
  return { supervisor, containers, scripts, orders, pass, update }
}

const failures: Record<string, Record<string, Script>> = {
  'crashes at its start': { web: { ends: [1, 3] } },
  'fails its health check': { web: { passes: () => false } },
  'never opens its port': { web: { answers: () => 'closed' } },
  'waits for a failed migration': { web: {}, job: { ends: [1, 3] } },
}
for (const [what, next] of Object.entries(failures))
  test(`the old version serves throughout if the new one ${what}`, async () => {
    const { supervisor, containers, scripts, pass, update } = await updating({ ...migrated, db }, next)
    assert.deepEqual(await pass(3700), ['running'])
    assert.notEqual(supervisor.startFailure(), '')
    Object.assign(scripts, { web: {}, job: { ends: [1, 0] } })
    await update([])
    assert.deepEqual([await pass(5), supervisor.isReady], [['running'], true])
    assert.doesNotMatch(`${containers.events}`, /stop|retire|db/)
  })

test('visitors wait only while the old version stops, and dependents restart after that', async () => {
  const worker = 'depends_on: { web: { condition: service_started, restart: true } }'
  const slow: Script = { answers: s => (s < 100 ? 'closed' : 'well'), stopS: 3 }
  const { supervisor, containers, pass } = await updating({ web, worker, db }, { web: slow })
  assert.deepEqual([await pass(100), supervisor.isReady], [['running'], false])
  assert.deepEqual([await pass(15), supervisor.isReady], [['running', 'starting'], true])
  assert.deepEqual(containers.events, ['start web', 'retire web', 'stop worker', 'start worker'])
})

for (const changed of [{}, { web: {} }] as Record<string, Script>[])
  test(`visitors wait while the old version stops behind ${changed.web ? 'a new' : 'the same'} proxy`, async () => {
    const file = { web: `${web}, depends_on: [api]`, api: '', db }
    const { supervisor, pass } = await updating(file, { ...changed, api: { stopS: 20 } })
    assert.deepEqual(await pass(8), ['running', 'starting'])
    assert.deepEqual(await pass(10), ['starting'])
    await pass(30)
    assert.deepEqual([supervisor.state(), supervisor.isReady], ['running', true])
  })

test('services are replaced in the order of their dependencies', async () => {
  const { containers, pass } = await updating(
    { web: `${web}, depends_on: [api]`, api: '' },
    { web: {}, api: {} },
  )
  await pass(15)
  assert.deepEqual(containers.events, ['start api', 'retire api', 'start web', 'retire web'])
})

test('an old version that has crashed gets no visitors', async () => {
  const { containers, pass } = await updating({ web }, { web: { answers: () => 'closed' } })
  containers.predecessorExits.set('web', { code: 1, isOutOfMemory: false })
  assert.deepEqual(await pass(3), ['starting'])
})

test('an application of 0.6.0 overlaps only once its Compose file asks for it', () => {
  const chosen = (options: string): boolean[] => {
    const { overlaps } = readCompose(`services: { web: { image: x, ${web} } }\nx-inxt: { ${options} }`, {})
    return [undefined, {}, { overlaps: false }, { overlaps: true }].map(before =>
      overlapsAfter(before, overlaps),
    )
  }
  assert.deepEqual(chosen(''), [true, false, false, true])
  assert.deepEqual(chosen('overlap: true'), [true, true, true, true])
  assert.deepEqual(chosen('overlap: false'), [false, false, false, false])
  assert.throws(() => chosen('overlap: maybe'), /x-inxt.overlap: it must be true or false/)
})

test('the owner stops both versions', async () => {
  const { supervisor, containers, orders, pass } = await updating(
    { web },
    { web: { answers: () => 'closed' } },
  )
  await pass(3)
  orders.push({ action: 'stop', service: '', at: 1 })
  await pass(3)
  assert.deepEqual(
    [supervisor.state(), containers.events],
    ['stopped', ['start web', 'retire web', 'stop web']],
  )
})

test('a service stops first if it has a volume, is a job or a worker, loses a dependency or lacks memory', () => {
  const chosen = (file: Record<string, string>, spareBytes = Infinity): string[] =>
    chooseOverlapping(servicesOf(file), servicesOf(file), Object.keys(file), spareBytes, [
      { service: 'admin' },
    ])
  assert.deepEqual(chosen({ worker: '', admin: '', web, db }), ['web', 'admin'])
  assert.deepEqual(chosen(migrated), [])
  assert.deepEqual(chosen({ web: `${web}, depends_on: [api]`, api: 'depends_on: [db]', db }), [])
  assert.deepEqual(chosen({ admin: '', web }, 2 ** 26), ['web'])
  assert.deepEqual(chosen({ web }, 2 ** 26 - 1), [])
})
