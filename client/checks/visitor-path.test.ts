import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { parseName } from '../../resolver/wire/name.ts'
import { VisitorPath } from './visitor-path.ts'
import type { ZonePath } from './zone-path.ts'

const domain = 'shop.example'
const addresses = ['127.0.0.1', '127.0.0.2']
const reputation = { score: 1, excluded: false, evidence: [] }
const choice = { isChosen: true, reason: 'nearest', reputation, rttMs: 1, isMeasured: false, load: 0 }
const candidates = addresses.map(address => ({ ...choice, address, peer: address }))
const why = { name: 'shop.inxt', client: '127.0.0.0/24', source: 'map', addresses, candidates }

/** Both edges serve the site, but the second is closed. DNS names only the first for the domain. */
async function checksWith(lists: readonly object[], second: object = {}) {
  const answer = { ...why, candidates: [candidates[0], { ...candidates[1], ...second }] }
  await using server = createServer(({ url }, response) => {
    response.writeHead(200, { 'content-type': 'application/json', connection: 'close' })
    response.end(JSON.stringify(url!.startsWith('/inxt/why') ? answer : { lists, edges: [] }))
  })
  await once(server.listen(0, addresses[0]), 'listening')
  const ports = {
    dnsPort: 53,
    httpPort: (server.address() as AddressInfo).port,
    httpsPort: 0,
    overlayPort: 1,
  }
  const edges = addresses.map((address, i) => ({ ...ports, address, number: i + 1, pid: 1 }))
  const hosts = new Map([[domain, [{ server: addresses[0], rcode: 0, addresses: [addresses[0]] }]]])
  const path = {
    parentOf: async () => ({ kind: 'delegated', hosts: [{ name: parseName('abc.ns.inxt'), addresses: [] }] }),
    serversOf: async () => [{ address: addresses[0], port: 53 }],
    caaAbove: async () => undefined,
    ask: async () => ({ isServed: true, servers: [], withoutTcp: [], dnssec: [], hosts, caa: [] }),
  } as unknown as ZonePath
  const network = { suffix: 'inxt', edges, serving: addresses, delegable: [], helper: edges[0] }
  const reader = new VisitorPath({ ...network, needsPage: false, viewpoint: { roots: [] }, path })
  const domains = [{ domain, claims: [{ token: 'abc', owner: '0xme', site: 'shop' }] }]
  const { checks } = await reader.check({ sites: [], domains, domainCount: 1 }, undefined)
  return checks
}

async function failuresWith(...what: Parameters<typeof checksWith>): Promise<string[]> {
  return (await checksWith(...what)).filter(({ state }) => state === 'failed').map(({ what }) => what)
}

test('an edge that DNS may return to other clients is visited, also for an unknown reason', async () => {
  for (const reason of ['farther', 'takes turns', 'overloaded', 'a reason of a later release'])
    assert.match(`${await failuresWith([], { isChosen: false, reason, share: 1 })}`, /127\.0\.0\.2/, reason)
})

test('the tick for the page does not count an edge that was not visited, and names it', async () => {
  for (const second of [
    { reason: 'not signed by the owner', share: 1 },
    { reason: 'a reason of a later release', share: 0 },
  ]) {
    const checks = await checksWith([], { isChosen: false, ...second })
    assert.deepEqual(
      checks.filter(({ name }) => name === 'page').map(({ state, what }) => `${state}: ${what}`),
      [`ok: all checked edges send the start page of ${domain}; not checked: 127.0.0.2`],
    )
  }
})

test('a domain with admitted edges is not visited at the other edges of its site', async () => {
  assert.match(`${await failuresWith([])}`, /127\.0\.0\.2/)
  const list = { zone: domain, isFile: false, count: 1, gone: [], hasAddresses: false }
  assert.deepEqual(await failuresWith([list]), [])
})

interface AddedDomain {
  readonly name?: string
  /** The name server at the parent, and the address that it gives for the domain. */
  readonly elsewhere?: readonly [string, string]
  readonly state?: object
  readonly isNamed?: boolean
}

async function lineOf({ name = domain, elsewhere, state, isNamed }: AddedDomain): Promise<string> {
  const owner = `0x${'1'.repeat(40)}`
  const usual = { isServed: true, delegation: 'elsewhere', dnssec: 'unsigned', hosts: [], servers: [] }
  await using server = createServer(({ url }, response) => {
    response.writeHead(url === '/inxt/domain-states' ? 200 : 404, { connection: 'close' })
    response.end(JSON.stringify({ states: [{ domain: name, owner, ...usual, ...state }] }))
  })
  await once(server.listen(0, addresses[0]), 'listening')
  const httpPort = (server.address() as AddressInfo).port
  const edge = {
    address: addresses[0]!,
    dnsPort: 53,
    httpPort,
    httpsPort: 0,
    overlayPort: 1,
    number: 1,
    pid: 1,
  }
  const hosts = new Map([[name, [{ addresses: [elsewhere?.[1]] }]]])
  const path = {
    // The kind `undelegated` would make the check ask the resolver of this machine.
    parentOf: async () =>
      elsewhere ? { kind: 'delegated', hosts: [{ name: parseName(elsewhere[0]), addresses: [] }] } : {},
    serversOf: async () => [],
    ask: async () => ({ isServed: true, servers: [], withoutTcp: [], dnssec: [], hosts, caa: [] }),
  } as unknown as ZonePath
  const network = {
    suffix: 'inxt',
    edges: [edge],
    serving: [],
    delegable: [],
    helper: edge,
    needsPage: false,
  }
  const reader = new VisitorPath({
    ...network,
    viewpoint: { roots: [] },
    path,
    namedDomain: isNamed ? name : undefined,
  })
  const domains = [
    { domain: name, claims: [{ token: 'abc', owner, isAdded: true as const, site: undefined }] },
  ]
  const { checks } = await reader.check({ sites: [], domains, domainCount: 1 }, undefined)
  return checks.map(({ state, what }) => `${state}: ${what}`).join('\n')
}

test('an added domain that visitors reach elsewhere gets a warning, and fails if it was delegated before', async () => {
  const elsewhere = ['ns.other.example', '192.0.2.9'] as const
  const where = 'delegated to the edges: its parent lists ns.other.example'
  assert.equal(await lineOf({ elsewhere }), `warning: ${domain} is not ${where}`)
  assert.match(await lineOf({}), /^warning: .* its parent lists no name servers$/)
  for (const isNamed of [false, true])
    assert.equal(
      await lineOf({ elsewhere, state: { isLost: true }, isNamed }),
      `failed: ${domain} is no longer ${where}`,
    )
})

test('an added domain that visitors reach without a delegation keeps its tick', async () => {
  const state = { isLost: true }
  assert.match(await lineOf({ elsewhere: ['ns.other.example', addresses[0]!], state }), /^ok: /)
  assert.match(await lineOf({ name: 'office.internal' }), /^ok: /)
  assert.match(await lineOf({ state: { delegation: 'edges', parent: 'example' } }), /^ok: /)
})
