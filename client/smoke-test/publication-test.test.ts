import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { fileLimits } from '../../base/io/file.ts'
import { createPinnedServer } from '../../base/io/pinned/testing-server.ts'
import { generatedFile } from '../../content/io/scan-folder.ts'
import { locate } from '../../edge/sites/find-file.ts'
import { noRules } from '../../edge/sites/rule-files.ts'
import { decodeGrant, type GrantHolder } from '../../registry-contract/signed/upload-grant.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import { createSteps } from '../operations/progress.ts'
import { hashFiles } from '../publish/hash-folder.ts'
import { localTree } from '../publish/read-local-folder.ts'
import { PublicationTest } from './publication-test.ts'

const visited = ['/', '/about'].map(path => ({
  host: 'shop.inxt',
  path,
  requests: 7,
  hasSeveralVisitors: true,
}))

interface Setting {
  /** The edge cannot prove its key, as behind a front that drops upgrades. */
  readonly isPlain?: boolean
  readonly wallet?: 'external' | 'key of the dashboard'
  /** The status of the live pages once the version's migrations are applied. */
  readonly migratedStatus?: number
}

const withFunctions = { '_functions.json': '{}', '_worker.js': '' }

/** Starts the test of a version at an edge that gives `answers` for its routes, and 200 for pages. */
async function publishing(
  t: TestContext,
  texts: Record<string, string>,
  answers: Record<string, object>,
  { isPlain = false, wallet, migratedStatus = 200 }: Setting = {},
) {
  const requests: string[] = []
  /** The holder that the grant named, by route. */
  const holders = new Map<string, GrantHolder | undefined>()
  const signed: string[] = []
  const listener: RequestListener = async (request, response) => {
    const { url = '', headers } = request
    const route = url.replace(/\/baf\w+/, '')
    requests.push(route)
    if (headers.authorization) holders.set(route, decodeGrant(headers.authorization, Date.now()).holder)
    const pageStatus = requests.includes('/inxt/uploads/migrations') ? migratedStatus : 200
    const isLive = (await text(request)).includes('"live"')
    const answer = answers[route] && isLive ? { status: pageStatus } : answers[route]
    const status = route.startsWith('/inxt/') ? 404 : pageStatus
    response.writeHead(answer ? 200 : status).end(JSON.stringify(answer))
  }
  const [plain, pinned] = [createServer(listener), createPinnedServer(listener)]
  for (const server of [plain, pinned]) {
    t.after(() => server.close().closeAllConnections())
    await once(server.listen(0, '127.0.0.1'), 'listening')
  }
  const [httpPort, httpsPort] = [plain, pinned].map(server => (server.address() as AddressInfo).port)
  const edge = { address: '127.0.0.1', httpPort: httpPort!, httpsPort }
  const registered = isPlain ? [] : [{ ...edge, peerKey: pinned.peerKey, overlayPort: 0 }]
  const channel = new PrivateEdges('1:0xaa', registered)
  const files = new Map(Object.entries(texts).map(([path, text]) => [path, generatedFile(path, utf8(text))]))
  const imported = await hashFiles({
    root: { path: '', entries: files },
    files,
    bytes: 0,
    skipped: [],
    sourcesElsewhere: [],
  })
  const sign = async (text: string): Promise<string> => {
    signed.push(text)
    return `0x${'1'.repeat(130)}`
  }
  const session = {
    account: { wallet: { sign, signsUnasked: wallet === 'key of the dashboard' } },
    monitor: { live: () => [edge], signalOf() {} },
    steps: createSteps(),
    channel: async () => channel,
  }
  const options = { network: { suffix: 'inxt' }, openWallet: wallet && (() => {}) }
  const name = { label: 'shop', contenthash: '0x01' }
  const next = { name, root: imported.root, get: localTree(imported).get }
  const asked = once(pinned, 'request')
  const smokeTest = new PublicationTest(session as never, options as never, next)
  const goLive = async () => {
    requests.push('live')
    return { edges: [], refusedBy: [] } as never
  }
  const deploy = () => smokeTest.deploy({ holders: [], goLive })
  return { requests, holders, holder: channel.holder, signed, asked, deploy }
}

