// Three machines with real reconcilers and a virtual clock. Their containers and volumes are in memory.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AppResponse, VolumeSnapshot } from '../../base/api/hosting.ts'
import { Fault } from '../../base/fault.ts'
import type { Host } from '../host.ts'
import { ann, bob, TestNetwork } from '../testing-host.ts'
import type { Application, Service } from './application.ts'
import type { PublishedApplication } from './applications.ts'
import { createInstanceStates } from './instance-states.ts'
import type { Instance } from './io/run-application.ts'
import { Reconciler, type ReconcilerOptions } from './reconciler.ts'

const numbers = [1, 2, 3]
const withVolume = { volumes: [{ name: 'data', path: '/data' }] }

interface Container {
  readonly machine: number
  readonly build: string
  /** The content of its volume. */
  data: string
  state: ReturnType<Instance['state']>
  changedAt: number
}

class Machines extends TestNetwork {
  readonly containers = new Set<Container>()
  readonly hosts = new Map<number, Host>()
  readonly cannotStart = new Set<number>()
  /** The most containers that ran at once. */
  peak = 0
  readonly #reconcilers = new Map<string, Reconciler>()
  #published: PublishedApplication | undefined

  constructor(service: Partial<Service> = {}) {
    super()
    this.owners.set('app', ann)
    this.publish('first', service)
    for (const number of numbers) this.open(number)
  }

  publish(build: string, service: Partial<Service> = {}): void {
    const services = [{ name: 'web', processors: 0.25, memoryBytes: 1e8, ...service }]
    const application = { build, count: 1, machines: numbers.map(TestNetwork.peerOf), services }
    this.#published = { root: build, application: application as Partial<Application> as Application }
  }

  open(number: number): void {
    const host = this.start(number, { settings: { 'hosting.processors': 1, 'hosting.memoryBytesMax': 1e9 } })
    const copies = new Map<string, VolumeSnapshot>()
    const own = (): Container | undefined => [...this.containers].find(({ machine }) => machine === number)
    const volumes: ReconcilerOptions['volumes'] = {
      snapshotOf: tenure => copies.get(tenure),
      save: async ({ tenure }) => void copies.set(tenure, { at: host.date(), hashes: { data: own()!.data } }),
      async fetch(tenure, holders) {
        for (const { snapshot } of holders)
          if (snapshot.at > (copies.get(tenure)?.at ?? 0)) copies.set(tenure, snapshot)
      },
    }
    const reconciler: Reconciler = new Reconciler(host, {
      find: async () => this.#published,
      states: createInstanceStates(
        host,
        name => reconciler.answer(name),
        async ({ peer }, name) => this.#reconcilers.get(peer)!.answer(name),
      ),
      volumes,
      containers: {
        start: async deployment => {
          const data = copies.get(deployment.tenure)?.hashes['data'] ?? ''
          return { ...deployment, pod: '', instance: this.#run(number, deployment.application.build, data) }
        },
        async prune() {},
      },
      async onChange() {},
    })
    this.hosts.set(number, host)
    this.#reconcilers.set(host.peers.self, reconciler)
    host.stack.defer(() => reconciler.close())
    reconciler.learn('app')
  }

  answerOf(number: number): AppResponse {
    return this.#reconcilers.get(TestNetwork.peerOf(number))!.answer('app')
  }

  /** Returns the healthy containers, such as "first at 1". */
  running(): string[] {
    return [...this.containers].flatMap(({ build, machine, state }) =>
      state === 'running' ? `${build} at ${machine}` : [],
    )
  }

  get container(): Container {
    assert.equal(this.containers.size, 1)
    return [...this.containers][0]!
  }

  #run(machine: number, build: string, data: string): Instance {
    if (this.cannotStart.has(machine)) throw new Fault('app/failed', 'the image is broken')
    const container: Container = { machine, build, data, state: 'starting', changedAt: this.clock.now() }
    this.peak = Math.max(this.peak, this.containers.add(container).size)
    this.clock.after(2000, () => {
      container.state = 'running'
    })
    const end = (): void => void this.containers.delete(container)
    return {
      socket: '',
      pid: 0,
      state: () => container.state,
      stateMs: () => this.clock.now() - container.changedAt,
      load: () => 0,
      detach: end,
      stop: async () => end(),
    }
  }
}

