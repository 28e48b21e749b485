import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm, symlink } from 'node:fs/promises'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text as readText } from 'node:stream/consumers'
import { after, type TestContext, test } from 'node:test'
import { createEpoch, revokeLeases } from '../../../../base/io/threads/leased-answers.ts'
import { linkPair } from '../../../../base/io/threads/testing-link.ts'
import { ThreadGroup } from '../../../../base/io/threads/thread-group.ts'
import { settingsFrom } from '../../../../config/merge-settings.ts'
import type { OriginRequest } from '../../../../edge/proxy/origin-messages.ts'
import type { ApplicationRule } from '../../../../services/host.ts'
import { createAppRoutes, type RouteSources } from '../app-routes.ts'
import type { Application } from '../application.ts'
import { ingressSocket } from '../ingress-socket.ts'
import type { InstanceState } from '../placement.ts'
import type { AppOriginOptions } from './app-origin.ts'
import { holdResponses } from './hold-responses.ts'
import { openWorkerApplications, shareApplications } from './worker-applications.ts'

const folder = await mkdtemp(join(tmpdir(), 'inxt-app-origin-'))
const socket = join(folder, 'app')
const server = createServer((request, response) => response.end(`${request.headers.host}${request.url}`))
// Only the client closes idle connections in time.
server.keepAliveTimeout = 120_000
server.listen(socket)
await once(server, 'listening')
after(async () => {
  server.close()
  await rm(folder, { recursive: true })
})

const request: OriginRequest = {
  method: 'GET',
  path: '/a?b',
  fields: [],
  body: undefined,
  upgrade: undefined,
  client: '192.0.2.1',
  signal: new AbortController().signal,
}

const ruleFor = (target: string, site = 'stranger') => ({ target, site, http2: false })

type Sources = RouteSources & Pick<AppOriginOptions, 'settings' | 'connect' | 'onRequests'>
const leases = createEpoch()

async function inWorker(t: TestContext, rule: ApplicationRule, sources: Sources) {
  const [{ main, thread: link }, group] = [linkPair(t), new ThreadGroup()]
  group.add(main)
  shareApplications(group, leases, {
    ...sources,
    ...createAppRoutes(sources),
    onDown: sources.states.failed,
  })
  let report = (): void => {}
  const open = await openWorkerApplications({
    ...sources,
    link,
    threadCount: () => 1,
    onReport: send => (report = send),
  })
  return { ...open(rule), report }
}

test('requests go to the nearest machine that runs the application, and to the next one if it has left', async t => {
  const running = new Map<string, InstanceState>([
    ['gone', 'running'],
    ['self', 'running'],
  ])
  const failed: string[] = []
  const requests: string[] = []
  const options: Sources = {
    settings: settingsFrom([]),
    checkCaller: async () => undefined,
    peers: { self: 'self', rttMs: () => -1 },
    find: async name =>
      name === 'myapp'
        ? { root: 'r', application: { machines: ['gone', 'self'] } as unknown as Application }
        : undefined,
    states: {
      refresh: async () => {},
      answerOf: () => undefined,
      stateOf: (_, peer) => running.get(peer),
      failed: (_, peer) => failed.push(peer),
    },
    connect: () => Promise.reject(new Error('the machine has left')),
    socketOf: () => socket,
    onRequests: name => requests.push(name),
  }
  const origin = await inWorker(t, ruleFor('myapp'), options)
  const answer = await origin.request(request)
  assert('status' in answer)
  let text = ''
  for await (const bytes of answer.body) text += Buffer.from(bytes).toString()
  assert.equal(text, 'myapp/a?b')
  origin.report()
  running.clear()
  // `busy` may be tried again at once; `down` would not.
  assert.partialDeepStrictEqual(await origin.request(request), { failure: 'busy' })
  assert.deepEqual([failed, requests], [['gone'], ['myapp']])
  running.set('self', 'starting')
  const held = origin.request(request)
  await new Promise(resolve =>
    t.mock.method(options.states, 'refresh', async () => void setImmediate(resolve)),
  )
  running.set('self', 'running')
  assert.partialDeepStrictEqual(await held, { status: 200 }, 'it waits for a machine that is starting')
  await origin.close()
  let present = socket
  const updated = await inWorker(t, ruleFor('myapp'), { ...options, socketOf: () => present })
  const connected = once(server, 'connection')
  const earlier = await updated.request(request)
  assert('status' in earlier)
  const closed = once((await connected)[0], 'close', { signal: AbortSignal.timeout(20_000) })
  present = join(folder, 'next')
  await symlink(socket, present)
  revokeLeases(leases)
  assert.partialDeepStrictEqual(await updated.request(request), { status: 200 })
  assert.equal(await readText(earlier.body), 'myapp/a?b')
  // The connection to the earlier version ends after its last response.
  await closed
  await updated.close()
  running.set('gone', 'running').delete('self')
  const remote = await inWorker(t, ruleFor('myapp'), { ...options, connect: async () => connect(socket) })
  const relayed = await remote.request(request)
  assert.equal('body' in relayed && (await readText(relayed.body)), 'myapp/a?b')
  await remote.close()
  const missing = await inWorker(t, ruleFor('other'), options)
  assert.partialDeepStrictEqual(await missing.request(request), { failure: 'refused' })
})

