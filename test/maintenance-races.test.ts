// `inxt service maintenance` beside renewals and withdrawals, with the routes of an edge.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { realClock } from '../base/io/clock.ts'
import { callRoute } from '../edge/testing-routes.ts'
import { discoveryApi } from '../features/discovery/api.ts'
import { keepRegistered } from '../features/discovery/client/keep-registered.ts'
import { openMachineKey } from '../features/discovery/client/machine-key.ts'
import {
  listServices,
  openRegistrar,
  type ServiceRequest,
  setServiceState,
} from '../features/discovery/client/registered-services.ts'
import { serviceFolder } from '../features/discovery/client/settings-folder.ts'
import { createAcceptance } from '../features/discovery/service/accept-registrations.ts'
import { createCatalogue } from '../features/discovery/service/choose-instances.ts'
import { admissionText } from '../features/discovery/service/discovery-admission.ts'
import { discoveryRoutes } from '../features/discovery/service/discovery-api.ts'
import { defaultLimits, ServiceTable } from '../features/discovery/service/instance-table.ts'
import type { RegisteredInstance } from '../features/discovery/service/read-registration.ts'
import { placeholder } from '../features/discovery/service/removals.ts'
import { owner } from '../features/discovery/service/testing-registrations.ts'
import { Changes } from '../features/discovery/service/wait-for-changes.ts'

const kind = { domain: 'mysite', type: '_http._tcp' }
const hourMs = 3_600_000

/** Returns the routes of an edge whose clock stands still, so that no lease ends. */
function createRoutes() {
  const startedAt = Date.now()
  const changes = new Changes(0)
  const onChange = (site: string) => changes.siteChanged(site)
  const table = new ServiceTable<RegisteredInstance>({ ...defaultLimits, onChange })
  const sites = { table, ownerOf: () => owner.address, mayRegister: () => true }
  const checks = { standingOf: () => 'good' as const, healthOf: () => undefined }
  return discoveryRoutes({
    ...realClock,
    suffix: 'inxt',
    edge: 'here',
    changes,
    catalogue: createCatalogue({ ...sites, checks, livePeers: () => [], rttMs: () => undefined }),
    accept: createAcceptance({ ...sites, send: () => {}, date: () => startedAt }).accept,
    store: async () => 1,
  })
}

async function admitMachine(stack: AsyncDisposableStack): Promise<void> {
  const { env } = process
  const { path } = stack.use(await mkdtempDisposable(join(tmpdir(), 'inxt-services-')))
  const before = env['XDG_CONFIG_HOME']
  stack.defer(() => {
    if (before === undefined) delete env['XDG_CONFIG_HOME']
    else env['XDG_CONFIG_HOME'] = before
  })
  env['XDG_CONFIG_HOME'] = path
  const { id: key } = await openMachineKey()
  const untilAt = Date.now() + 24 * hourMs
  const signature = await owner.wallet.signMessage(admissionText('mysite', key, untilAt))
  await writeFile(join(serviceFolder(), 'mysite.inxt.json'), JSON.stringify({ key, untilAt, signature }))
}

async function setUp(stack: AsyncDisposableStack) {
  await admitMachine(stack)
  const routes = createRoutes()
  const edge = { failingReads: 0, beforeWrite: async (): Promise<void> => {} }
  const server = createServer(async (request, response) => {
    const route = request.method === 'GET' ? discoveryApi.services : discoveryApi.register
    if (route === discoveryApi.register) await edge.beforeWrite()
    else if (edge.failingReads > 0) {
      edge.failingReads--
      return void response.writeHead(503).end()
    }
    const query = new URL(request.url!, 'http://edge').search
    const answer = await callRoute(routes, route, { params: kind, query, body: await text(request) })
    response.setHeader('content-type', 'application/json').end(JSON.stringify(answer))
  })
  await once(stack.use(server).listen(0, '127.0.0.1'), 'listening')
  const edges = [{ address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }]
  const network = { suffix: 'inxt', edges }
  const request = { network, under: 'mysite', name: 'nas' } as unknown as ServiceRequest
  return { edge, request, ...(await openRegistrar(request)) }
}

for (const [before, wanted] of [
  ['passing', 'maintenance'],
  ['maintenance', 'passing'],
] as const)
  test(`a slow renewal that has read the state ${before} does not undo a confirmed change`, async t => {
    await using stack = new AsyncDisposableStack()
    const { edge, request, registrar } = await setUp(stack)
    const offer = { ...placeholder('nas'), state: before }
    const record = await registrar.register(kind, offer, hourMs)
    const hasRead = Promise.withResolvers<void>()
    const ended = new AbortController()
    const stateOf = registrar.stateOf.bind(registrar)
    t.mock.method(registrar, 'withdraw', async () => {})
    t.mock.method(registrar, 'stateOf', async (key: string) => {
      const state = await stateOf(key)
      hasRead.resolve()
      await once(ended.signal, 'abort')
      return state
    })
    // The renewal begins while the change is on its way, so it has the higher sequence and the old state.
    const keeping = { leaseMs: 100, record, check: undefined, onFailing: () => {} }
    let renewal: Promise<void> | undefined
    edge.beforeWrite = () => {
      renewal ??= keepRegistered(registrar, kind, offer, keeping, ended.signal)
      return hasRead.promise
    }
    await setServiceState({ ...request, state: wanted })
    ended.abort()
    await renewal
    assert.equal(await stateOf(record.key), wanted)
  })

test('a change of state renews a heartbeat, and does not extend a longer lease', async () => {
  await using stack = new AsyncDisposableStack()
  const { request, registrar } = await setUp(stack)
  await registrar.register(kind, { ...placeholder('nas'), port: 1 }, 30_000)
  const long = await registrar.register(kind, { ...placeholder('nas'), port: 2 }, hourMs)
  const changedAt = Date.now()
  await setServiceState({ ...request, state: 'passing' })
  const [heartbeat, lease] = (await listServices(request)).sort((a, b) => a.port - b.port)
  assert.ok(heartbeat!.expiresAt > changedAt + 30_000)
  assert.equal(lease!.expiresAt, long.expiresAt)
})

test('a renewal whose read gets no answer reads again, and keeps the maintenance', async t => {
  await using stack = new AsyncDisposableStack()
  const { edge, request, registrar } = await setUp(stack)
  const offer = { ...placeholder('nas'), state: 'passing' } as const
  const record = await registrar.register(kind, offer, hourMs)
  await setServiceState({ ...request, state: 'maintenance' })
  t.mock.method(registrar, 'withdraw', async () => {})
  const ended = new AbortController()
  edge.beforeWrite = async () => ended.abort()
  edge.failingReads = 1
  const check = Object.assign(async () => true, { intervalS: 0.01 })
  const keeping = { leaseMs: hourMs, record, check, onFailing: () => {} }
  const registeredAt = performance.now() - hourMs / 3
  t.mock.method(performance, 'now', () => registeredAt, { times: 1 })
  await keepRegistered(registrar, kind, offer, keeping, ended.signal)
  assert.deepEqual([edge.failingReads, await registrar.stateOf(record.key)], [0, 'maintenance'])
})

test('a change fails if the service is withdrawn meanwhile, and does not revive it', async () => {
  await using stack = new AsyncDisposableStack()
  const { edge, request, registrar } = await setUp(stack)
  const record = await registrar.register(kind, placeholder('nas'), hourMs)
  edge.beforeWrite = () => {
    edge.beforeWrite = async () => {}
    return registrar.withdraw(record)
  }
  await assert.rejects(setServiceState({ ...request, state: 'passing' }), /has registered no service/)
  assert.deepEqual(await listServices(request), [])
})
