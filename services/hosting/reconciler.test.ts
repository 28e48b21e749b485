// Three machines with real reconcilers and a virtual clock. Their containers and volumes are in memory.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AppResponse, VolumeSnapshot } from '../../base/api/hosting.ts'
import { Fault } from '../../base/fault.ts'
import { seededRandom, shuffle } from '../../base/random.ts'
import type { Host } from '../host.ts'
import { ann, bob, TestNetwork } from '../testing-host.ts'
import type { Application, Service } from './application.ts'
import type { PublishedApplication } from './applications.ts'
import type { Instance } from './deployment.ts'
import { createInstanceStates } from './instance-states.ts'
import { Reconciler, type ReconcilerOptions } from './reconciler.ts'

const numbers = [1, 2, 3]
const withVolume = { volumes: [{ name: 'data', path: '/data' }] }

interface Container {
  readonly machine: number
  readonly build: string
  readonly disk: Disk
  state: ReturnType<Instance['state']>
  changedAt: number
}

/** A machine keeps this over a restart. */
interface Disk {
  data: string
  copy: VolumeSnapshot | undefined
  isUnsaved: boolean
}

class Machines extends TestNetwork {
  readonly containers = new Set<Container>()
  readonly hosts = new Map<number, Host>()
  readonly cannotStart = new Set<number>()
  /** These machines are alive, but answer no question about applications. */
  readonly silent = new Set<number>()
  /** Programs take this long to end. */
  stopMs = 0
  /** No machine can fetch a copy. */
  isFetchBroken = false
  readonly #disks = new Map<number, Map<string, Disk>>(numbers.map(number => [number, new Map()]))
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
    const disks = this.#disks.get(number)!
    const diskOf = (tenure: string): Disk =>
      disks.get(tenure) ?? disks.set(tenure, { data: '', copy: undefined, isUnsaved: false }).get(tenure)!
    const save = (disk: Disk): void => {
      if (disk.copy?.hashes['data'] !== disk.data)
        disk.copy = { at: host.date(), hashes: { data: disk.data } }
    }
    let savedAt = 0
    const volumes: ReconcilerOptions['volumes'] = {
      snapshotOf: tenure => diskOf(tenure).copy,
      isUnsaved: tenure => diskOf(tenure).isUnsaved,
      async save({ tenure }) {
        if (host.date() < savedAt + 5000) return
        savedAt = host.date()
        save(diskOf(tenure))
      },
      async saveLast({ tenure }) {
        save(diskOf(tenure))
        diskOf(tenure).isUnsaved = false
      },
      fetch: async (tenure, holders) => {
        for (const { snapshot: copy } of holders) {
          if (copy.at <= (diskOf(tenure).copy?.at ?? 0)) continue
          if (this.isFetchBroken) throw new Fault('net/unreachable', 'the copy does not arrive')
          disks.set(tenure, { data: copy.hashes['data']!, copy, isUnsaved: false })
        }
      },
    }
    const reconciler: Reconciler = new Reconciler(host, {
      find: async () => this.#published,
      states: createInstanceStates(
        host,
        name => reconciler.answer(name),
        async ({ peer }, name) => {
          if ([...this.silent].map(TestNetwork.peerOf).includes(peer))
            throw new Fault('net/unreachable', 'no answer')
          return this.#reconcilers.get(peer)!.answer(name)
        },
      ),
      volumes,
      containers: {
        start: async (deployment, makeRoom) => {
          if (this.cannotStart.has(number)) throw new Fault('app/failed', 'the image is broken')
          await makeRoom()
          const disk = diskOf(deployment.tenure)
          disk.isUnsaved = deployment.application.services[0]!.volumes !== undefined
          return { ...deployment, pod: '', instance: this.#run(number, deployment.application.build, disk) }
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

  /** Shuts an edge down in the orderly way. */
  async leave(number: number): Promise<void> {
    let isDone = false
    const reconciler = this.#reconcilers.get(TestNetwork.peerOf(number))!
    void reconciler.handOver(new AbortController().signal).then(() => (isDone = true))
    for (let turns = 0; !isDone; turns++) {
      assert.ok(turns < 100, 'the handover ends')
      await this.pass(200)
    }
    await this.stop(number)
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

  #run(machine: number, build: string, disk: Disk): Instance {
    const container: Container = { machine, build, disk, state: 'starting', changedAt: this.clock.now() }
    this.peak = Math.max(this.peak, this.containers.add(container).size)
    this.clock.after(2000, () => {
      if (build !== 'broken') container.state = 'running'
    })
    const end = (): void => void this.containers.delete(container)
    return {
      socket: '',
      pid: 0,
      state: () => container.state,
      stateMs: () => this.clock.now() - container.changedAt,
      load: () => 0,
      detach: end,
      problem: () => '',
      failure: () =>
        build === 'broken' && this.clock.now() > container.changedAt + 2000 ? 'web has ended' : '',
      stop: async whenStill => {
        if (this.stopMs > 0) await new Promise<void>(resolve => this.clock.after(this.stopMs, resolve))
        end()
        await whenStill?.()
      },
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
  machines.container.disk.data = 'orders'
  await machines.pass(10_000)
  await machines.stop(1)
  await machines.pass(10_000)
  assert.partialDeepStrictEqual(machines.container, { machine: 2, disk: { data: 'orders' } })
  machines.container.disk.data = 'more orders'
  machines.open(1)
  await machines.pass(30_000)
  assert.equal(machines.container.machine, 2)
  await machines.stop(2)
  await machines.pass(10_000)
  assert.partialDeepStrictEqual(machines.container, { machine: 1, disk: { data: 'more orders' } })
  assert.equal(machines.peak, 1)
})

for (const service of [{}, withVolume])
  test(`the previous version outlasts a broken one, with ${Object.keys(service).length} volumes`, async () => {
    const machines = await started(service)
    machines.publish('broken', service)
    await machines.pass(10_000)
    const { container } = machines
    assert.deepEqual(machines.running(), ['first at 1'])
    assert.partialDeepStrictEqual(machines.answerOf(1), {
      root: 'first',
      failedRoot: 'broken',
      why: 'web has ended',
    })
    await machines.pass(200_000)
    assert.equal(machines.container, container, 'the broken version is not tried again')
    machines.publish('mended', service)
    await machines.pass(10_000)
    assert.deepEqual([machines.running(), machines.answerOf(1).why], [['mended at 1'], ''])
  })

/** Each event follows a write directly, so no regular copy has it. */
const events: Readonly<Record<string, (machines: Machines, writer: number) => Promise<void>>> = {
  'an update': async machines => machines.publish(`build ${machines.clock.now()}`, withVolume),
  async 'a broken update'(machines) {
    const { build } = machines.container
    machines.publish('broken', withVolume)
    await machines.pass(15_000)
    machines.publish(build, withVolume)
  },
  async 'a failing health check'(machines, writer) {
    Object.assign(machines.container, { state: 'failing', changedAt: machines.clock.now() })
    await machines.pass(40_000)
    assert.deepEqual([machines.container.machine, machines.container.state], [writer, 'running'])
  },
  async 'a writer that answers nobody for a minute'(machines, writer) {
    machines.silent.add(writer)
    await machines.pass(60_000)
    machines.silent.clear()
  },
  async 'an orderly stop'(machines, writer) {
    await machines.leave(writer)
    await machines.pass(10_000)
    assert.notEqual(machines.container.machine, writer)
    machines.open(writer)
  },
  async 'an orderly stop of all edges, of which the writer returns last'(machines, writer) {
    const others = numbers.filter(number => number !== writer)
    for (const number of [...others, writer]) await machines.leave(number)
    for (const number of others) machines.open(number)
    await machines.pass(40_000)
    machines.open(writer)
  },
  async 'a crash of the edge with a quick restart'(machines, writer) {
    await machines.stop(writer)
    machines.open(writer)
  },
}

for (const seed of [1, 2, 3])
  test(`no write is lost while its machine lives, and one machine writes at a time (seed ${seed})`, async () => {
    const machines = await started(withVolume)
    const names = Object.keys(events)
    for (const [i, name] of shuffle(seededRandom(seed), [...names, ...names]).entries()) {
      const { disk, machine } = machines.container
      disk.data = `row ${i}`
      await events[name]!(machines, machine)
      await machines.pass(15_000)
      assert.deepEqual([machines.container.disk.data, machines.peak], [`row ${i}`, 1], name)
    }
  })

test('an edge waits for its successor also if the programs take long to end', async () => {
  const machines = await started(withVolume)
  machines.stopMs = 10_300
  const { disk } = machines.container
  machines.clock.after(9000, () => {
    disk.data = 'written while it ends'
  })
  await machines.leave(1)
  await machines.pass(15_000)
  assert.partialDeepStrictEqual(machines.container, { machine: 2, disk: { data: 'written while it ends' } })
})

test('a machine does not start with an old copy while another one has a newer', async () => {
  const machines = await started(withVolume)
  await machines.stop(2)
  machines.container.disk.data = 'orders'
  await machines.pass(10_000)
  await machines.stop(1)
  machines.isFetchBroken = true
  machines.open(2)
  await machines.pass(100_000)
  assert.deepEqual(
    machines.running().filter(text => text.endsWith('at 2')),
    [],
  )
  machines.isFetchBroken = false
  await machines.pass(10_000)
  assert.equal(machines.container.disk.data, 'orders')
})

for (const isHandedOver of [false, true]) {
  test(`after a sale, the volume is ${isHandedOver ? 'kept if it was handed over' : 'empty'}`, async () => {
    const machines = await started(withVolume)
    machines.container.disk.data = 'orders'
    await machines.pass(10_000)
    for (const { tenures, date } of isHandedOver ? machines.hosts.values() : [])
      await tenures.offer('app', { from: ann, to: bob, at: date() })
    machines.owners.set('app', bob)
    assert.equal(machines.answerOf(1).state, isHandedOver ? 'running' : 'starting')
    await machines.pass(10_000)
    assert.equal(machines.container.disk.data, isHandedOver ? 'orders' : '')
    await machines.stop(machines.container.machine)
    await machines.pass(10_000)
    assert.equal(machines.container.disk.data, isHandedOver ? 'orders' : '')
  })
}