const application = { machines: ['self'], furtherEntrances: [{ name: 'admin' }] }
const onThisMachine: Sources = {
  settings: settingsFrom([]),
  checkCaller: async ({ site }) => (site === 'own' ? undefined : 'refused'),
  peers: { self: 'self', rttMs: () => 0 },
  find: async () => ({ root: 'r', application: application as unknown as Application }),
  states: { refresh: async () => {}, answerOf: () => undefined, stateOf: () => 'running', failed() {} },
  connect: () => assert.fail('the machine is this one'),
  socketOf: () => socket,
  onRequests() {},
}

test('a further ingress has its own socket, and a refused caller does not reach it', async t => {
  const admin = createServer((_, response) => response.end('admin'))
  await once(admin.listen(ingressSocket(socket, 'admin')), 'listening')
  t.after(() => admin.close())
  const ask = async (target: string, site: string): Promise<string> => {
    const origin = await inWorker(t, ruleFor(target, site), onThisMachine)
    const outcome = await origin.request(request)
    const text = 'failure' in outcome ? outcome.what : await readText(outcome.body)
    await origin.close()
    return text
  }
  assert.equal(await ask('admin.myapp', 'own'), 'admin')
  assert.equal(await ask('myapp', 'own'), 'myapp/a?b')
  assert.equal(await ask('admin.myapp', 'stranger'), 'refused')
})

test('a worker learns that an ingress is closed without waiting for its machines', async t => {
  let refusal: string | undefined
  const refresh = () => assert.fail('no machine is asked')
  const sources = {
    ...onThisMachine,
    checkCaller: async () => refusal,
    states: { ...onThisMachine.states, refresh },
  }
  const origin = await inWorker(t, ruleFor('admin.myapp', 'myapp-admin'), sources)
  assert.equal(await origin.isClosed!(request), false)
  refusal = 'less protected'
  revokeLeases(leases)
  assert.equal(await origin.isClosed!(request), true)
  assert.equal((await inWorker(t, ruleFor('myapp', 'myapp'), sources)).isClosed, undefined)
})

test('a worker holds responses itself, and passes on none whose copy has failed', async t => {
  const [path, target] = [join(folder, 'held'), join(folder, 'echo')]
  const echo = createServer({ keepAliveTimeout: 120_000 }, (request, response) => request.pipe(response))
  await once(echo.listen(target), 'listening')
  t.after(() => echo.close())
  const barrier = t.mock.fn(async () => {})
  const close = await holdResponses(path, target, { when: 'unsafe-methods', barrier })
  // Without its socket, the main thread cannot relay.
  await rm(path)
  const origin = await inWorker(t, ruleFor('myapp', 'own'), { ...onThisMachine, socketOf: () => path })
  t.after(() => origin.close())
  const ask = async (method: string, text?: string): Promise<string> => {
    const body = text === undefined ? undefined : new Blob([text]).stream()
    const outcome = await origin.request({ ...request, method, body })
    return 'failure' in outcome ? outcome.failure : readText(outcome.body)
  }
  assert.deepEqual([await ask('GET'), barrier.mock.callCount()], ['', 0])
  const large = Array.from({ length: 400_000 }, (_, i) => i).join()
  assert.ok((await ask('POST', large)) === large)
  assert.notEqual(barrier.mock.callCount(), 0)
  barrier.mock.mockImplementation(() => Promise.reject(new Error('the lease is lost')))
  assert.equal(await ask('POST', 'lost'), 'broken')
  close()
  assert.equal(await ask('POST', 'late'), 'busy')
})
