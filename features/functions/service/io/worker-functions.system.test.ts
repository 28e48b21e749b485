// Real processes of functions, with workers that are links within this thread.

import assert from 'node:assert/strict'
import { text } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { utf8 } from '../../../../base/bytes.ts'
import { realClock } from '../../../../base/io/clock.ts'
import { silentLog } from '../../../../base/io/log.ts'
import { linkPair } from '../../../../base/io/threads/testing-link.ts'
import { ThreadGroup } from '../../../../base/io/threads/thread-group.ts'
import { noLimitReports } from '../../../../base/limits/limit-monitor.ts'
import { createMeter } from '../../../../base/meter.ts'
import { settingsFrom } from '../../../../config/merge-settings.ts'
import { createOriginRules } from '../../../../edge/io/origin/origin-rules.ts'
import { bytesResponse } from '../../../../edge/semantics/message.ts'
import { ProcessMemory } from '../../../../services/process-memory.ts'
import { openWorkerSecrets, shareSecrets } from '../../../../services/secrets/io/worker-secrets.ts'
import { cacheSecrets } from '../../../../services/secrets/site-secrets.ts'
import { FunctionRunner } from './run-functions.ts'
import { functionService } from './share-functions.ts'
import { openWorkerFunctions } from './worker-functions.ts'

const files: Readonly<Record<string, string>> = {
  '_functions.json': '{}',
  '_worker.js': `import { env } from 'cloudflare:workers'
    if (env.KEY === 'malformed') JSON.parse(env.KEY)
    let running = 0
    export default { async fetch(request, env) {
      const { pathname } = new URL(request.url)
      if (pathname === '/file') return env.ASSETS.fetch(request)
      if (pathname === '/key') return new Response(env.KEY)
      while (pathname === '/loop');
      running++
      await scheduler.wait(20)
      return new Response(running--)
    } }`,
}
const site = { label: 'mysite', root: 'root' }
const values = { 'functions.requestsMax': 4, 'functions.processorMs': 10, 'functions.sandbox': 'optional' }
const settings = settingsFrom([{ source: 'test', values }])

function startEdge(t: TestContext) {
  const host = { settings, meter: createMeter(), log: silentLog, stack: new AsyncDisposableStack() }
  t.after(() => host.stack.disposeAsync())
  const state = { key: 'first', billed: 0, log: '' }
  const secrets = cacheSecrets(
    async () => ({ version: state.key, values: { KEY: state.key } }),
    realClock.now,
    600_000,
  )
  const unused = (): never => assert.fail('the function uses no store')
  const runner = new FunctionRunner({
    ...host,
    secrets,
    files: { read: async (_, path) => new Map(path in files ? [[path, utf8(files[path]!)]] : []) },
    memory: new ProcessMemory(realClock, () => ({ totalBytes: 2 ** 32, freeBytes: 2 ** 32 })),
    limits: noLimitReports,
    isPrivateNetwork: true,
    ownerOf: label => label,
    tenureOf: label => label,
    rootOf: () => site.root,
    rules: createOriginRules({ settings, onReload() {} }, { suffix: 'inxt', isOurs: () => false }),
    keysOf: () => ({ get: unused, put: unused, delete: unused, list: unused }),
    migrations: 'always',
    databasesOf: () => undefined as never,
    objectsOf: unused,
    privateVersions: { codeOf: unused, optionsOf: unused },
    refusesCall: unused,
    schedules: { sites: () => [], claim: unused, register: unused } as never,
    use: ({ unit, amount }) => void (state.billed += unit === 'requests' ? amount : 0),
    onLog: (_, line) => void (state.log += line.text),
  })
  const group = new ThreadGroup()
  functionService(runner).share(group)
  shareSecrets(group, secrets)
  const addWorker = async (name: string) => {
    const { main, thread: link, close } = linkPair(t)
    group.add(main)
    let report = (): void => {}
    const functions = await openWorkerFunctions({
      ...host,
      link,
      threadCount: () => 2,
      onReport: send => (report = send),
    })
    functions.connect(() => bytesResponse(200, [], utf8(name)))
    const visit = {
      method: 'GET',
      fields: [],
      body: undefined,
      upgrade: undefined,
      client: '192.0.2.1',
      signal: t.signal,
    }
    return {
      report,
      secretsOf: (await openWorkerSecrets(link)).secretsOf,
      get: async (path: string) => text((await functions.request(site, '{}', { ...visit, path })).body),
      die: () => Promise.all([new Promise<void>(resolve => main.onClose(resolve)), close()]),
    }
  }
  return { state, secrets, addWorker, acquire: t.mock.method(runner, 'acquire').mock }
}

test('an error at startup may quote a secret, so only the log gets it', async t => {
  const { state, addWorker } = startEdge(t)
  state.key = 'malformed'
  const reader = await addWorker('one')
  await assert.rejects(reader.get('/key'), { message: 'the functions of mysite failed at startup' })
  assert.match(state.log, /"malformed" is not valid JSON/)
})

test('workers share the process of a site', async t => {
  const { state, secrets, addWorker, acquire } = startEdge(t)
  const readers = [await addWorker('one'), await addWorker('two')] as const
  const [one, two] = readers

  await t.test('only the first request of a thread asks the main thread, and all are billed', async () => {
    for (let i = 0; i < 20; i++) assert.equal(await readers[i % 2]!.get('/key'), 'first')
    for (const { report, secretsOf } of readers) {
      report()
      assert.equal((await secretsOf(site.label)).values['KEY'], 'first')
    }
    assert.deepEqual([acquire.callCount(), state.billed], [2, 20])
  })

  await t.test('a crowd on both threads waits for the slots of its client', async () => {
    const running = await Promise.all(Array.from({ length: 20 }, (_, i) => readers[i % 2]!.get('/slow')))
    assert(
      running.every(count => Number(count) <= 3),
      `${running}`,
    )
  })

  await t.test('a changed secret applies to the next request', async () => {
    state.key = 'second'
    secrets.forget(site.label)
    const [key, known] = await Promise.all([one.get('/key'), two.secretsOf(site.label)])
    assert.deepEqual([key, known.values['KEY']], ['second', 'second'])
  })

  await t.test('the request of a runaway learns why it failed', async () => {
    await assert.rejects(one.get('/loop'), { code: 'function/limited' })
    assert.equal(await one.get('/key'), 'second')
  })

  await t.test('a worker serves the files, and another one does when it has ended', async () => {
    const [serving, other, name] = (await one.get('/file')) === 'one' ? [one, two, 'two'] : [two, one, 'one']
    await other.get('/key')
    await serving.die()
    assert.equal(await other.get('/file'), name)
  })
})