async function started(service?: Partial<Service>): Promise<Machines> {
  const machines = new Machines(service)
  await machines.pass(10_000)
  assert.deepEqual([machines.running(), machines.peak], [['first at 1'], 1])
  return machines
}

test('the next machine takes over within seconds, and gives way without a gap', async () => {
  const machines = await started()
  await machines.stop(1)
  await machines.pass(7000)
  assert.deepEqual(machines.running(), ['first at 2'])
  machines.open(1)
  for (let second = 0; second < 15; second++) {
    await machines.pass(1000)
    assert.notDeepEqual(machines.running(), [])
  }
  assert.deepEqual(machines.running(), ['first at 1'])
})

test('an instance that fails its health checks is replaced, and started again later', async () => {
  const machines = await started()
  Object.assign(machines.container, { state: 'failing', changedAt: machines.clock.now() })
  await machines.pass(35_000)
  assert.deepEqual(machines.running(), ['first at 2'])
  assert.equal(machines.answerOf(1).why, 'it does not answer its health check')
  await machines.pass(40_000)
  assert.deepEqual(machines.running(), ['first at 1'])
})

test('a machine that cannot start the application says why, and the next one runs it', async () => {
  const machines = new Machines()
  machines.cannotStart.add(1)
  await machines.pass(15_000)
  assert.deepEqual(machines.running(), ['first at 2'])
  assert.partialDeepStrictEqual(machines.answerOf(1), { state: 'refused', why: 'the image is broken' })
})

test('an application stops while its owner has no funds', async () => {
  const machines = await started()
  machines.unpaid.add('app')
  await machines.pass(10_000)
  assert.deepEqual([machines.running(), machines.answerOf(1).why], [[], 'its owner has no funds'])
  machines.unpaid.clear()
  await machines.pass(15_000)
  assert.deepEqual(machines.running(), ['first at 1'])
})

test('a new version starts beside the old one if there is room, and else after it', async () => {
  const machines = await started()
  machines.publish('second')
  await machines.pass(10_000)
  assert.deepEqual([machines.running(), machines.peak], [['second at 1'], 2])
  machines.peak = 0
  machines.publish('large', { processors: 1 })
  await machines.pass(10_000)
  assert.deepEqual([machines.running(), machines.peak], [['large at 1'], 1])
  machines.publish('too large', { processors: 2 })
  await machines.pass(10_000)
  assert.equal(machines.answerOf(1).why, 'the machine has no room for it')
})

test('a volume moves with its application, which never runs twice and does not return', async () => {
  const machines = await started(withVolume)
  machines.container.data = 'orders'
  await machines.pass(10_000)
  await machines.stop(1)
  await machines.pass(10_000)
  assert.partialDeepStrictEqual(machines.container, { machine: 2, data: 'orders' })
  machines.container.data = 'more orders'
  machines.open(1)
  await machines.pass(30_000)
  assert.equal(machines.container.machine, 2)
  await machines.stop(2)
  await machines.pass(10_000)
  assert.partialDeepStrictEqual(machines.container, { machine: 1, data: 'more orders' })
  assert.equal(machines.peak, 1)
})

for (const isHandedOver of [false, true]) {
  test(`after a sale, the volume is ${isHandedOver ? 'kept if it was handed over' : 'empty'}`, async () => {
    const machines = await started(withVolume)
    machines.container.data = 'orders'
    await machines.pass(10_000)
    for (const { tenures, date } of isHandedOver ? machines.hosts.values() : [])
      await tenures.offer('app', { from: ann, to: bob, at: date() })
    machines.owners.set('app', bob)
    assert.equal(machines.answerOf(1).state, isHandedOver ? 'running' : 'starting')
    await machines.pass(10_000)
    assert.equal(machines.container.data, isHandedOver ? 'orders' : '')
    await machines.stop(machines.container.machine)
    await machines.pass(10_000)
    assert.equal(machines.container.data, isHandedOver ? 'orders' : '')
  })
}
