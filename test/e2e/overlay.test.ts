// Six edges in network namespaces, with the round trips of six cities and 1 % packet loss. Coordinates converge,
// content comes from the nearest provider, the network is split and healed, visitors get edges near them, and several
// edges are killed at once. Every edge must still find the providers of every site.
//
// `npm run bench -- first-byte` measures how long content from other edges takes.

import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { type EdgeStatus, edgeApi } from '../../base/api/edge.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { type NetworkEdge, writeNetwork } from '../../client/network/network-profile.ts'
import { publishFolder } from '../../client/publish/publish.ts'
import { type DistantSite, publishSites } from '../bed/distant-sites.ts'
import { testbedRtts } from '../bed/matrix.ts'
import { openTestbedNetwork, type TestbedNetwork } from '../bed/network.ts'
import { openTestbed, type Testbed, testbedMissing } from '../bed/testbed.ts'
import { temporaryFolder } from '../harness/place.ts'
import { inxt, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { delvAt, edgeView } from './edge-view.ts'
import { digShort } from './tools.ts'

const size = 6
const lostShare = 0.01
const { rtts } = testbedRtts(size)
const publishers = 3
const sitesEach = 2
/** Number of edges that a site is assigned to: the default of `content.replicas`. */
const homes = 3
const errorMax = 0.15
/** Much more than each step takes: a busy machine fails no test. */
const deadlineMs = 240_000
const site = 'site-0-0'

/** The distances in `/inxt/status`. */
interface Foreseen {
  readonly address: string
  readonly members: readonly { readonly host: string; readonly rttMs?: { readonly predicted: number } }[]
}

const statusOf = (edge: NetworkEdge): Promise<EdgeStatus> =>
  callEdge(edge, edgeApi.status, { timeoutMs: 5000 })

/** Addresses of the providers of `root` that `edge` finds. */
async function providersAt(edge: NetworkEdge, root: string): Promise<ReadonlySet<string>> {
  const { holders: providersOf } = await callEdge(edge, edgeApi.holders, {
    params: { cid: root },
    timeoutMs: 5000,
  })
  return new Set(providersOf.map(({ address }) => address))
}

/** Resolves when every edge of `edges` sees exactly `addresses` alive, including itself. */
async function untilAllSeen(edges: readonly NetworkEdge[], addresses: readonly string[]): Promise<void> {
  const wanted = [...addresses].sort().join()
  await until(`each of ${edges.length} edges sees ${addresses.length}`, deadlineMs, async () => {
    const seen = await Promise.all(edges.map(statusOf))
    const alive = seen.map(({ members }) => members.filter(({ standing }) => standing === 'alive'))
    return alive.every(
      some =>
        some
          .map(({ host }) => host)
          .sort()
          .join() === wanted,
    )
      ? true
      : undefined
  })
}

describe('the overlay on machines that are apart', { skip: testbedMissing() }, () => {
  const stack = new AsyncDisposableStack()
  let testMachines: Testbed
  let network: TestbedNetwork
  /** No test has killed these edges. */
  let living: readonly NetworkEdge[]
  /** By root: its providers before any failure. */
  const providersByRoot = new Map<string, ReadonlySet<string>>()

  /**
   * Resolves when every edge finds, for every root, all of its previous providers that are among `living`.
   */
  const untilAllFound = (edges: readonly NetworkEdge[], living: ReadonlySet<string>): Promise<boolean> =>
    until('every edge finds every provider', deadlineMs, async () => {
      for (const edge of edges) {
        const missing = await Promise.all(
          [...providersByRoot].map(async ([root, held]) => {
            const found = await providersAt(edge, root)
            return [...held].filter(address => living.has(address) && !found.has(address))
          }),
        )
        const count = missing.flat().length
        if (count > 0) throw new Error(`${edge.address} misses ${count} records`)
      }
      return true
    })
  const addresses = (edges: readonly NetworkEdge[]): string[] => edges.map(({ address }) => address)

  before(async () => {
    testMachines = await openTestbed(rtts)
    stack.defer(() => testMachines.close())
    await testMachines.lose(lostShare)
    network = await openTestbedNetwork(testMachines, size, stack)
    living = network.edges
  })
  after(() => stack.disposeAsync())

  test('every edge sees every other', () => untilAllSeen(network.edges, addresses(network.edges)))

  test('sites are published, and every edge finds their providers', async () => {
    const folder = await temporaryFolder('sites', stack)
    const wallets = network.walletFiles.slice(0, publishers)
    const publishing = wallets.map(async (walletFile, publisher) => {
      for (let i = 0; i < sitesEach; i++) {
        const name = `site-${publisher}-${i}`
        const site = join(folder, name)
        await mkdir(site)
        await writeFile(join(site, 'index.html'), `<h1>${name}</h1>`)
        const request = {
          folder: site,
          name,
          network: { ...network, walletFile },
          hidden: false,
        }
        const { root } = await publishFolder(request)
        providersByRoot.set(root, new Set())
      }
    })
    await Promise.all(publishing)
    for (const root of providersByRoot.keys()) {
      const found = await until(`${root} is held by its assigned edges`, deadlineMs, async () => {
        const found = await providersAt(network.edges[0]!, root)
        return found.size >= homes ? found : undefined
      })
      providersByRoot.set(root, found)
    }
    await untilAllFound(network.edges, new Set(addresses(network.edges)))
  })

  test('the median error of predicted round trips is below 15 %', async () => {
    const rows = new Map(network.edges.map(({ address, number }) => [address, rtts[number - 1]!]))
    const numbers = new Map(network.edges.map(({ address, number }) => [address, number]))
    await until('the median error is below .15', deadlineMs, async () => {
      const seen = (await Promise.all(network.edges.map(statusOf))) as unknown as Foreseen[]
      const errors = seen.flatMap(({ address, members }) =>
        members.flatMap(({ host, rttMs }) => {
          if (host === address) return []
          const trueMs = rows.get(address)![numbers.get(host)! - 1]!
          return [rttMs === undefined ? 1 : Math.abs(rttMs.predicted - trueMs) / trueMs]
        }),
      )
      const median = errors.sort((a, b) => a - b)[errors.length >> 1]!
      if (errors.length < size * (size - 1)) throw new Error(`only ${errors.length} pairs`)
      if (median >= errorMax) throw new Error(`it is ${median.toFixed(3)}`)
      return true
    })
  })

  /**
   * Reads the page at each edge that lacks the site. Returns for each whether it came in one stream from the nearest
   * provider.
   */
  async function visitAll({ name, root, page, holders }: DistantSite): Promise<boolean[]> {
    const results: boolean[] = []
    const prefetches = async (edge: NetworkEdge): Promise<number> =>
      (await edgeView(edge)).counts['fetch.prefetches'] ?? 0
    for (const edge of network.edges) {
      if ((await edgeView(edge)).holds.includes(root)) continue
      const before = await prefetches(edge)
      const { status, headers, body } = await fetchSite(edge, `${name}.${network.suffix}`, '/page.html')
      assert.equal(status, 200)
      assert.ok(body.equals(page), `${name} at edge ${edge.number}`)
      const rttTo = ({ number }: NetworkEdge): number => rtts[edge.number - 1]![number - 1]!
      const providers = network.edges.filter(({ address }) => holders.includes(address))
      const [nearest] = providers.sort((a, b) => rttTo(a) - rttTo(b)) as [NetworkEdge]
      const source = `${headers['cache-status']}`
      // The site may have been assigned to the edge meanwhile.
      if (source.includes('hit')) continue
      const { peer } = await statusOf(nearest)
      results.push(source.includes(peer) && (await prefetches(edge)) > before)
    }
    return results
  }

  test('pages arrive whole, in one stream from the nearest provider', async () => {
    await testMachines.lose(0)
    // An edge avoids a provider for half a minute that was slow during a publication, so more sites may follow.
    const areNearest: boolean[] = []
    let round = 0
    await until('most pages come from the nearest provider', deadlineMs, async () => {
      round++
      const sites = await publishSites(network, { [`page-${round}`]: 10_000, [`film-${round}`]: 3_000_000 })
      for (const site of sites) areNearest.push(...(await visitAll(site)))
      const count = areNearest.filter(isNearest => isNearest).length
      return (count >= 3 && count > areNearest.length / 2) || undefined
    })
    await testMachines.lose(lostShare)
  })

  test('a split after which each side has given up the other loses no record', async t => {
    const sides = [network.edges.slice(0, size / 2), network.edges.slice(size / 2)]
    await testMachines.partition([sides[0]!.map(({ number }) => number)])
    await Promise.all(sides.map(side => untilAllSeen(side, addresses(side))))
    await testMachines.heal()
    const healedAt = performance.now()
    await untilAllSeen(network.edges, addresses(network.edges))
    t.diagnostic(`all edges see each other again after ${Math.round(performance.now() - healedAt)} ms`)
    await untilAllFound(network.edges, new Set(addresses(network.edges)))
    t.diagnostic(`all records found after ${Math.round(performance.now() - healedAt)} ms`)
  })

  test('clients get signed answers with edges near them, also while the nearest one dies', async t => {
    const alive = living
    const folder = await temporaryFolder('zone', stack)
    const file = join(folder, 'site.zone')
    await writeNetwork(folder, { ...network, edges: alive })
    await writeFile(
      file,
      '$TTL 300\n@ SOA ns.example.net. hostmaster 1 7200 3600 1209600 300\n NS ns.example.net.\n',
    )
    const words = [
      'domain',
      'zone',
      'publish',
      file,
      site,
      '--data',
      folder,
      '--keys',
      join(folder, 'keys'),
      '--json',
    ]
    const { code, stderr } = await inxt(words)
    assert.equal(code, 0, stderr)

    const meanMs = (from: NetworkEdge, to: readonly NetworkEdge[]): number =>
      to.reduce((sum, { number }) => sum + rtts[from.number - 1]![number - 1]!, 0) / to.length
    const answers = new Set<string>()
    for (const place of alive) {
      const delv = await delvAt(place, `${site}.inxt`, join(folder, 'anchor'))
      const named = await until(`${place.address} names edges near its clients`, deadlineMs, async () => {
        const answer = await delv(`${site}.inxt`, 'A')
        assert.match(answer, /; fully validated/)
        const named = alive.filter(({ address }) => answer.includes(`\t${address}\n`))
        return named.includes(place) && meanMs(place, named) < meanMs(place, alive) ? named : undefined
      })
      answers.add(named.map(({ number }) => number).join())
    }
    assert.ok(answers.size >= 2, [...answers].join('; '))

    const [nearest, next] = alive.toSorted((a, b) => meanMs(alive[0]!, [a]) - meanMs(alive[0]!, [b]))
    process.kill(nearest!.pid, 'SIGKILL')
    living = alive.filter(edge => edge !== nearest)
    const killedAt = performance.now()
    const failures: string[] = []
    await until('answers do not name the dead edge', deadlineMs, async () => {
      const named = await digShort(next!.address, next!.dnsPort, `${site}.inxt`, 'A')
      const page = named.map(address => fetchSite({ address, httpPort: 80 }, `${site}.inxt`, '/'))
      const isServed = await Promise.any(page).then(
        ({ status }) => status === 200,
        () => false,
      )
      if (!isServed) failures.push(named.join())
      return named.includes(nearest!.address) ? undefined : true
    })
    assert.deepEqual(failures, [], 'a reader always reaches one of the named edges')
    t.diagnostic(`answers changed after ${Math.round(performance.now() - killedAt)} ms`)
  })

  test('`network delegation` leaves out an edge that the others cannot reach', async () => {
    const folder = await temporaryFolder('profile', stack)
    await writeNetwork(folder, network)
    await untilAllSeen(living, addresses(living))
    await until('the records name three living edges', deadlineMs, async () => {
      const { stdout, stderr } = await inxt(['network', 'delegation', '--data', folder])
      const named = stdout.match(/(?<= IN A ).*/g) ?? []
      assert.equal(named.filter(address => addresses(living).includes(address)).length, 3, stdout + stderr)
      assert.equal(named.length, 3)
      return true
    })
  })

  test('after two more are killed at once, the other edges find all remaining providers', async t => {
    const victims = expendable(living, [...providersByRoot.values()])
    living = living.filter(edge => !victims.includes(edge))
    for (const { pid } of victims) process.kill(pid, 'SIGKILL')
    const killedAt = performance.now()
    await untilAllFound(living, new Set(addresses(living)))
    t.diagnostic(`all records found after ${Math.round(performance.now() - killedAt)} ms`)
    const folder = await temporaryFolder('profile', stack)
    await writeNetwork(folder, network)
    const { stdout } = await inxt(['doctor', site, '--data', folder])
    for (const { address } of victims) assert.match(stdout, RegExp(`edges answer; not .*${address}`))
  })
})

/** Selects two of the living edges such that every site keeps a living provider. */
function expendable(
  living: readonly NetworkEdge[],
  held: readonly ReadonlySet<string>[],
): readonly NetworkEdge[] {
  const pairs = living.flatMap((one, i) => living.slice(i + 1).map(other => [one, other]))
  const found = pairs.find(pair => {
    const left = new Set(living.filter(edge => !pair.includes(edge)).map(({ address }) => address))
    return held.every(providers => !providers.isDisjointFrom(left))
  })
  assert.ok(found !== undefined, 'each two edges are the last providers of a site')
  return found
}