test('a static site costs one request, which runs during the upload', async t => {
  const answers = { '/inxt/visits/shop': { host: 'shop.inxt', named: [], seen: [], visited } }
  const { requests, asked, deploy } = await publishing(t, { 'index.html': '', 'about.html': '' }, answers)
  await asked
  assert.deepEqual(requests, ['/inxt/visits/shop'])
  assert.deepEqual((await deploy()).removedPages, [])
  assert.deepEqual(requests, ['/inxt/visits/shop', 'live'])
})

test('a version whose start page fails is stopped, and the error names its migrations', async t => {
  const appliedMigrations = ['the database shop got the migrations 2.sql']
  const answers = {
    '/inxt/uploads/migrations': { appliedMigrations, missingMigrations: [] },
    '/inxt/uploads/trial/page': { status: 500 },
  }
  const { requests, deploy } = await publishing(t, withFunctions, answers)
  await assert.rejects(deploy(), {
    code: 'publish/broken',
    message: /shop\.inxt\/ answers 500/,
    meaning: /not made live.*shop got the migrations 2\.sql.*The live site works/,
    terminalHint: /--skip-trial.*`inxt db restore shop` lists the restore points/,
  })
  assert.ok(!requests.includes('live'))
})

test('if a migration has broken the live site, the error says so, and names both ways to restore', async t => {
  const appliedMigrations = ['the database shop got the migrations 2.sql']
  const answers = {
    '/inxt/uploads/migrations': { appliedMigrations, missingMigrations: [] },
    '/inxt/uploads/trial/page': { status: 500 },
  }
  const { deploy } = await publishing(t, withFunctions, answers, { migratedStatus: 500 })
  await assert.rejects(deploy(), {
    meaning: /The live site is broken now/,
    hint: /under "Databases".*`inxt db restore shop` lists the restore points/,
  })
})

test('a visited page named _smoke-test is reported as removed', async t => {
  const pages = [{ ...visited[0]!, path: '/_smoke-test' }]
  const answers = { '/inxt/visits/shop': { host: 'shop.inxt', named: [], seen: [], visited: pages } }
  const resolve = (path: string) =>
    path === '_smoke-test'
      ? ({ kind: 'file', cid: 'cid', sizeBytes: 2 } as const)
      : ({ kind: 'missing' } as const)
  const files = { resolve, rules: noRules }
  assert.equal(
    (await locate(files, { segments: ['_smoke-test'], directory: false, query: '' })).kind,
    'missing',
  )
  const { deploy } = await publishing(t, { '_smoke-test': 'x'.repeat(fileLimits.text + 1) }, answers)
  assert.deepEqual(
    (await deploy()).removedPages.map(({ path }) => path),
    ['/_smoke-test'],
  )
})

test('each grant of a publication names its holder, and a wallet signs once', async t => {
  const answers = { '/inxt/uploads/trial/page': { status: 200 } }
  const { holders, holder, signed, deploy } = await publishing(t, withFunctions, answers, {
    wallet: 'external',
  })
  await deploy()
  const routes = ['visits/shop', 'uploads/stores', 'uploads/trial/page', 'uploads/migrations']
  assert.deepEqual(holders, new Map(routes.map(route => [`/inxt/${route}`, holder])))
  assert.equal(signed.length, 1)
})

test('without an encrypted channel, nothing is signed', async t => {
  const { holders, signed, deploy } = await publishing(t, withFunctions, {}, { isPlain: true })
  await deploy()
  assert.deepEqual([[...holders], signed], [[], []])
  const files = await publishing(t, { 'index.html': '' }, {}, { isPlain: true })
  await files.deploy()
  assert.deepEqual([files.requests, files.signed], [['live'], []])
})

test('a static site asks an external wallet for nothing, but a key of the dashboard signs', async t => {
  const external = await publishing(t, { 'index.html': '' }, {}, { wallet: 'external' })
  await external.deploy()
  assert.deepEqual([external.requests, external.signed], [['live'], []])
  const { holders, holder, deploy } = await publishing(
    t,
    { 'index.html': '' },
    {},
    { wallet: 'key of the dashboard' },
  )
  await deploy()
  assert.deepEqual([...holders], [['/inxt/visits/shop', holder]])
})
