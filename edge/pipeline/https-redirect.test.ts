import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { parseIpNetwork } from '../../base/ip-address.ts'
import { startEdge, startOrigin, type TestSite } from '../io/testing-proxy.ts'
import { discard, noBody } from '../semantics/body.ts'
import { type Field, fieldValue, type IngressRequest } from '../semantics/message.ts'

const balancer = '198.51.100.5'

/** Returns a visitor from outside, whose visits resolve to the redirect, or else to the status. */
async function start(t: TestContext, site: TestSite = {}, isTrusted = true) {
  const { url: origin, seen } = await startOrigin(t, (_, to) => to.end())
  const httpsRedirect = {
    port: 443,
    hasTrustedCertificate: () => isTrusted,
    trustedProxies: [parseIpNetwork(balancer)!],
  }
  const { ingress } = await startEdge(t, { origin, ...site, ingress: { httpsPort: 443, httpsRedirect } })
  const visit = async (target: string, { fields = [], ...more }: Partial<IngressRequest> = {}) => {
    const response = await ingress({
      method: 'GET',
      target,
      version: '1.1',
      secure: false,
      fields: [['Host', 'shop.example'], ...fields],
      body: noBody,
      client: '192.0.2.1',
      receivedAt: 1_800_000_000_000,
      signal: new AbortController().signal,
      ...more,
    })
    discard(response.body)
    return response.status === 308 ? fieldValue(response.fields, 'location') : response.status
  }
  return { visit, seen }
}

const withFile = (file: object): TestSite => ({ files: { '_proxy.json': JSON.stringify(file) } })

test('a proxy and a static site redirect to HTTPS if the certificate is publicly trusted', async t => {
  for (const site of [{}, { files: { _redirects: '', 'a.txt': 'a' } }]) {
    const { visit, seen } = await start(t, site)
    for (const method of ['GET', 'POST'])
      assert.equal(await visit('/a.txt?b', { method }), 'https://shop.example/a.txt?b')
    assert.equal(seen.length, 0)
    assert.equal(await visit('/a.txt', { secure: true }), 200)
    assert.equal(await (await start(t, site, false)).visit('/a.txt'), 200)
  }
})

test('the owner can allow HTTP, but the value that `inxt proxy` of 0.9.0 wrote does not', async t => {
  const origins = { 'http://origin.example': {} }
  for (const [file, wanted] of [
    [{ allowHttp: true, origins }, 200],
    [{ httpsOnly: false }, 200],
    [{ httpsOnly: false, origins, cache: [], access: [] }, 'https://shop.example/'],
    [{}, 'https://shop.example/'],
  ] as const)
    assert.equal(await (await start(t, withFile(file))).visit('/'), wanted, JSON.stringify(file))
})

test('challenges of the origin and requests of INXT itself stay on HTTP', async t => {
  const { visit } = await start(t)
  assert.equal(await visit('/.well-known/acme-challenge/token'), 200)
  const own: Partial<IngressRequest>[] = [
    { fields: [['User-Agent', 'inxt-health-check']] },
    { fields: [['User-Agent', 'inxt-smoke-test']] },
    { client: '127.0.0.1' },
    { fromEdge: {} },
    { isForFiles: true },
    { check: 'page' },
  ]
  for (const more of own) assert.equal(await visit('/', more), 200, JSON.stringify(more))
})

test('a request that may have reached a load balancer over HTTPS is not redirected', async t => {
  const { visit } = await start(t)
  const signs: Field[] = [
    ['X-Forwarded-Proto', 'https'],
    ['Forwarded', 'for=192.0.2.9;proto=https'],
    ['Sec-Fetch-Site', 'none'],
  ]
  for (const field of signs) assert.equal(await visit('/', { fields: [field] }), 200, field[0])
  assert.equal(await visit('/', { client: balancer }), 200)
  const plain: Field[] = [
    ['X-Forwarded-For', '192.0.2.9'],
    ['X-Forwarded-Proto', 'http'],
  ]
  assert.equal(await visit('/', { client: balancer, fields: plain }), 'https://shop.example/')
  assert.equal(await visit('/squid', { fields: plain.slice(0, 1) }), 'https://shop.example/squid')
})

test('behind an unknown load balancer that adds no field, the redirects end before a client gives up', async t => {
  const { visit, seen } = await start(t)
  for (const path of ['/page', '/page?a=1']) {
    let result = await visit(path)
    // Go follows the fewest redirects.
    for (let redirects = 1; typeof result === 'string' && redirects < 10; redirects++)
      result = await visit(result.replace('https://shop.example', ''))
    assert.deepEqual([result, seen.at(-1)?.url], [200, path])
  }
})

test('a visitor who repeats a plain request is always redirected, and ends at the same URL', async t => {
  const { visit } = await start(t)
  for (let i = 0; i < 20; i++) assert.match(`${await visit('/page')}`, /^https:\/\/shop.example\/page/)
  assert.equal(await visit('/page?inxt-https=1', { secure: true }), 'https://shop.example/page')
})
