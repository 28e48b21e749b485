// Edges and the local resolver resolve names from an on-chain registry cached in the P-Grid.
//
// The endpoint of the third edge freezes or refuses. The last test repeats the first with the mechanism switched off.

import assert from 'node:assert/strict'
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { edgeApi } from '../../base/api/edge.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { silentLog as log } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { resolverNetwork } from '../../cli/commands/resolver/network-options.ts'
import { openForChecks } from '../../client/checks/open-for-checks.ts'
import { type Network, type NetworkEdge, writeNetwork } from '../../client/network/network-profile.ts'
import { openNetworkNames } from '../../local-resolver/io/network-names.ts'
import { rcodeText, types } from '../../resolver/wire/codes.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { EdgeProcess, startDevnet } from '../harness/launcher.ts'
import { reservePlace } from '../harness/place.ts'
import { ran, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { toolsMissing } from '../tools.ts'
import { startCommandProcess } from './command-process.ts'
import { digAt, publish } from './edge-view.ts'
import { type FreePlan, startFreePlan } from './free-plan.ts'
import { allServe } from './suite-devnet.ts'

/** The chain is quiet, so no change becomes final while the test waits for it. */
const finality = 'chain.finalBlocks=2'
const unlimited = { perSecond: 10_000, rangeMax: 100_000 }

const soon = (what: string, isSo: () => Promise<boolean>) =>
  until(what, 120_000, async () => (await isSo()) || undefined)
const hasDraw = async (file: string) => JSON.parse(await readFile(file, 'utf8')).draw.seed !== ''

describe('names from the P-Grid', { skip: toolsMissing('dig', 'curl') }, () => {
  const stack = new AsyncDisposableStack()
  const commands = startCommandProcess()
  let data: string
  let network: Network
  let edge: NetworkEdge
  let endpoint: FreePlan

  const status = () => callEdge(edge, edgeApi.status)
  const pageOf = async (label: string) => `${(await fetchSite(edge, `${label}.inxt`, '/')).body}`
  const isNamed = async (by = network.edges[0]!) =>
    (await callEdge(by, edgeApi.status)).serving.includes(edge.address)
  /** A publication does not wait for an edge that the others have not yet put back into DNS. */
  const backInDns = () =>
    Promise.all(network.edges.map(by => soon('DNS names the restarted edge', () => isNamed(by))))

  async function restart(...set: string[]): Promise<void> {
    const running = stack.use(EdgeProcess.adopt(data, edge, {}))
    await running.stop()
    await rm(join(running.plan.folder, 'records'), { recursive: true })
    await running.start([finality, `chain.rpc=${endpoint.url}`, ...set])
    edge = { ...edge, pid: running.pid! }
  }

  async function writePage(label: string, text: string): Promise<string> {
    const folder = join(data, '..', label)
    await mkdir(folder, { recursive: true })
    await writeFile(join(folder, 'index.html'), text)
    return folder
  }

  async function publishPage(label: string, text: string) {
    await allServe(network)
    return publish(data, await writePage(label, text), label, commands.run)
  }

  async function assertServes(label: string, text: string, root: string): Promise<void> {
    const host = `${label}.inxt`
    assert.match((await digAt(edge, host, 'TXT')).stdout, new RegExp(root))
    assert.equal(await pageOf(label), text)
    const trust = ['--cacert', join(data, 'authority', 'local-authority.pem')]
    const at = [
      '--resolve',
      `${host}:${edge.httpsPort}:${edge.address}`,
      `https://${host}:${edge.httpsPort}/`,
    ]
    assert.equal((await ran('curl', ['-sS', ...trust, ...at])).stdout, text)
  }

  async function assertUnknown(label: string, rcode: RegExp, httpStatus: number): Promise<void> {
    assert.match((await digAt(edge, `${label}.inxt`)).stdout, rcode)
    assert.equal((await fetchSite(edge, `${label}.inxt`, '/')).status, httpStatus)
  }

  before(async () => {
    const place = stack.use(await reservePlace())
    data = join(place.folder, '.inxt')
    const devnet = stack.use(await startDevnet({ ...place, set: [finality] }))
    network = await devnet.network()
    edge = network.edges[2]!
    endpoint = await startFreePlan('127.0.0.1', network.rpc, unlimited)
    stack.defer(endpoint.close)
    // The first publication of a process loads its modules while the edges have only 3 s to report their status.
    await commands.run(['publish', await writePage('fresh', 'first'), 'fresh', '--dry-run', '--data', data])
    await restart()
    await soon('the edge has read the draw', () => hasDraw(join(data, 'edge-3', 'proved-names.json')))
  })
  after(() => {
    commands.stop()
    return stack.disposeAsync()
  })

  test('an edge whose endpoint is frozen serves a new name, denies none, and says so', async t => {
    await backInDns()
    await endpoint.setState('frozen')
    const published = await publishPage('fresh', 'first')
    const { root, edges } = published
    assert.equal(edges.length, network.edges.length, JSON.stringify(published))
    t.diagnostic(edges.map(({ address, resolvedMs }) => `${address}: ${resolvedMs} ms`).join(', '))
    await assertServes('fresh', 'first', root)
    await assertUnknown('nobody', /SERVFAIL/, 503)
    assert.ok(await isNamed())
    assert.equal((await status()).names, (await callEdge(network.edges[0]!, edgeApi.status)).names)
    await soon('the status has the problem', async () =>
      (await status()).problems!.some(one => one.kind === 'endpoint'),
    )
    for (const words of [['status'], ['doctor', 'fresh'], ['why', 'fresh', '--edge', '3']])
      assert.match(
        (await commands.run([...words, '--data', data])).stdout,
        /headers\s+that\s+other\s+edges\s+attest/,
      )
  })

  test('restarted without an endpoint, it keeps that name, takes a new version, and stores no upload', async t => {
    await endpoint.setState('over quota')
    await restart()
    await assertUnknown('nobody', /SERVFAIL/, 503)
    assert.match((await digAt(edge, 'fresh.inxt', 'TXT')).stdout, /dnslink/)
    await soon('the edge has withdrawn', async () => (await status()).chain.namesFrom === 'records')
    await backInDns()
    const { root, holders, edges } = await publishPage('fresh', 'second')
    t.diagnostic(edges.map(({ address, resolvedMs }) => `${address}: ${resolvedMs} ms`).join(', '))
    assert.ok(!holders.includes(edge.address))
    await assertServes('fresh', 'second', root)
    const alone = join(data, '..', 'alone')
    await mkdir(alone)
    await writeNetwork(alone, { ...network, edges: [edge] })
    const refused = await commands.run(['publish', join(data, '..', 'fresh'), 'welcome', '--data', alone])
    assert.match(refused.stderr, /has not caught up with the chain/)
  })

  test('the resolver hides names from its endpoint, and goes on without it, also after a restart', async () => {
    const own = await startFreePlan('127.0.0.1', network.rpc, unlimited)
    stack.defer(own.close)
    const folder = join(data, '..', 'reader')
    await mkdir(folder)
    const visit = async (label: string, acceptsAttested = true): Promise<string> => {
      await using stack = new AsyncDisposableStack()
      const opened = { ...(await resolverNetwork({ ...network, rpc: own.url }, stack, log)), acceptsAttested }
      const names = await openNetworkNames(opened, undefined, folder, { meter: createMeter(), log, stack })
      await soon('the resolver has read the draw', () => hasDraw(join(folder, 'witnesses.json')))
      const { rcode, source } = (await names.answer(parseName(`${label}.inxt`), types.A, '127.0.0.1'))!
      return `${rcodeText(rcode)} ${source}`
    }
    assert.match(await visit('welcome'), /^NOERROR .* record of edge [\d.]+$/)
    assert.equal(own.counts.get('eth_getProof'), 1, 'only the proof of the suffix, at the start')
    await own.setState('over quota')
    assert.match(await visit('welcome'), /^NOERROR .* attested/)
    await own.close()
    assert.match(await visit('fresh', false), /^SERVFAIL/)
    assert.match(await visit('fresh'), /^NOERROR .* attested/)
  })

  test('the resolver and the checks give up an endpoint at its quota after a few tries', async () => {
    await using stack = new AsyncDisposableStack()
    const own = await startFreePlan('127.0.0.1', network.rpc, unlimited)
    stack.defer(own.close)
    await own.setState('over quota')
    const { endpoints } = await resolverNetwork({ ...network, rpc: own.url }, stack, log)
    const [{ chain }] = await Promise.all([
      openForChecks({ data, rpc: own.url }, stack),
      assert.rejects(endpoints[0]!.call('net_version', []), /for another [12] s/),
    ])
    // The pause doubles with each try.
    assert.match(`${chain}`, /for another [1-4] s/)
  })

  test('with chain.attestedHeaders=off, it serves no new name, and leaves DNS until its endpoint works', async () => {
    await restart('chain.attestedHeaders=off')
    const { root } = await publishPage('later', 'third')
    await soon('DNS no longer names the edge', async () => !(await isNamed()))
    await assert.rejects(assertServes('later', 'third', root))
    await assertUnknown('later', /SERVFAIL/, 503)
    await endpoint.setState('working')
    await soon('DNS names the edge again', isNamed)
    await assertServes('later', 'third', root)
    // The edge returns to DNS when it has the names, and denies others only when it has the newest block too.
    await soon('the edge denies names again', async () =>
      /NXDOMAIN/.test((await digAt(edge, 'nobody.inxt')).stdout),
    )
    await assertUnknown('nobody', /NXDOMAIN/, 404)
  })
})
