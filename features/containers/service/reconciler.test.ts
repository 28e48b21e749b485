// Three machines with real reconcilers and a virtual clock. Their containers, disks and messages are in memory.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import { seededRandom, shuffle } from '../../../base/random.ts'
import type { Host } from '../../../services/host.ts'
import type { Vote } from '../../../services/lease.ts'
import { ann, bob, TestNetwork } from '../../../services/testing-host.ts'
import type { Copy } from '../../../services/volume-copy.ts'
import type { AppResponse } from '../api.ts'
import type { Application, Service } from './application.ts'
import type { PublishedApplication } from './applications.ts'
import type { Instance } from './deployment.ts'
import type { Copies } from './engine.ts'
import { createInstanceStates } from './instance-states.ts'
import { Reconciler } from './reconciler.ts'
import { type CopyStore, VolumeReplica } from './volume-replica.ts'

const withVolume = { volumes: [{ name: 'data', path: '/data' }] }

interface Container {
  problem?: string
  readonly machine: number
  readonly build: string
  readonly disk: Disk
  state: ReturnType<Instance['state']>
  changedAt: number
}

/** State that survives a machine's restart. */
class Disk implements CopyStore {
  static #count = 0
  data = ''
  vote: Vote = { epoch: 0 }
  copies: (Copy & { readonly data: string })[] = []
  isOwn = false
  /** Counts the copies that came whole, because the other machine had no base for them. */
  wholeCopies = 0
  reach: ((peer: string) => Promise<Disk>) | undefined

  saveVote(vote: Vote): boolean {
    this.vote = vote
    return true
  }

  async restore(): Promise<void> {
    this.data = this.copies.at(-1)?.data ?? ''
  }

  async hasChanged(): Promise<boolean> {
    return this.data !== this.copies.at(-1)!.data
  }

  async add(about: Omit<Copy, 'id'>): Promise<void> {
    this.copies.push({ ...about, id: `${Disk.#count++}`, data: this.data })
    this.isOwn = true
  }

  async fetch(peer: string, isWanted: (copy: Copy) => boolean): Promise<void> {
    const { copies } = await this.reach!(peer)
    if (!isWanted(copies.at(-1)!)) return
    if (!copies.some(copy => this.copies.includes(copy))) this.wholeCopies++
    this.copies.push(copies.at(-1)!)
    this.isOwn = false
  }

  async remove(ids: readonly string[]): Promise<void> {
    this.copies = this.copies.filter(({ id }) => !ids.includes(id))
  }
}

class Machines extends TestNetwork {
  readonly containers = new Set<Container>()
  readonly hosts = new Map<number, Host>()
  readonly cannotStart = new Map<number, Error>()
  /** Live machines that can reach only each other. */
  readonly cutOff = new Set<number>()
  /** Holds the disks by machine and tenure. */
  readonly disks = new Map<string, Disk>()
  /** Rows acknowledged to clients. */
  readonly confirmed: string[] = []
  numbers: readonly number[]
  volumeEpoch = 0
  health = ''
  /** Time that programs take to exit. */
  stopMs = 0
  /** No machine can fetch a copy. */
  isFetchBroken = false
  /** The most containers that ran at once. */
  peak = 0
  readonly #reconcilers = new Map<number, Reconciler>()
  readonly #replicas = new Map<string, VolumeReplica>()
  #published: PublishedApplication | undefined

  constructor(service: Partial<Service> = {}, count = 3) {
    super()
    this.numbers = Array.from({ length: count }, (_, i) => i + 1)
    this.owners.set('app', ann)
    this.publish('first', service)
    for (const number of this.numbers) this.open(number)
  }

  publish(build: string, service: Partial<Service> = {}): void {
    const services = [{ name: 'web', processors: 0.25, memoryBytes: 1e8, ...service }]
    const machines = this.numbers.map(TestNetwork.peerOf)
    const entrance = { port: 80, health: this.health }
    const application = { build, count: 1, entrance, machines, services, volumeEpoch: this.volumeEpoch }
    this.#published = { root: build, application: application as Partial<Application> as Application }
  }

