import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type TestContext, test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { fileLimits } from '../../base/io/file.ts'
import { generatedFile } from '../../content/io/scan-folder.ts'
import { locate } from '../../edge/sites/find-file.ts'
import { noRules } from '../../edge/sites/rule-files.ts'
import { createSteps } from '../progress.ts'
import { hashFiles } from '../publish/hash-folder.ts'
import { localTree } from '../publish/read-local-folder.ts'
import { PublicationTest } from './publication-test.ts'

const visited = ['/', '/about'].map(path => ({
  host: 'shop.inxt',
  path,
  requests: 7,
  hasSeveralVisitors: true,
}))

/** Starts the test of a version at an edge that gives `answers` for its routes, and 200 for pages. */
async function publishing(t: TestContext, texts: Record<string, string>, answers: Record<string, object>) {
  const requests: string[] = []
  const server = createServer(({ url = '' }, response) => {
    const route = url.replace(/\/baf\w+/, '')
    requests.push(route)
    const answer = answers[route]
    response.writeHead(answer || !route.startsWith('/inxt/') ? 200 : 404).end(JSON.stringify(answer))
  })
  t.after(() => server.close().closeAllConnections())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const edge = { address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }
  const files = new Map(Object.entries(texts).map(([path, text]) => [path, generatedFile(path, utf8(text))]))
  const imported = await hashFiles({
    root: { path: '', entries: files },
    files,
    bytes: 0,
    skipped: [],
    sourcesElsewhere: [],
  })
  const session = {
    account: { wallet: { sign: async () => `0x${'1'.repeat(130)}` }, chain: { addresses: { builtIn: {} } } },
    monitor: { live: () => [edge], signalOf() {} },
    steps: createSteps(),
  }
  const name = { label: 'shop', contenthash: '0x01', isClearedFirst: false }
  const next = { name, root: imported.root, get: localTree(imported).get, grant: 'INXT grant' }
  const asked = once(server, 'request')
  const smokeTest = new PublicationTest(session as never, { network: { suffix: 'inxt' } } as never, next)
  await asked
  const goLive = async () => {
    requests.push('live')
    return { edges: [], refusedBy: [] } as never
  }
  return { requests, deploy: () => smokeTest.deploy({ holders: [], goLive }) }
}

test('a static site costs one request, which runs during the upload', async t => {
  const answers = { '/inxt/visits/shop': { host: 'shop.inxt', named: [], visited } }
  const { requests, deploy } = await publishing(t, { 'index.html': '', 'about.html': '' }, answers)
  assert.deepEqual(requests, ['/inxt/visits/shop'])
  assert.deepEqual((await deploy()).removedPages, [])
  assert.deepEqual(requests, ['/inxt/visits/shop', 'live'])
})

test('an edge of release 0.5.0 still stops a version whose start page fails', async t => {
  const appliedMigrations = ['the database shop got the migrations 2.sql']
  const answers = {
    '/inxt/uploads/trial': { tried: { status: 500 }, live: { status: 200 }, appliedMigrations },
  }
  const { requests, deploy } = await publishing(t, { '_functions.json': '{}', '_worker.js': '' }, answers)
  await assert.rejects(deploy(), {
    code: 'publish/broken',
    message: /shop\.inxt\/ answers 500/,
    meaning: /not made live.*shop got the migrations 2\.sql.*The live site works/,
    hint: /`inxt db restore shop` lists the restore points/,
  })
  assert.ok(!requests.includes('live'))
})

test('a page named _smoke-test, which earlier releases serve, is not lost', async t => {
  const pages = [{ ...visited[0]!, path: '/_smoke-test' }]
  const answers = { '/inxt/visits/shop': { host: 'shop.inxt', named: [], visited: pages } }
  const files = { resolve: () => ({ kind: 'file', cid: 'cid', sizeBytes: 2 }) as const, rules: noRules }
  assert.equal((await locate(files, { segments: ['_smoke-test'], directory: false, query: '' })).kind, 'file')
  const { deploy } = await publishing(t, { '_smoke-test': 'x'.repeat(fileLimits.text + 1) }, answers)
  assert.deepEqual((await deploy()).removedPages, [])
})
