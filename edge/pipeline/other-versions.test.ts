import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { createMeter } from '../../base/meter.ts'
import { createIngress } from '../ingress.ts'
import { noBody } from '../semantics/body.ts'

const hashed = 'assets/app.3f9a1c7e5b.js'

/** Requests a file that only the earlier version has, whose publisher has lost the right to publish. */
async function statusOf(others: Record<string, string>, { isOfTeam = true, hasFunctions = false } = {}) {
  const files: Record<string, string> = { [hashed]: 'file', ...others }
  const ingress = createIngress({
    suffixes: ['inxt'],
    ownHosts: [],
    routes: {},
    meter: createMeter(),
    content: {
      resolve: async (root, path) =>
        root === 'earlier' && path in files
          ? { kind: 'file', cid: path, sizeBytes: files[path]!.length }
          : path === 'assets'
            ? { kind: 'directory', cid: path }
            : { kind: 'missing' },
      async *read(_root, cid) {
        yield utf8(files[cid]!)
      },
      block: async () => undefined,
    },
    functions: {
      connect() {},
      find: ({ root }) =>
        hasFunctions && root === 'earlier' ? { answersRest: false, match: () => undefined } : undefined,
      request: () => assert.fail(),
    },
    sites: {
      find: () => ({ root: 'live', sequence: 2 }),
      earlierRoots: () => ['earlier'],
      mayRun: async () => false,
      keepsFiles: () => isOfTeam,
    },
  })
  const { status } = await ingress({
    method: 'GET',
    target: `/${hashed}`,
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

test('a team keeps the hashed files of a publisher who has left, unless their version runs anything', async () => {
  assert.equal(await statusOf({ _redirects: '/a /b 301' }), 200)
  assert.equal(await statusOf({}, { isOfTeam: false }), 404)
  assert.equal(await statusOf({}, { hasFunctions: true }), 404)
  assert.equal(await statusOf({ '_proxy.json': '{}' }), 404)
  assert.equal(await statusOf({ _redirects: '/api/* https://origin.example/:splat 200' }), 404)
})