  open(number: number): void {
    const host = this.start(number, { settings: { 'hosting.processors': 1, 'hosting.memoryBytesMax': 1e9 } })
    const reconciler: Reconciler = new Reconciler(host, {
      find: async () => this.#published,
      states: createInstanceStates(
        host,
        name => reconciler.answer(name),
        async ({ peer }, name) => this.#reconcilers.get(this.#reach(number, peer))!.answer(name),
      ),
      copies: this.#copiesOf(number, host),
      containers: {
        start: async (deployment, makeRoom) => {
          if (this.cannotStart.has(number)) throw this.cannotStart.get(number)
          await makeRoom()
          const disk = this.disks.get(`${number} ${deployment.tenure}`)!
          return { ...deployment, pod: '', instance: this.#run(number, deployment.application.build, disk) }
        },
        async prune() {},
      },
      async onChange() {},
      onListed() {},
      orders: () => [],
      exits: { add() {}, of: () => [], delete() {} },
    })
    this.hosts.set(number, host)
    this.#reconcilers.set(number, reconciler)
    host.stack.defer(() => reconciler.close())
    reconciler.learn('app')
  }

  /** A client adds a row at each machine that takes requests, also at one that is cut off. */
  write(): void {
    for (const { machine, disk, state } of this.containers) {
      const reconciler = this.#reconcilers.get(machine)!
      if (state !== 'running' || reconciler.running('app') === undefined) continue
      const row = `<${machine} ${this.clock.now()}>`
      disk.data += row
      reconciler
        .barrierOf('app')()
        .then(
          () => this.confirmed.push(row),
          () => {},
        )
    }
  }

  /** Lets a client write until the test ends. */
  keepWriting(): void {
    this.write()
    this.clock.after(1000, () => this.keepWriting())
  }

  get lostRows(): string[] {
    const rows = new Set(this.container.disk.data.split(/(?=<)/))
    return this.confirmed.filter(row => !rows.has(row))
  }

  /** Shuts an edge down gracefully. */
  async leave(number: number): Promise<void> {
    let isDone = false
    const reconciler = this.#reconcilers.get(number)!
    void reconciler.handOver(new AbortController().signal).then(() => (isDone = true))
    for (let turns = 0; !isDone; turns++) {
      assert.ok(turns < 200, 'the handover ends')
      await this.pass(200)
    }
    await this.stop(number)
  }

  answerOf(number: number): AppResponse {
    return this.#reconcilers.get(number)!.answer('app')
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

  /** Returns the number of the machine. Fault net/unreachable. */
  #reach(from: number, peer: string): number {
    const to = [...this.hosts].find(([, host]) => host.peers.self === peer)?.[0] ?? 0
    if (this.isAlive(peer) && this.cutOff.has(from) === this.cutOff.has(to)) return to
    throw new Fault('net/unreachable', 'no answer')
  }

  #copiesOf(number: number, { peers: { self }, clock, date, stack }: Host): Copies {
    let isAlive = true
    const close = async (tenure: string): Promise<void> => {
      const replica = this.#replicas.get(`${number} ${tenure}`)
      this.#replicas.delete(`${number} ${tenure}`)
      await replica?.close()
    }
    const travel = (): Promise<void> => new Promise(resolve => clock.after(1, resolve))
    return {
      open: async ({ tenure }) => {
        const key = `${number} ${tenure}`
        const reach = async (peer: string): Promise<Disk> => {
          await travel()
          if (this.isFetchBroken || !isAlive) throw new Fault('net/unreachable', 'the copy does not arrive')
          return this.disks.get(`${this.#reach(number, peer)} ${tenure}`)!
        }
        const store = this.disks.get(key) ?? this.disks.set(key, new Disk()).get(key)!
        const replica = new VolumeReplica({
          self,
          clock,
          date,
          random: seededRandom(clock.now() + number),
          store: Object.assign(store, { reach }),
          send: (peer, message) =>
            void (
              isAlive &&
              travel()
                .then(() => this.#replicas.get(`${this.#reach(number, peer)} ${tenure}`))
                .then(
                  other => other?.receive(message, self),
                  () => {},
                )
            ),
          onError: error => assert.ok(error instanceof Fault, error as Error),
        })
        this.#replicas.set(key, replica)
        stack.defer(() => {
          isAlive = false
          void close(tenure)
        })
        return replica
      },
      close,
      snapshotOf: () => undefined,
    }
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
      state: () => container.state,
      load: () => 0,
      detach: end,
      problem: () => container.problem ?? '',
      failure: () =>
        build === 'broken' && this.clock.now() > container.changedAt + 2000 ? 'web has ended' : '',
      stop: async () => {
        if (this.stopMs > 0) await new Promise<void>(resolve => this.clock.after(this.stopMs, resolve))
        end()
      },
    }
  }
}

