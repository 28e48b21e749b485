// Machines of a private network with real reconcilers, supervisors, orders and standby statements, on a virtual clock.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import { publicKeyOf } from '../../../overlay/peer-id.ts'
import { createVerify } from '../../../overlay/signature.ts'
import { signerOfText, signText } from '../../../registry-contract/signed/signed-text.ts'
import type { Host } from '../../../services/host.ts'
import type { SharedStatements } from '../../../services/statement-exchange.ts'
import type { StatementKind } from '../../../services/statement-table.ts'
import { TestNetwork } from '../../../services/testing-host.ts'
import { type AppResponse, orderText, type ServiceOrder } from '../api.ts'
import type { Application } from './application.ts'
import type { PublishedApplication } from './applications.ts'
import type { Deployment, Instance } from './deployment.ts'
import { ExitHistory } from './exit-history.ts'
import { failoverOf } from './failover.ts'
import { createInstanceStates, type InstanceStates } from './instance-states.ts'
import { openServiceOrders } from './owner-orders.ts'
import { Reconciler } from './reconciler.ts'
import { withDefaults } from './sealed-services.ts'
import { openStandbyMachines, type StandbyMachines } from './standby-machines.ts'
import { type Definition, Supervisor } from './supervisor.ts'
import { type Script, TestContainers } from './testing-containers.ts'
import { watchApplications } from './watch-applications.ts'

const keyOf = (digit: string): string => `0x${digit.repeat(64)}`
const [ownerKey, strangerKey, deployKey] = [keyOf('1'), keyOf('2'), keyOf('3')]
const accountOf = (key: string): string => signerOfText('', signText(key, ''))!
const verify = createVerify()
/** Prefixes the key with its recipient and purpose. */
const seal = (to: string, key: Uint8Array, purpose: string) =>
  Buffer.concat([Buffer.from(`${to} ${purpose} `), key])

interface Machine extends StandbyMachines {
  readonly host: Host
  readonly states: InstanceStates
  readonly reconciler: Reconciler
  readonly orders: SharedStatements<ServiceOrder>
}

class Machines extends TestNetwork {
  override trustsEdges = true
  readonly scripts: Record<string, Script> = {}
  readonly countries = new Map<string, string>()
  /** The containers of a machine outlive its edge. */
  readonly containers = new Map<number, TestContainers>()
  /** The version `endless` starts beside the running one, and never opens its port. */
  readonly beside = new TestContainers(this.clock, { web: { answers: () => 'closed' } })
  readonly #machines = new Map<string, Machine>()
  problems: string[] = []
  #published!: PublishedApplication

  constructor() {
    super()
    this.owners.set('app', accountOf(ownerKey))
    this.publish('first')
  }

  /** Only `web` differs between versions. */
  publish(build: string, more: Partial<Application> = {}): void {
    const first = TestNetwork.peerOf(1)
    const application = {
      build,
      count: 1,
      machines: [first],
      countries: [],
      entrance: { port: 80, health: '' },
      services: ['web', 'db'].map(name => ({ name, processors: 0.1, memoryBytes: 1e7 })),
      serviceKeys: { [first]: seal(first, Buffer.from('key'), 'services of app').toString('base64url') },
      ...more,
    }
    this.#published = { root: build, application: application as Application }
    this.scripts['web'] = build === 'broken' ? { ends: [1, 3] } : {}
  }

