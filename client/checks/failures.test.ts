import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import type { EdgeStatus } from '../../base/api/edge.ts'
import { SentFault } from '../../base/api/response.ts'
import { Fault } from '../../base/fault.ts'
import { eventually } from '../../base/io/eventually.ts'
import { type TestEdge, TestNetwork } from '../../registry-contract/built-in/io/testing-network.ts'
import type { EdgeReport } from '../edges/status.ts'
import { checkAdmission } from './admitted-edges.ts'
import { withChain } from './check-network.ts'
import { notChecked, ok } from './check-result.ts'
import { checkStores, mayFailStores } from './check-stores.ts'
import { checkChanges, checkEdges, forPublisher } from './edges.ts'
import { verdictOf } from './verdict.ts'
import { VisitorPath } from './visitor-path.ts'
import type { ZonePath } from './zone-path.ts'

const edgeAt = (address: string) => ({
  number: 1,
  address,
  dnsPort: 5353,
  httpPort: 80,
  httpsPort: 0,
  overlayPort: 4001,
  pid: 0,
})

function reportOf(address: string, status: object | undefined): EdgeReport {
  const usual = {
    address,
    problems: [],
    serving: [address],
    members: [],
    chain: {},
    domains: { problems: [] },
  }
  return { edge: edgeAt(address), status: status && ({ ...usual, ...status } as unknown as EdgeStatus) }
}

test('the summary claims nothing that was not tried', async () => {
  const states = (...checks: Parameters<typeof verdictOf>[0]) =>
    Object.values(verdictOf(checks)).map(({ state }) => state)
  assert.deepEqual(states(ok('edges', ''), ok('disk', '')), ['unknown', 'unknown'])
  assert.deepEqual(states(notChecked('page', 'no way'), ok('changes', '')), ['unknown', 'ok'])
  const skipped = await withChain(new Fault('chain/unreachable', 'silent'), 'name', () => assert.fail())
  assert.partialDeepStrictEqual(skipped, [{ name: 'name', state: 'warning', isUnchecked: true }])
})