async function started(service?: Partial<Service>, count?: number): Promise<Machines> {
  const machines = new Machines(service, count)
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

for (const health of ['', '/up'])
  test(`a failing instance is ${health ? 'replaced by' : 'kept without'} a health path of the owner`, async () => {
    const machines = await started()
    const { container } = machines
    machines.health = health
    machines.publish('first')
    container.state = 'failing'
    await machines.pass(35_000)
    assert.deepEqual(machines.running(), health ? ['first at 2'] : [])
    container.state = 'running'
    await machines.pass(5000)
    assert.equal(machines.container, container)
  })

test('a machine that cannot start the application says why, and the next one runs it', async () => {
  const machines = new Machines()
  machines.cannotStart.set(1, new Fault('app/failed', 'the image is broken'))
  await machines.pass(15_000)
  assert.deepEqual(machines.running(), ['first at 2'])
  assert.partialDeepStrictEqual(machines.answerOf(1), { state: 'refused', why: 'the image is broken' })
})

test('a full disk is a failed start, whose reason names no path', async () => {
  const machines = new Machines()
  machines.cannotStart.set(1, Object.assign(new Error('cannot write /var/lib/inxt'), { code: 'ENOSPC' }))
  await machines.pass(15_000)
  assert.deepEqual(machines.running(), ['first at 2'])
  assert.partialDeepStrictEqual(machines.answerOf(1), {
    state: 'refused',
    why: 'the machine has failed: ENOSPC',
  })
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
  await machines.pass(18_000)
  assert.partialDeepStrictEqual(machines.container, { machine: 2, disk: { data: 'orders' } })
  machines.container.disk.data = 'more orders'
  machines.open(1)
  await machines.pass(30_000)
  assert.equal(machines.container.machine, 2)
  await machines.stop(2)
  await machines.pass(18_000)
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
    container.problem = 'db has ended'
    assert.equal(machines.answerOf(1).why, 'web has ended; in the previous version, db has ended')
    await machines.stop(1)
    await machines.pass(25_000)
    assert.deepEqual(machines.running(), ['first at 2'])
    machines.publish('mended', service)
    await machines.pass(10_000)
    assert.deepEqual([machines.running(), machines.answerOf(2).why], [['mended at 2'], ''])
  })

/** Events during which a client keeps writing. */
const events: Readonly<Record<string, (machines: Machines, writer: number) => Promise<void>>> = {
  'an update': async machines => machines.publish(`build ${machines.clock.now()}`, withVolume),
  async 'a broken update'(machines) {
    const { build } = machines.container
    machines.publish('broken', withVolume)
    await machines.pass(15_000)
    machines.publish(build, withVolume)
  },
  async 'a failing health check'(machines, writer) {
    const { container } = machines
    container.state = 'failing'
    await machines.pass(40_000)
    assert.deepEqual([machines.container === container, container.machine], [true, writer])
    container.state = 'running'
  },
  async 'a partition of the writer'(machines, writer) {
    machines.cutOff.add(writer)
    await machines.pass(25_000)
    if (machines.numbers.length > 2) assert.notEqual(machines.container.machine, writer)
    machines.cutOff.clear()
  },
  async 'a short partition of the writer'(machines, writer) {
    machines.cutOff.add(writer)
    await machines.pass(6000 + (machines.clock.now() % 7000))
    machines.cutOff.clear()
  },
  async 'a long partition of the writer with one other machine'(machines, writer) {
    machines.cutOff.add(writer).add((writer % machines.numbers.length) + 1)
    await machines.pass(80_000)
    machines.cutOff.clear()
  },
  async 'an orderly stop'(machines, writer) {
    await machines.leave(writer)
    await machines.pass(10_000)
    assert.notEqual(machines.container.machine, writer)
    machines.open(writer)
  },
  async 'an orderly stop of all edges, of which the writer returns last'(machines, writer) {
    const others = machines.numbers.filter(number => number !== writer)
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

for (const count of [2, 3, 5])
  test(`no confirmed row is lost, and one of ${count} machines writes at a time`, async () => {
    const machines = await started(withVolume, count)
    const names = Object.keys(events)
    machines.keepWriting()
    for (const name of shuffle(seededRandom(count), [...names, ...names])) {
      await events[name]!(machines, machines.container.machine)
      await machines.pass(25_000)
      const { length } = machines.confirmed
      await machines.pass(5000)
      assert.ok(machines.confirmed.length > length, `rows are confirmed after ${name}`)
      assert.deepEqual([machines.lostRows, machines.peak], [[], 1], name)
    }
    for (const { copies } of machines.disks.values()) assert.ok(copies.length < 10, 'old copies are deleted')
  })

test('standby machines replace dead members, and a successor needs only what has changed', async () => {
  const machines = await started(withVolume, 5)
  machines.keepWriting()
  for (const dead of [1, 2, 3]) {
    await machines.stop(dead)
    await machines.pass(80_000)
    assert.deepEqual([machines.running(), machines.lostRows], [[`first at ${dead + 1}`], []])
  }
  assert.deepEqual(
    [...machines.disks.values()].map(({ wholeCopies }) => wholeCopies),
    [0, 1, 1, 1, 1],
  )
})

test('the last of three machines goes on after one has died and the writer has left', async () => {
  const machines = await started(withVolume)
  machines.keepWriting()
  await machines.stop(3)
  await machines.pass(6000)
  await machines.leave(1)
  await machines.pass(30_000)
  assert.deepEqual([machines.running(), machines.lostRows], [['first at 2'], []])
})

test('of two machines the writer goes on alone, and the other one only if the owner says so', async () => {
  const machines = await started(withVolume, 2)
  const { container } = machines
  machines.keepWriting()
  await machines.stop(2)
  await machines.pass(30_000)
  assert.equal(machines.container, container)
  machines.open(2)
  await machines.pass(30_000)
  await machines.stop(1)
  await machines.pass(100_000)
  assert.deepEqual(machines.running(), [])
  assert.match(machines.answerOf(2).why, /too few of the machines/)
  Object.assign(machines, { numbers: [2], volumeEpoch: 1000 }).publish('alone', withVolume)
  await machines.pass(15_000)
  assert.deepEqual([machines.running(), machines.lostRows], [['alone at 2'], []])
})

test('a member that cannot fetch copies holds up the responses for half a minute only', async () => {
  const machines = await started(withVolume, 2)
  machines.isFetchBroken = true
  machines.keepWriting()
  await machines.pass(20_000)
  assert.deepEqual(machines.confirmed, [])
  assert.match(machines.answerOf(1).why, /no other machine has the newest copy/)
  await machines.pass(20_000)
  assert.ok(machines.confirmed.length > 35)
})

test('the volumes pass a machine by that cannot start the application', async () => {
  const machines = new Machines(withVolume)
  machines.cannotStart.set(1, new Fault('app/failed', 'the image is broken'))
  await machines.pass(20_000)
  assert.deepEqual(machines.running(), ['first at 2'])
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
  await machines.pass(15_000)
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
    await machines.pass(18_000)
    assert.equal(machines.container.disk.data, isHandedOver ? 'orders' : '')
  })
}
