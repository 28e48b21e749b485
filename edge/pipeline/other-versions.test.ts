import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { createMeter } from '../../base/meter.ts'
import type { FunctionTable } from '../dependencies.ts'
import { createIngress } from '../ingress.ts'
import { noBody } from '../semantics/body.ts'

const hashed = 'assets/app.3f9a1c7e5b.js'

interface Circumstances {
  readonly isOfTeam?: boolean
  readonly table?: FunctionTable
  /** Whether the publisher of the earlier version may still publish. */
  readonly mayRun?: boolean
  readonly path?: string
  /** Whether the file is in the earlier code, and the live version lacks its folder. */
  readonly isEarlierCode?: boolean
}

/** Requests a file that only the earlier version has. */
async function statusOf(others: Record<string, string>, circumstances: Circumstances = {}) {
  const { isOfTeam = true, table, mayRun = false, path: requested = hashed } = circumstances
  const files: Record<string, string> = { [requested]: 'file', ...others }
  const { isEarlierCode } = circumstances
  if (isEarlierCode) files[`7/${requested}`] = 'file'
  const ingress = createIngress({
    suffixes: ['inxt'],
    ownHosts: [],
    routes: {},
    pull: () => assert.fail(),
    meter: createMeter(),
    content: {
      resolve: async (root, path) =>
        root === 'earlier' && path in files
          ? { kind: 'file', cid: path, sizeBytes: files[path]!.length }
          : path === 'assets' && !isEarlierCode
            ? { kind: 'directory', cid: path }
            : { kind: 'missing' },
      async *read(_root, cid) {
        yield utf8(files[cid]!)
      },
      block: async () => undefined,
    },
    functions: {
      connect() {},
      find: ({ root }) => (root === 'earlier' ? table : undefined),
      request: () => assert.fail(),
    },
    sites: {
      find: () => ({ root: 'live', sequence: 2 }),
      earlierCode: () => (isEarlierCode ? { root: 'earlier', days: [9, 7] } : undefined),
      earlierRoots: () => (isEarlierCode ? [] : ['earlier']),
      mayRun: async () => mayRun,
      keepsFiles: () => isOfTeam,
    },
  })
  const { status } = await ingress({
    method: 'GET',
    target: `/${requested}`,
    version: '1.1',
    secure: false,
    client: '192.0.2.1',
    body: noBody,
    fields: [['Host', 'shop.inxt']],
    receivedAt: 0,
    signal: new AbortController().signal,
  })
  return status
}

const forTheRest: FunctionTable = { answersRest: true, match: () => undefined }

test('a team keeps the hashed files of a publisher who has left, also beside functions and origins', async () => {
  assert.equal(await statusOf({ _redirects: '/a /b 301' }), 200)
  assert.equal(await statusOf({}, { isOfTeam: false }), 404)
  assert.equal(await statusOf({}, { table: forTheRest }), 200)
  assert.equal(await statusOf({ '_proxy.json': '{}' }), 200)
  assert.equal(await statusOf({ _redirects: '/api/* https://origin.example/:splat 200' }), 200)
})

test('no function, origin or password of that version gets the request', async () => {
  assert.equal(await statusOf({}, { table: { answersRest: false, match: () => ({ route: '' }) } }), 404)
  assert.equal(await statusOf({}, { table: { answersRest: false, match: () => 'source' } }), 404)
  assert.equal(await statusOf({ _redirects: '/assets/* /absent 404!' }, { table: forTheRest }), 404)
  assert.equal(await statusOf({ _redirects: '/assets/* https://origin.example/:splat 200!' }), 404)
  assert.equal(await statusOf({ '_proxy.json': '{' }), 404)
  const access = [{ path: '/assets/*', passwordSecret: 'USERS' }]
  assert.equal(await statusOf({ '_proxy.json': JSON.stringify({ access }) }), 404)
})

test('the functions and origins of a version whose publisher is still trusted get no request either', async () => {
  const mayRun = true
  assert.equal(await statusOf({}, { mayRun, isOfTeam: false, table: forTheRest }), 200)
  assert.equal(
    await statusOf({}, { mayRun, table: { answersRest: false, match: () => ({ route: '' }) } }),
    404,
  )
  assert.equal(await statusOf({ _redirects: '/assets/* /absent 404!' }, { mayRun, table: forTheRest }), 404)
  assert.equal(
    await statusOf({ _redirects: '/assets/* https://origin.example/:splat 200!' }, { mayRun }),
    404,
  )
})

test('only hashed code outlives its version', async () => {
  const built =
    'index-BxK3_a9Q.js chunk-abcdefgh.js main.3f9a1c7e.wasm site-C2x_9QPa.css inter-DxvK2pq1.woff2'
  for (const name of built.split(' ')) assert.equal(await statusOf({}, { path: `assets/${name}` }), 200, name)
  const named = 'app.js app.3f9a1c7e.js.map logo-C2x_9QPa.png logo-3f9a1c7e.svg offer-BxK3_a9Q.pdf'
  for (const name of named.split(' ')) assert.equal(await statusOf({}, { path: `assets/${name}` }), 404, name)
})

test('earlier code is found in any of its days, also below a folder that the site has lost', async () => {
  assert.equal(await statusOf({}, { isEarlierCode: true }), 200)
  assert.equal(await statusOf({}, { isEarlierCode: true, path: 'assets/logo-3f9a1c7e.svg' }), 404)
})
