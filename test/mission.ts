// `npm run test:long -- mission`: edges resolve names from a registry cached in the P-Grid, pick a serving peer by
// coordinates and reputation, and fetch content from the nearest holder, with fallback on gossip-detected failure.
//
// The test of each clause runs twice. It must fail when its mechanism is switched off (mission-switches.ts).
// So must each experiment of the devnet (mission-experiments.ts).

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, type TestContext, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { closePorts, throttle } from './bed/link-faults.ts'
import {
  type OpenNetwork,
  type Operator,
  openNetworkMissing,
  prepareOpenNetwork,
  suffix,
} from './bed/open-network.ts'
import { addPublisher, type Publisher, type Site } from './chaos/operators/publisher.ts'
import { visitAt } from './chaos/operators/visit.ts'
import { until } from './harness/processes.ts'
import { Browser, followToHttps, lookUp } from './harness/visitor.ts'
import { describeExperiments } from './mission-experiments.ts'
import type { Mechanism } from './mission-switches.ts'
import { enterPrivateNetwork } from './private-network.ts'
import { searchPath } from './tools.ts'
import { useBuild } from './use-build.ts'

process.env['PATH'] = searchPath
enterPrivateNetwork()

const deadlineMs = 120_000
const answerCount = 30
const fetchCount = 20
const roundsMax = 14
const areNear = (a: Operator, b: Operator): boolean => a.plan.number % 2 === b.plan.number % 2

