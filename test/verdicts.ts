// `npm run test:verdicts`: what owners and operators see when one of three edges fails its readers.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, before, describe, test } from 'node:test'
import { edgeApi } from '../base/api/edge.ts'
import { callEdge } from '../base/io/edge-client.ts'
import { poll } from '../base/io/poll.ts'
import { checkRunning } from '../client/check-running-edge.ts'
import { breakFront, closePorts } from './bed/link-faults.ts'
import {
  type OpenNetwork,
  type Operator,
  openNetworkMissing,
  prepareOpenNetwork,
  suffix,
} from './bed/open-network.ts'
import { writeSite } from './chaos/sites.ts'
import { until } from './e2e/devnet.ts'
import { fetchSite } from './e2e/reader.ts'
import { enterPrivateNetwork } from './private-network.ts'
import { addPublisher, type Publisher, type Site } from './soak/open/publisher.ts'
import { lookUp } from './soak/requests.ts'
import { searchPath } from './tools.ts'
import { useBuild } from './use-build.ts'

process.env['PATH'] = searchPath
enterPrivateNetwork()

const deadlineMs = 180_000
const endpointOf = ({ plan }: Operator) => ({ address: plan.address, httpPort: 80 })

describe('one careless operator of three', { skip: openNetworkMissing() }, () => {
  const stack = new AsyncDisposableStack()
  const site: Site = { name: 'mysite', attempted: 0, confirmed: 0 }
  let network: OpenNetwork
  let publisher: Publisher
  let careless: Operator

  before(async () => {
    useBuild()
    network = await prepareOpenNetwork(3, stack)
    careless = network.operators[2]!
    publisher = await addPublisher(network, network.regions[0]!.machine, stack)
    await network.chain.addNames([{ label: site.name }, { label: 'proxied' }], publisher.account)
    await network.start([`origin.privateNetworks=${network.bed.hub}/32`, 'origin.ports=1-65535'])
    await publisher.addNetwork()
    assert.equal(await publisher.publish(site), undefined)
  })
  after(() => stack.disposeAsync())

  /** Waits until all name servers agree, the careless edge included. */
  async function untilNamed(
    name: string,
    isWanted: boolean,
    meanwhile?: () => Promise<unknown>,
  ): Promise<string> {
    const startedAt = performance.now()
    await until(`the edge is ${isWanted ? 'in' : 'out of'} the answers for ${name}`, deadlineMs, async () => {
      await meanwhile?.()
      // The edge in the other region names only one of the two far ones in each answer.
      const answers = network.operators.map(({ plan }) =>
        Promise.all([1, 2, 3].map(() => lookUp(plan.address, `${name}.${suffix}`, 'A'))),
      )
      const all = (await Promise.all(answers)).map(some => some.flat())
      return (
        all.every(named => named.length > 0 && named.includes(careless.plan.address) === isWanted) ||
        undefined
      )
    })
    return `${isWanted ? 'in' : 'out'} after ${Math.round((performance.now() - startedAt) / 1000)} s`
  }

  async function reasonFor(name: string): Promise<string | undefined> {
    const { candidates } = await callEdge(endpointOf(network.operators[0]!), edgeApi.why, { query: { name } })
    return candidates.find(({ address }) => address === careless.plan.address)?.reason
  }

  test('a broken front takes the edge out of DNS, and its operator is told', async t => {
    {
      using faults = new DisposableStack()
      faults.defer(breakFront(network.bed, careless.plan.number, 443, network.folder))
      t.diagnostic(await untilNamed(site.name, false))
      assert.equal(await reasonFor(site.name), 'fails its probes')
      const failed = checkRunning(await careless.status(), false).filter(({ state }) => state === 'failed')
      assert.deepEqual(
        failed.map(({ name }) => name),
        ['probes'],
      )
    }
    t.diagnostic(await untilNamed(site.name, true))
  })

  test("probes are not in the owner's statistics", async () => {
    const requests = async (): Promise<number[]> => {
      const { edges } = JSON.parse(await publisher.run(['stats', site.name, '--json'])) as {
        edges: { requests: number }[]
      }
      return edges.map(edge => edge.requests)
    }
    // `inxt publish` has requested the start page at one edge.
    assert.deepEqual((await requests()).sort(), [0, 0, 1])
  })

  test('a publication succeeds although the edge can never confirm it', async () => {
    {
      using faults = new DisposableStack()
      faults.defer(closePorts(network.bed, careless.plan.number, [53]))
      assert.equal(await publisher.publish(site), undefined)
      assert.equal(await reasonFor(site.name), 'ports closed')
    }
    await untilNamed(site.name, true)
  })

  test('an edge that cannot use an origin leaves that site only', async t => {
    let refused = ''
    const origin = createServer(({ socket }, response) =>
      socket.remoteAddress === refused
        ? socket.destroy()
        : response.setHeader('Cache-Control', 'no-store').end(),
    )
    await once(origin.listen(0, network.bed.hub), 'listening')
    t.after(() => origin.close().closeAllConnections())
    const rule = `/* http://${network.bed.hub}:${(origin.address() as AddressInfo).port}/:splat 200`
    const files = [{ path: '_redirects', bytes: Buffer.from(rule) }]
    await publisher.run([
      'publish',
      await writeSite({ name: 'proxied', files }, network.folder),
      'proxied',
      '--yes',
    ])
    refused = careless.plan.address
    t.diagnostic(
      await untilNamed('proxied', false, () => fetchSite(endpointOf(careless), `proxied.${suffix}`, '/')),
    )
    assert.equal(await reasonFor('proxied'), 'fails or is stale for the site')
    await untilNamed(site.name, true)
    refused = ''
    t.diagnostic(await untilNamed('proxied', true))
  })

  test('an edge withdraws from a site that it refuses as unpaid', async () => {
    await careless.start(['payments.prices=million-requests=1000', 'payments.credit=0'])
    await until('the edge refuses the site', deadlineMs, async () => {
      return (
        (await fetchSite(endpointOf(careless), `${site.name}.${suffix}`, '/')).status === 402 || undefined
      )
    })
    await untilNamed(site.name, false)
    await until(
      '`why` names the cause',
      deadlineMs,
      async () => (await reasonFor(site.name)) === 'not paid by the owner' || undefined,
    )
    assert.ok((await publisher.run(['account', 'show'])).includes(`${careless.plan.address} refuses mysite`))
  })

  test('and from all sites while it cannot check payments', async () => {
    await careless.endpoint.setState('over quota')
    await until(
      'it withdraws',
      deadlineMs,
      async () => (await reasonFor(site.name)) === 'behind the chain' || undefined,
    )
    await careless.endpoint.setState('working')
  })

  test('a restarting edge is not named before its port is open', async () => {
    const restarted = careless.start()
    await until(
      'it has left',
      deadlineMs,
      async () => (await reasonFor(site.name)) === 'not alive' || undefined,
    )
    const isNamed = async (): Promise<boolean> =>
      (await lookUp(network.operators[0]!.plan.address, `${site.name}.${suffix}`, 'A')).includes(
        careless.plan.address,
      )
    assert.ok(await poll({ withinMs: deadlineMs, pauseMs: 20 }, isNamed))
    assert.equal((await fetchSite(endpointOf(careless), `${site.name}.${suffix}`, '/')).status, 200)
    await restarted
  })

  test('`sites` and `history` have addresses although the profile lists no edges', async () => {
    const { url, addressesFile } = network.chain
    for (const words of [['sites'], ['history', site.name]])
      assert.match(
        await publisher.run([...words, '--rpc', url, '--addresses', addressesFile]),
        /https:.*mysite/,
      )
  })

  test('`publish` does not count an edge whose front is broken, and prints none of its own ports', async () => {
    using faults = new DisposableStack()
    await careless.start(['http.port=8080'])
    faults.defer(breakFront(network.bed, careless.plan.number, 80, network.folder))
    await until(
      'it is out',
      deadlineMs,
      async () => (await reasonFor(site.name)) === 'fails its probes' || undefined,
    )
    const files = [{ path: 'index.html', bytes: Buffer.from('last') }]
    const folder = await writeSite({ name: site.name, files }, network.folder)
    const output = await publisher.run(['publish', folder, site.name, '--yes'])
    assert.match(output, /live on 2 edges/)
    assert.doesNotMatch(output, /:8080/)
  })
})
