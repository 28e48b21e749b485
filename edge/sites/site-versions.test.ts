// What the pipeline keeps about a version saves work, and never changes a response.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { utf8 } from '../../base/bytes.ts'
import { createMeter } from '../../base/meter.ts'
import type { Content } from '../dependencies.ts'
import { createIngress } from '../ingress.ts'
import { collect } from '../semantics/body.ts'
import { fieldValue } from '../semantics/message.ts'
import { anyRequests, sent } from '../transcripts/testing-requests.ts'
import { createTestIngress, type RequestParts, request } from '../transcripts/testing-sites.ts'
import { keptAtOnceMax, SiteVersions } from './site-versions.ts'

/** The content of a file is its CID, which is its root and its path. */
function createSite(rules: Record<string, string> = {}) {
  const site = { root: 'one', sequence: 1 }
  const resolved: string[] = []
  const bytesOf = (cid: string): Uint8Array => utf8(rules[cid.split(':')[1]!] ?? cid)
  const content: Content = {
    async resolve(root, path) {
      resolved.push(path)
      const cid = `${root}:${path}`
      const isFile = path in rules || path.endsWith('.css')
      return isFile ? { kind: 'file', cid, sizeBytes: bytesOf(cid).length } : { kind: 'missing' }
    },
    async *read(_root, cid) {
      yield bytesOf(cid)
    },
    inMemory: bytesOf,
    block: async () => undefined,
  }
  const versions = new SiteVersions(content)
  const ingress = createIngress({
    suffixes: ['inxt'],
    ownHosts: [],
    routes: {},
    meter: createMeter(),
    hstsS: 60,
    sites: { find: () => ({ ...site }), labelOfDomain: () => 'welcome' },
    content,
    versions,
  })
  const get = async (target: string, more: RequestParts = {}) => {
    resolved.length = 0
    const { status, fields, body } = await ingress(request({ target, ...more }))
    const text = `${Buffer.from(body instanceof Uint8Array ? body : await collect(body!, 10_000))}`
    return { status, text, field: (name: string) => fieldValue(fields, name), resolved: [...resolved] }
  }
  return { site, versions, ingress, get }
}

test('a path is resolved once for each version, whatever its query', async () => {
  const { site, get, ingress } = createSite()
  assert.equal((await get('/a.css')).text, 'one:a.css')
  assert.deepEqual((await get('/a.css?v=2')).resolved, [])
  assert.ok(!(ingress(request({ target: '/a.css' })) instanceof Promise), 'it is answered at once')
  site.root = 'two'
  assert.equal((await get('/a.css')).text, 'two:a.css')
  // A rollback has the root of an earlier version.
  Object.assign(site, { root: 'one', sequence: 3 })
  const again = await get('/a.css')
  assert.deepEqual([again.text, again.field('x-inxt-site')], ['one:a.css', 'welcome;sequence=3'])
})

test('among many files, one is kept at its second request, and replaced at once by a new version', async () => {
  const { site, get } = createSite()
  for (let i = 0; i < keptAtOnceMax; i++) await get(`/${i}.css`)
  const lookUps = async (path: string) => (await get(path)).resolved.filter(one => `/${one}` === path).length
  assert.deepEqual([await lookUps('/a.css'), await lookUps('/a.css'), await lookUps('/a.css')], [1, 1, 0])
  site.root = 'two'
  // The first request of a version also reads its rules.
  await get('/1.css')
  assert.deepEqual([await lookUps('/0.css'), await lookUps('/0.css')], [1, 0])
})

test('one look-up rules out all paths below a folder that the site lacks', async () => {
  const { get } = createSite({ _redirects: '/api/* /a.css 200' })
  assert.ok((await get('/api/items/1')).resolved.includes('api'))
  assert.deepEqual((await get('/api/users/2')).resolved, ['a.css'])
})

test('after `clear` everything is resolved again, also what was being resolved', async () => {
  const { get, versions } = createSite()
  await get('/a.css')
  const running = get('/b.css')
  versions.clear()
  await running
  assert.deepEqual((await get('/a.css')).resolved, ['a.css'])
  assert.deepEqual((await get('/b.css')).resolved, ['b.css'])
})

test('rules that depend on query, host or scheme apply to their requests only', async () => {
  const { get } = createSite({
    _redirects: '/page lang=de /de.css 200\n/page /en.css 200',
    _headers: 'https://shop.example/*\n  X-Shop: yes',
  })
  const shop = { fields: [['Host', 'shop.example']], secure: true } as const
  for (let round = 0; round < 2; round++) {
    assert.equal((await get('/page?lang=de')).text, 'one:de.css')
    assert.equal((await get('/page')).text, 'one:en.css')
    assert.equal((await get('/a.css', shop)).field('x-shop'), 'yes')
    assert.equal((await get('/a.css', { secure: true })).field('x-shop'), undefined)
    assert.equal((await get('/a.css', { secure: true })).field('strict-transport-security'), 'max-age=60')
    assert.equal((await get('/a.css')).field('strict-transport-security'), undefined)
  }
})

test('a response does not depend on earlier requests', async () => {
  const ingress = createTestIngress()
  const property = fc.property(anyRequests, async all => {
    for (const one of all) assert.deepEqual(await sent(ingress(one)), await sent(createTestIngress()(one)))
  })
  await fc.assert(property, { numRuns: 15, seed: 1 })
})