describe('seven edges in two regions', { skip: openNetworkMissing() }, () => {
  const stack = new AsyncDisposableStack()
  const site: Site = { name: 'mysite', attempted: 0, confirmed: 0 }
  const host = `${site.name}.${suffix}`
  let network: OpenNetwork
  let publisher: Publisher

  before(async () => {
    useBuild()
    network = await prepareOpenNetwork(7, stack)
    publisher = await addPublisher(network, network.regions[0]!.machine, stack)
    await network.chain.addNames([{ label: site.name }], publisher.account)
    process.env['INXT_SWITCHES'] = network.folder
    process.env['NODE_OPTIONS'] = `--import=${import.meta.resolve('./mission-switches.ts')}`
    await network.start()
    await publisher.addNetwork()
    assert.equal(await publisher.publish(site), undefined)
  })
  after(() => stack.disposeAsync())

  /** `failure` matches the step that needs the mechanism, so that no other error counts. */
  function clause(
    mechanism: Mechanism,
    title: string,
    failure: RegExp,
    check: (t: TestContext) => Promise<void>,
  ): void {
    test(`${mechanism}: ${title}`, check)
    test(`${mechanism}, switched off: that test fails`, async t => {
      const file = join(network.folder, mechanism)
      await writeFile(file, '')
      t.after(() => rm(file))
      await assert.rejects(check(t), failure)
    })
  }

  /** Returns the edges in many answers of `asked`, with repetitions. */
  async function namedBy(asked: Operator): Promise<Operator[]> {
    const addresses: string[] = []
    for (let i = 0; i < answerCount; i++) addresses.push(...(await lookUp(asked.plan.address, host, 'A')))
    assert.ok(addresses.length >= answerCount)
    return addresses.map(address => network.operators.find(({ plan }) => plan.address === address)!)
  }

  /** Waits until the share of `edge` in the answers of its neighbours is as wanted, and returns it. */
  function untilShare(edge: Operator, what: string, isWanted: (share: number) => boolean): Promise<number> {
    const neighbours = network.operators.filter(other => other !== edge && areNear(other, edge))
    return until(`edge ${edge.plan.number} ${what}`, deadlineMs, async () => {
      const named = (await Promise.all(neighbours.map(namedBy))).flat()
      const share = named.filter(one => one === edge).length / named.length
      assert.ok(isWanted(share), `its share is ${share}`)
      return share
    })
  }

  async function requireServed({ plan }: Operator): Promise<void> {
    const visit = { site, path: 'index.html', scheme: 'https' } as const
    assert.equal(await visitAt(plan.address, new Browser(network.world.issuer), visit), undefined)
  }

  const isAliveAt = async (observer: Operator, { plan }: Operator): Promise<boolean> =>
    (await observer.status()).members.some(({ host, isRouted }) => host === plan.address && isRouted)

  clause('coordinates', 'every edge names only edges of its own region', /a far edge is named/, async () => {
    // Edges reuse a ranking for a second.
    await delay(1500)
    for (const asked of network.operators)
      await until(`edge ${asked.plan.number} names no far edge`, deadlineMs, async () => {
        const named = await namedBy(asked)
        assert.ok(
          named.every(edge => areNear(edge, asked)),
          'a far edge is named',
        )
        return new Set(named).size > 1 || undefined
      })
  })

  /** Publishes a version. Returns for each edge with near and far holders whether it fetched from a near one. */
  async function fetchNewVersion(): Promise<boolean[]> {
    // A file of one block would arrive with its path, and count as a hit.
    const [path, bytes] = ['photo.jpg', randomBytes(300_000)]
    assert.equal(await publisher.publish(site, [{ path, bytes }]), undefined)
    const edges = await Promise.all(
      network.operators.map(async edge => ({ ...edge, ...(await edge.status()) })),
    )
    const holders = edges.filter(({ content }) => content.holds.includes(site.root!))
    const choosing = edges.filter(
      edge => !holders.includes(edge) && new Set(holders.map(holder => areNear(holder, edge))).size === 2,
    )
    const fetching = choosing.map(async edge => {
      const { headers, body } = await followToHttps({
        address: edge.address,
        host,
        path: `/${path}`,
        timeout: 120_000,
      })
      assert.ok(body.equals(bytes))
      const source = edges.find(other => other !== edge && `${headers['cache-status']}`.includes(other.peer))
      return source === undefined ? [] : [areNear(source, edge)]
    })
    return (await Promise.all(fetching)).flat()
  }

  clause('nearest holder', 'an edge fetches within its region', /far holders/, async t => {
    const areNearest: boolean[] = []
    for (let round = 0; round < roundsMax && areNearest.length < fetchCount; round++)
      areNearest.push(...(await fetchNewVersion()))
    const far = areNearest.filter(isNearest => !isNearest).length
    t.diagnostic(`${far} of ${areNearest.length} fetches left the region`)
    assert.ok(areNearest.length >= fetchCount)
    // An edge also asks a far holder when the near one hesitates. A blind choice would take one in every second case.
    assert.ok(far <= fetchCount / 6, 'too many fetches went to far holders')
  })

  clause('reputation', 'a slow edge loses readers, and regains them', /loses half.*share is/, async t => {
    const [observer, , slow] = network.operators as [Operator, Operator, Operator]
    await requireServed(slow)
    const usual = await untilShare(slow, 'is named', share => share > 0.15)
    {
      using faults = new DisposableStack()
      // Gossip keeps its speed, so the coordinates of the edge do not move.
      faults.defer(throttle(network.bed, slow.plan.number, 256, 'tcp'))
      const reduced = await untilShare(slow, 'loses half of its share', share => share < usual / 2)
      t.diagnostic(`its share fell from ${usual.toFixed(2)} to ${reduced.toFixed(2)}`)
      assert.ok(await isAliveAt(observer, slow))
      await requireServed(slow)
    }
    await untilShare(slow, 'regains its share', share => share > 0.15)
  })

  clause('names', 'an edge without an endpoint serves a new version', /serves the new version/, async t => {
    const edge = network.operators[6]!
    const untilFrom = (source: string | undefined) =>
      until(
        `its names are from ${source ?? 'the chain'}`,
        deadlineMs,
        async () => (await edge.status()).chain.namesFrom === source || undefined,
      )
    await edge.endpoint.setState('frozen')
    t.after(async () => {
      await edge.endpoint.setState('working')
      await untilFrom(undefined)
    })
    assert.equal(await publisher.publish(site), undefined)
    await until('it serves the new version', 30_000, () => requireServed(edge).then(() => true))
    await untilFrom('records')
  })

  clause(
    'gossip',
    'others take over from an edge that only gossip misses',
    /leaves the answers.*share is|still a candidate/,
    async () => {
      const [, observer, , silent] = network.operators as [Operator, Operator, Operator, Operator]
      await requireServed(silent)
      await untilShare(silent, 'is named', share => share > 0)
      using faults = new DisposableStack()
      faults.defer(closePorts(network.bed, silent.plan.number, [4001]))
      await until(
        'gossip gives it up',
        deadlineMs,
        async () => !(await isAliveAt(observer, silent)) || undefined,
      )
      await untilShare(silent, 'leaves the answers', share => share === 0)
      // An edge without a coordinate is absent from most answers too, but remains a candidate.
      assert.ok(!(await observer.status()).serving.includes(silent.plan.address), 'it is still a candidate')
      // Its pages still load, so no probe can have removed it.
      await requireServed(silent)
      for (const edge of new Set(await namedBy(observer))) await requireServed(edge)
      faults.dispose()
      await untilShare(silent, 'returns', share => share > 0)
    },
  )
})

describeExperiments()
