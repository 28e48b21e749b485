import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import type { Content, Sites } from '../dependencies.ts'
import { startEdge, startOrigin } from '../io/testing-proxy.ts'

test('a preview sends secrets only where the live version sends them, and an isolated one nowhere', async t => {
  const own = await startOrigin(t, (_, to) => to.end())
  const foreign = await startOrigin(t, (_, to) => to.end())
  const secretHeaders = { 'X-Key': 'KEY' }
  const versions: Record<string, readonly [origin: string, settings: object]> = {
    live: [own.url, { secretHeaders }],
    same: [own.url, { secretHeaders, compress: false }],
    isolated: [own.url, { secretHeaders }],
    plain: [foreign.url, {}],
    moved: [foreign.url, { secretHeaders }],
    spare: [own.url, { secretHeaders, fallbacks: [foreign.url], balance: true }],
    rerouted: [own.url, { secretHeaders, headers: { 'X-Forwarded-Host': 'other.example' } }],
    other: [own.url, { secretHeaders: { 'X-Key': 'DATABASE' } }],
  }
  const fileOf = (root: string, path: string): string | undefined => {
    const [origin, settings] = versions[root]!
    if (path === '_redirects') return `/* ${origin}/:splat 200!`
    return path === '_proxy.json' ? JSON.stringify({ origins: { [origin]: settings } }) : undefined
  }
  const content: Content = {
    async resolve(root, path) {
      const text = fileOf(root, path)
      return text === undefined
        ? { kind: 'missing' }
        : { kind: 'file', cid: `${root} ${path}`, sizeBytes: text.length }
    },
    async *read(root, cid) {
      yield utf8(fileOf(root, cid.split(' ')[1]!)!)
    },
    block: async () => undefined,
  }
  const sites: Sites = {
    find: () => ({ root: 'live', sequence: 1 }),
    isIsolated: async (_, root) => root === 'isolated',
    findVersion: host => ({ label: 'shop', root: host.split('--')[0]!, sequence: 0, isPreview: true }),
  }
  const secrets = { KEY: 'right', DATABASE: 'hidden' }
  const { send } = await startEdge(t, { secrets, ingress: { content, sites } })
  const statuses = []
  for (const preview of ['same', 'plain', 'moved', 'spare', 'other', 'rerouted', 'isolated'])
    statuses.push((await send('/', { headers: { host: `${preview}--shop.ipfs.cdn.example.org` } })).status)
  assert.deepEqual(statuses, [200, 200, 502, 502, 502, 502, 502])
  assert.deepEqual(
    [own, foreign].map(({ seen }) => seen.map(({ headers }) => headers['x-key'])),
    [['right'], [undefined]],
  )
})