  async open(number: number): Promise<void> {
    const self = TestNetwork.peerOf(number)
    const host = this.start(number, {
      settings: { 'hosting.processors': 1, 'hosting.memoryBytesMax': 1e9 },
      peers: {
        seal,
        open(box, purpose) {
          assert.equal(Buffer.from(box).toString(), `${self} ${purpose} key`)
          return Buffer.from('key')
        },
        verify: (peer, bytes, signature) => verify(publicKeyOf(peer), bytes, signature),
        countryOf: peer => this.countries.get(peer),
      },
    })
    // As on an edge, `may` knows no scopes of a deploy key.
    const may: Host['sites']['may'] = (key, action) =>
      key === accountOf(ownerKey) || (key === accountOf(deployKey) && action === 'publish')
    Object.assign(host.sites, { rootOf: () => this.#published.root, onChange() {}, may })
    const { find, invite } = await openStandbyMachines(host, async () => this.#published)
    let orders!: Machine['orders']
    const open = async (kind: StatementKind<ServiceOrder>) => (orders = await host.statements.open(kind))
    const { of } = await openServiceOrders({ ...host, statements: { open } as Host['statements'] }, find)
    const answerOf = (peer: string, name: string): AppResponse => {
      if (!this.isAlive(peer)) throw new Fault('net/unreachable', 'no answer')
      return { ...this.#machines.get(peer)!.reconciler.answer(name), engine: 'podman', architecture: 'amd64' }
    }
    const states = createInstanceStates(
      host,
      name => answerOf(self, name),
      async ({ peer }, name) => answerOf(peer, name),
    )
    const containers = this.containers.get(number) ?? new TestContainers(this.clock, this.scripts)
    this.containers.set(number, containers)
    const reconciler = new Reconciler(host, {
      find,
      states,
      orders: of,
      exits: await ExitHistory.open(host),
      copies: undefined,
      onListed: deployment => void invite(deployment, states),
      async onChange() {},
      containers: {
        start: async (deployment, makeRoom, before) => {
          host.peers.open(
            Buffer.from(deployment.application.serviceKeys![self]!, 'base64url'),
            'services of app',
          )
          if (deployment.root === 'endless') {
            const instance = instanceOf(host, deployment, this.beside)
            return { ...deployment, pod: '', instance }
          }
          await makeRoom(before !== undefined)
          const supervisor = before?.instance.supervisor as Supervisor | undefined
          await supervisor?.update(
            definitionOf(deployment),
            deployment.application.entrance.port === 80 ? ['web'] : [],
            async () => {},
          )
          this.scripts['web'] = deployment.root === 'broken' ? { ends: [1, 3] } : {}
          if (deployment.root === 'closed') this.scripts['web'] = { answers: () => 'closed' }
          return {
            ...deployment,
            pod: '',
            instance: before?.instance ?? instanceOf(host, deployment, containers),
          }
        },
        async prune() {},
      },
    })
    this.#machines.set(self, { reconciler, find, orders, host, invite, states })
    host.setProblem = (_, findings) => (this.problems = findings.map(({ cause }) => cause))
    watchApplications(host, reconciler)
    host.stack.defer(() => reconciler.close())
    if (containers.events.length === 0) return
    const deployment = { ...this.#published, name: 'app', tenure: host.tenures.keyOf('app') }
    reconciler.adopt({ ...deployment, pod: '', instance: instanceOf(host, deployment, containers) })
  }

  async order(action: ServiceOrder['action'], service = '', key = ownerKey): Promise<void> {
    const terms = { root: this.#published.root, service, action, at: this.clock.now() }
    const order = { ...terms, signature: signText(key, orderText('test', 'app', terms)) }
    const { orders } = [...this.#machines].find(([peer]) => this.isAlive(peer))![1]
    orders.add('app', order)
    await orders.spread('app', order)
    await this.pass(8000)
  }

  /** An edge that is not listed signs that another one is a standby machine. */
  async forgeStandby(number: number, peer: string): Promise<void> {
    const { host, invite, states } = this.#machines.get(TestNetwork.peerOf(number))!
    const { root, application } = this.#published
    const machines = host.peers.members().flatMap(edge => (edge.peer === peer ? [] : edge.peer))
    const { serviceKeys: _, ...claimed } = { ...application, countries: [], machines }
    await invite({ name: 'app', tenure: '', root, application: claimed }, states)
    await this.pass(8000)
  }

  answerOf(number: number): AppResponse {
    return this.#machines.get(TestNetwork.peerOf(number))!.reconciler.answer('app')
  }

  /** Gives the database new data, with which it follows `script`. Returns the error, or `imported`. */
  async importData(script: Script, meanwhile = () => {}): Promise<string> {
    const earlier = this.scripts['db'] ?? {}
    const restarted = this.#machines.get(TestNetwork.peerOf(1))!.reconciler.restart('app', async () => {
      this.containers.get(1)!.startedAt.clear()
      this.scripts['db'] = script
      return async () => {
        this.containers.get(1)!.startedAt.clear()
        this.scripts['db'] = earlier
      }
    })
    const result = restarted.then(
      () => 'imported',
      ({ message }: Error) => message,
    )
    for (let i = 0; i < 200; i++) {
      await this.pass(100)
      meanwhile()
    }
    return result
  }

  eventsOf(number: number): string {
    return this.containers.get(number)!.events.join(', ')
  }

  async listAt(number: number): Promise<readonly string[]> {
    const found = await this.#machines.get(TestNetwork.peerOf(number))!.find('app', new AbortController())
    return found!.application.machines
  }
}

function definitionOf({ application }: Deployment): Definition {
  const health = { command: ['check'], intervalMs: 1000, timeoutMs: 1000, retries: 30, startMs: 0 }
  const services = application.services.map(one => ({
    ...withDefaults(one),
    restart: 'no' as const,
    isEntrance: one.name === 'web',
    ...(application.build === 'checked' && { health }),
  }))
  return { services, healthPath: application.entrance.health }
}

function instanceOf(host: Host, deployment: Deployment, containers: TestContainers): Instance {
  const supervisor = new Supervisor(definitionOf(deployment), containers, host.clock.now)
  for (const name of containers.startedAt.keys()) supervisor.adopt(name, { runningMs: 10_000 })
  host.every(1000, 'supervising', () => supervisor.turn())
  return {
    socket: '',
    supervisor,
    state: () => supervisor.state(),
    problem: () => supervisor.problem(),
    failure: () => '',
    load: () => 0,
    detach: () => supervisor.detach(),
    stop: () => supervisor.stopAll(),
  }
}

/** The application is deployed on the first machine, and the others join later. */
async function started(count: number, prepare = (_: Machines): void => {}): Promise<Machines> {
  const machines = new Machines()
  prepare(machines)
  await machines.open(1)
  machines.answerOf(1)
  await machines.pass(8000)
  for (let number = 2; number <= count; number++) await machines.open(number)
  await machines.pass(12_000)
  return machines
}

test('servers that join later get the key, agree on their order, and take over one by one', async () => {
  const machines = await started(3)
  const list = await machines.listAt(1)
  assert.equal(list.length, 3)
  for (const number of [2, 3]) assert.deepEqual(await machines.listAt(number), list)
  const [second, third] = list[1] === TestNetwork.peerOf(2) ? [2, 3] : [3, 2]
  assert.deepEqual([machines.eventsOf(2), machines.eventsOf(3)], ['', ''])
  await machines.stop(1)
  await machines.pass(10_000)
  assert.deepEqual([machines.answerOf(second).state, machines.answerOf(third).state], ['running', 'none'])
  await machines.stop(second)
  await machines.stop(third)
  await machines.open(third)
  machines.answerOf(third)
  await machines.pass(10_000)
  assert.equal(machines.answerOf(third).state, 'running', 'the key outlasts a restart')
})

test('the owner’s list holds in an open network, and the owner’s countries in a private one', async () => {
  const open = await started(2, machines => (machines.trustsEdges = false))
  assert.equal((await open.listAt(2)).length, 1)
  const machines = await started(3, one => {
    one.publish('first', { countries: ['DE'] })
    one.countries.set(TestNetwork.peerOf(2), 'US').set(TestNetwork.peerOf(3), 'DE')
  })
  assert.deepEqual(await machines.listAt(2), [1, 3].map(TestNetwork.peerOf))
})

test('an edge that the owner has excluded cannot make itself a standby machine', async () => {
  const machines = await started(2, one => one.publish('first', { countries: ['DE'] }))
  await machines.forgeStandby(2, TestNetwork.peerOf(2))
  assert.deepEqual(await machines.listAt(1), [TestNetwork.peerOf(1)])
})

test('the edges pass on the order of a deploy key', async () => {
  const machines = await started(1)
  await machines.order('stop', '', deployKey)
  assert.equal(machines.answerOf(1).state, 'stopped')
})

test('a stop applies during an update that does not end', async () => {
  const machines = await started(1)
  machines.publish('endless')
  await machines.pass(8000)
  assert.partialDeepStrictEqual(machines.answerOf(1), { state: 'running', root: 'first' })
  await machines.order('stop')
  assert.deepEqual(
    [machines.answerOf(1).state, machines.containers.get(1)!.startedAt.size, machines.beside.startedAt.size],
    ['stopped', 0, 0],
  )
})

test('a stop outlasts a restart of the edge and a failover, and ends with a start or a deployment', async () => {
  const machines = await started(2)
  await assert.rejects(machines.order('stop', '', strangerKey), /not signed by a key that may/)
  await machines.order('stop')
  await machines.stop(1)
  await machines.open(1)
  await machines.pass(20_000)
  assert.equal(machines.answerOf(1).state, 'stopped')
  assert.equal(machines.eventsOf(1), 'start web, start db, stop web, stop db')
  assert.deepEqual(
    machines.answerOf(1).exits!.map(({ cause }) => cause),
    ['order', 'order'],
  )
  await machines.stop(1)
  await machines.pass(20_000)
  assert.deepEqual([machines.answerOf(2).state, machines.eventsOf(2)], ['stopped', ''])
  await machines.order('start', 'web')
  assert.deepEqual([machines.answerOf(2).state, machines.eventsOf(2)], ['running', 'start web'])
  const [second, key] = [TestNetwork.peerOf(2), Buffer.from('key')]
  const serviceKeys = { [second]: seal(second, key, 'services of app').toString('base64url') }
  machines.publish('second', { machines: [second], serviceKeys })
  await machines.pass(8000)
  assert.equal(machines.eventsOf(2), 'start web, stop web, start web, start db')
})

test('the database runs through an update, a broken one, and a restart of the edge', async () => {
  const machines = await started(1)
  machines.publish('second')
  await machines.pass(8000)
  assert.partialDeepStrictEqual(machines.answerOf(1), { state: 'running', root: 'second', why: '' })
  machines.publish('broken')
  for (let turn = 0; turn < 50; turn++) {
    await machines.pass(200)
    const { state, root } = machines.answerOf(1)
    assert.notDeepEqual([state, root], ['running', 'broken'])
  }
  const why = 'the service web exited with code 3'
  assert.partialDeepStrictEqual(machines.answerOf(1), {
    state: 'running',
    root: 'second',
    failedRoot: 'broken',
    why,
  })
  machines.publish('second')
  await machines.stop(1)
  await machines.open(1)
  await machines.pass(8000)
  assert.partialDeepStrictEqual(machines.answerOf(1), { state: 'running', root: 'second' })
  assert.equal(machines.eventsOf(1), 'start web, start db, stop web, start web, start web, start web')
})

test('without a version to return to, a failed service is reported and the others serve', async () => {
  const machines = await started(2, one => (one.scripts['db'] = { ends: [1, 3] }))
  await machines.pass(100_000)
  const why = 'the service db exited with code 3'
  assert.partialDeepStrictEqual(machines.answerOf(1), {
    state: 'running',
    root: '',
    failedRoot: 'first',
    why,
  })
  assert.deepEqual([machines.eventsOf(1), machines.eventsOf(2)], ['start web, start db', ''])
})

test('the history of exits is bounded for each service, and hidden from the next owner', async () => {
  const history = await ExitHistory.open(new TestNetwork().start(1))
  for (const service of ['db', ...Array(50).fill('web')])
    history.add('app', 'ann', { service, cause: 'exit', what: '' })
  assert.equal(
    history
      .of('app', 'ann')
      .map(({ service }) => service)
      .join(),
    'db,web,web,web,web,web',
  )
  assert.deepEqual(history.of('app', 'bob'), [])
  for (const what of ['', 'crashed', 'crashed'])
    history.add('app', 'ann', { service: 'db', cause: 'exit', what }, true)
  assert.equal(history.of('app', 'ann').length, 7, 'an exit that a new edge finds is added once')
})

for (const [volumes, states, keepers, expected] of [
  [0, 'running', '', /no standby machine$/],
  [0, 'running silent refused', '', /no standby machine answers/],
  [0, 'running none', '', /^$/],
  [1, 'running none none', '01', /needs 3 machines .* has 2/],
  [1, 'running none silent', '012', /has 2/],
  [1, 'running none none', '012', /^$/],
] as const)
  test(`the failover of ${states}, with the volumes at "${keepers}"`, () => {
    const services = [
      { volumes: Array(volumes).fill({ name: 'data' }) },
    ] as unknown as Application['services']
    const machines = states
      .split(' ')
      .map((state, i) => ({ peer: `${i}`, state: state as 'none', root: '', why: '', keepers: [...keepers] }))
    assert.match(failoverOf({ services }, machines).why, expected)
  })

for (const [how, build, port] of [
  ['beside the old version', 'endless', 80],
  ['in place', 'closed', 80],
  ['of the port alone', 'closed', 81],
] as const)
  test(`an update ${how} falls back if the port never opens`, async () => {
    const machines = await started(1)
    machines.publish(build, { entrance: { port, health: '' } })
    await machines.pass(290_000)
    assert.equal(machines.answerOf(1).failedRoot, undefined)
    await machines.pass(40_000)
    assert.partialDeepStrictEqual(machines.answerOf(1), {
      state: 'running',
      root: 'first',
      failedRoot: build,
    })
    assert.match(machines.problems.join(), /^in app, its port for visitors did not open/)
  })

test('a dead service is a problem of its machine, and a stopped one is not', async () => {
  const machines = await started(1)
  assert.deepEqual(machines.problems, [])
  machines.scripts['db'] = { ends: [1, 3] }
  await machines.pass(30_000)
  assert.deepEqual(machines.problems, ['in app, the service db exited with code 3'])
  await machines.order('stop', 'db')
  await machines.pass(10_000)
  assert.deepEqual(machines.problems, [])
})

test('new data is undone if it breaks any service of a working application', async () => {
  const machines = await started(1)
  assert.equal(await machines.importData({}), 'imported')
  assert.match(
    await machines.importData({ ends: [1, 3] }),
    /^app did not start with the new data: the service db .*The earlier data is back, and app runs again/,
  )
  const { state, why, failedRoot } = machines.answerOf(1)
  assert.deepEqual([state, why, failedRoot], ['running', '', undefined])
})

test('visitors cannot write to data that is then undone', async () => {
  const machines = await started(1, all => all.publish('checked'))
  const broken: Script = { ends: [8, 3], passes: () => false }
  const states = new Set<string>()
  await machines.importData(broken, () => {
    if (machines.scripts['db'] === broken) states.add(machines.answerOf(1).state)
  })
  assert.deepEqual([...states], ['starting'])
})

test('new data stays in an application that was stopped or broken before', async () => {
  const machines = await started(1)
  await machines.order('stop')
  assert.equal(await machines.importData({ ends: [1, 3] }), 'imported')
  await machines.order('start')
  assert.equal(await machines.importData({ ends: [1, 4] }), 'imported')
  assert.deepEqual(machines.scripts['db'], { ends: [1, 4] })
})