test('stores that no edge has tried leave the visitors unknown, unless the site has no functions', async () => {
  await using server = createServer((_, response) => response.writeHead(404, { connection: 'close' }).end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const edge = { ...edgeAt('127.0.0.1'), httpPort: (server.address() as AddressInfo).port }
  const check = (hasFunctions?: boolean) =>
    checkStores([{ ...reportOf(edge.address, {}), edge }], 'shop', async () => hasFunctions)
  for (const hasFunctions of [true, undefined]) {
    const { readers } = verdictOf([ok('page', ''), ...(await check(hasFunctions))])
    assert.equal(readers.state, 'unknown')
    assert.match(readers.what, /^no edge has tried the stores of shop/)
  }
  assert.deepEqual(await check(false), [])
})

test('a domain is asked at the ports that the edges have, and fails if they refuse it', async () => {
  const edges = [edgeAt('192.0.2.1')]
  const readersIf = async (isServed: boolean, namedDomain?: string) => {
    const ask = async (zone: string, _: unknown, servers: unknown) => {
      assert.deepEqual(servers, [{ address: '192.0.2.1', port: 5353 }])
      const answers = {
        servers: [ok('name servers', zone)],
        withoutTcp: [],
        dnssec: [],
        hosts: new Map(),
        caa: [],
      }
      return { ...answers, isServed: isServed || zone === 'inxt' }
    }
    const network = { suffix: 'inxt', edges, serving: [], delegable: [], helper: undefined, needsPage: false }
    const path = { ask } as unknown as ZonePath
    const visitor = new VisitorPath({ ...network, viewpoint: { roots: [] }, path, namedDomain })
    const domains = [{ domain: 'shop.example', claims: [{ token: 'abc', owner: '0xme', site: undefined }] }]
    const { checks } = await visitor.check({ sites: [], domains, domainCount: 1 }, undefined)
    return `${verdictOf(checks).readers.state}: ${checks[0]!.what}`
  }
  assert.equal(await readersIf(true, 'shop.example'), 'ok: the edges answer for shop.example')
  assert.equal(await readersIf(false, 'shop.example'), 'failed: the edges refuse to answer for shop.example')
  assert.equal(await readersIf(false), 'ok: the edges refuse to answer for shop.example')
})

test('a domain that does not fit into the memory of an edge is named', () => {
  const problems = [{ domain: 'big.example', site: '', what: 'is not served', isUnloaded: true }]
  const checks = checkEdges([reportOf('192.0.2.1', { domains: { problems } })], false)
  assert.match(checks.at(-1)!.what, /^192\.0\.2\.1: big\.example is not served$/)
})

test('a repair on a server is addressed to its operator', () => {
  const [silent] = checkEdges([reportOf('192.0.2.1', {}), reportOf('192.0.2.2', undefined)], false)
  assert.match(silent.hint, /sudo/)
  assert.equal(forPublisher(silent).hint, `For the operator of the servers: ${silent.hint}`)
})

test('a late backup or a full limit does not wake the stores of a network', () => {
  const withProblem = (kind: string) => mayFailStores(reportOf('192.0.2.1', { problems: [{ kind }] }))
  assert.deepEqual(['backup', 'limit', 'disk', 'errors'].map(withProblem), [false, false, true, true])
  assert.ok(mayFailStores(reportOf('192.0.2.1', undefined)))
})

test('a network that blocks or intercepts port 53 is not taken for edges that refuse a domain', async () => {
  for (const isSilent of [true, false]) {
    const answers = {
      isServed: false,
      isSilent,
      servers: [],
      withoutTcp: [],
      dnssec: [],
      hosts: new Map(),
      caa: [],
    }
    const path = {
      reachesRoots: false,
      parentOf: async () => ({ kind: 'missing' }),
      ask: async () => answers,
    }
    const edge = { ...edgeAt('192.0.2.1'), dnsPort: 53 }
    const network = {
      suffix: 'inxt',
      edges: [edge],
      serving: [],
      delegable: [],
      helper: edge,
      needsPage: false,
    }
    const visitor = new VisitorPath({
      ...network,
      viewpoint: { roots: [] },
      path: path as unknown as ZonePath,
    })
    const claims = [{ token: 'abc', owner: '0xme', isAdded: true as const, site: undefined }]
    const domains = ['a.example', 'b.example'].map(domain => ({ domain, claims }))
    const { checks } = await visitor.check({ sites: [], domains, domainCount: 2 }, undefined)
    assert.deepEqual(
      checks.map(({ what }) => what),
      ['this machine cannot reach any name server, not even the root servers'],
    )
  }
})

test('admitted edges are not checked if no edge answers, and earlier edges add no line', async () => {
  const check = (answer: () => Promise<{ lists: [] }>) =>
    checkAdmission([edgeAt('192.0.2.1')], 'shop', answer)
  assert.partialDeepStrictEqual(await check(() => Promise.reject(new Fault('net/unreachable', 'silent'))), [
    { name: 'admission', isUnchecked: true },
  ])
  assert.deepEqual(await check(async () => ({ lists: [] })), [])
})

test('the error of an edge that does not list the admitted edges is named', async () => {
  const checks = await checkAdmission([edgeAt('192.0.2.2')], 'shop', ({ address }) =>
    Promise.reject(new SentFault('edge/failed', address, 'it broke', 500, {})),
  )
  assert.partialDeepStrictEqual(checks, [
    { isUnchecked: true, what: 'not checked: no edge says which edges shop admits (192.0.2.2: it broke)' },
  ])
})

test('visitors fail if a site lacks a secret that it declares', async () => {
  await using server = createServer((_, response) => {
    response.writeHead(200, { 'content-type': 'application/json', connection: 'close' })
    response.end(JSON.stringify({ failures: [], isComplete: true, lacksSecret: true }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const edge = { ...edgeAt('127.0.0.1'), httpPort: (server.address() as AddressInfo).port }
  const report = { ...reportOf(edge.address, {}), edge }
  const { readers } = verdictOf(await checkStores([report], 'shop', async () => true))
  assert.deepEqual(readers, { state: 'failed', what: 'a secret that shop declares is not set' })
})

test('the edge that a rolled-back sequencer waits for is named', async () => {
  await using network = await TestNetwork.withEdges(3)
  const [sequencer, silent, other] = network.edges as [TestEdge, TestEdge, TestEdge]
  const rollBack = await sequencer.snapshot()
  await silent.stop()
  await rollBack()
  await sequencer.start()
  sequencer.times.patienceMs = 100
  const reportFrom = ({ address, replica }: TestEdge) =>
    reportOf(address, { chain: { sequencer: sequencer.address, obstacle: replica.obstacle() } })
  await eventually('the check of changes names it', () => {
    const reports = [reportFrom(sequencer), reportOf(silent.address, undefined), reportFrom(other)]
    return checkChanges(reports, true).what.includes(silent.address)
  })
})

test('a dead sequencer is named', async () => {
  await using network = await TestNetwork.withEdges(3)
  const [sequencer, ...others] = network.edges as [TestEdge, ...TestEdge[]]
  await sequencer.stop()
  const reports = others.map(({ address, replica }) =>
    reportOf(address, { chain: { sequencer: sequencer.address, obstacle: replica.obstacle() } }),
  )
  const { changes } = verdictOf([checkChanges([reportOf(sequencer.address, undefined), ...reports], true)])
  assert.equal(changes.state, 'failed')
  assert.ok(changes.what.includes(`the sequencer ${sequencer.address} does not answer`), changes.what)
})
