// A short `npm run test:long -- chaos`: providers that die or freeze during a download, an edge that falsifies a few of
// its answers to other edges, and eight seconds of all faults.

import assert from 'node:assert/strict'
import type { IncomingMessage } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { after, before, describe, test } from 'node:test'
import { edgeApi } from '../../base/api/edge.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { checkEdges } from '../../client/checks/edges.ts'
import { edgeReports } from '../../client/edges/status.ts'
import { type Published, type Replica, suffix, type TestedEdge, viewOf } from '../chaos/network.ts'
import { planFaults } from '../chaos/plan.ts'
import { openRun, type RunSetup, runFaults } from '../chaos/run.ts'
import type { SiteFile } from '../chaos/sites.ts'
import { until } from '../harness/processes.ts'
import { openPage } from '../harness/visitor.ts'

const homes = 3
const killsMax = 3
const bytesPerFault = 5_000_000
const plan = { seed: 3, spanMs: 8000 }
/** More often than in a long test, to keep this one short. */
const liesEvery = Number(process.env['INXT_LIES_EVERY'] ?? 20)

describe('chaos', () => {
  const stack = new AsyncDisposableStack()
  const lines: string[] = []
  let setup: RunSetup

  before(async () => {
    // An edge adds what its visitors request only while less than half of its store is taken: the film must fit there.
    const options = { edges: 6, sizeShare: 0.5, storeShare: 3, sites: ['film', 'pages'] }
    setup = await openRun({ ...options, writeLog: line => lines.push(line) }, stack)
  })
  after(() => stack.disposeAsync())

  /** The edges that hold a site, and the others. */
  async function parted(site: Published): Promise<{ holders: TestedEdge[]; outsiders: TestedEdge[] }> {
    const [{ root }] = site.replicas() as [Replica]
    const { edges } = setup.network
    return until(`${homes} edges hold ${site.name}`, 120_000, async () => {
      const holds = (await Promise.all(edges.map(viewOf))).map(({ content }) => content.holds.includes(root))
      const holders = edges.filter((_, i) => holds[i])
      return holders.length >= homes ? { holders, outsiders: edges.filter((_, i) => !holds[i]) } : undefined
    })
  }

  async function open(edge: TestedEdge, { name }: Published, { path }: SiteFile): Promise<IncomingMessage> {
    const { address, httpPort: port } = edge
    const response = await openPage({ address, port, host: `${name}.${suffix}:${port}`, path: `/${path}` })
    assert.equal(response.statusCode, 200)
    return response
  }

  /** The living providers with the number of blocks that each has served, the busiest since the last call first. */
  function createRanking(holders: readonly TestedEdge[]): () => Promise<TestedEdge[]> {
    const seen = new Map<TestedEdge, number>()
    return () =>
      until('two providers are alive', 120_000, async () => {
        const views = await Promise.allSettled(holders.map(viewOf))
        const living = holders.flatMap((edge, i) => {
          const view = views[i]!
          return view.status === 'fulfilled' ? [{ edge, count: view.value.counts['blocks.served'] ?? 0 }] : []
        })
        if (living.length < 2) return undefined
        const growth = ({ edge, count }: (typeof living)[number]): number => count - (seen.get(edge) ?? 0)
        living.sort((a, b) => growth(b) - growth(a))
        for (const { edge, count } of living) seen.set(edge, count)
        return living.map(({ edge }) => edge)
      })
  }

  test('providers die and freeze during the download of 32 MB through an edge that holds nothing', async () => {
    const site = setup.sites.find(({ name }) => name === 'film')!
    const file = site.files[0]!
    const { holders, outsiders } = await parted(site)
    assert.ok(outsiders[0] !== undefined, 'every edge holds the site')
    const ranking = createRanking(holders)
    const restarts: Promise<void>[] = []
    let frozen: TestedEdge[] = []
    let [bytes, faults] = [0, 0]
    try {
      for await (const part of await open(outsiders[0], site, file)) {
        assert(part.equals(file.bytes.subarray(bytes, bytes + part.length)), `wrong bytes after ${bytes}`)
        bytes += part.length
        if (faults > killsMax || bytes < (faults + 1) * bytesPerFault) continue
        faults++
        const [busiest, ...others] = (await ranking()) as [TestedEdge, ...TestedEdge[]]
        if (faults <= killsMax) {
          await busiest.kill()
          restarts.push(busiest.start())
        } else {
          frozen = [busiest, ...others.slice(1)]
          for (const edge of frozen) process.kill(edge.pid()!, 'SIGSTOP')
        }
      }
    } finally {
      for (const edge of frozen) process.kill(edge.pid()!, 'SIGCONT')
    }
    assert.deepEqual([bytes, faults], [file.bytes.length, killsMax + 1])
    await Promise.all(restarts)
  })

  test('an edge that changes one byte in some of its responses is left out by all others', async t => {
    const { edges } = setup.network
    const site = setup.sites.find(({ name }) => name === 'pages')!
    const [{ root }] = site.replicas() as [Replica]
    // Others avoid it for ten minutes, so it is the one that also lies among the faults of the next test.
    const liar = edges.find(({ number }) => number === planFaults({ ...plan, edges: edges.length }).liars[0])!
    const honest = edges.filter(edge => edge !== liar)
    const holdersAt = async (edge: TestedEdge): Promise<string[]> => {
      const response = await callEdge(edge, edgeApi.holders, { params: { cid: root }, timeoutMs: 5000 })
      return response.holders.map(({ address }) => address)
    }
    // Its visitors make an edge a provider.
    for (const file of site.files) await buffer(await open(liar, site, file))
    await until('it is one of the providers', 120_000, async () => {
      return (await holdersAt(honest[0]!)).includes(liar.address) || undefined
    })
    const startedAt = performance.now()
    Object.assign(liar.relay, { mode: 'lying', liesEvery })
    await until('the liar, and nobody else, has left DNS answers and provider lists', 120_000, async () => {
      const views = await Promise.all(honest.map(viewOf))
      const isLeftOut = views.every(({ serving }) => !serving.includes(liar.address))
      if (!isLeftOut || views.some(({ serving }) => serving.length < honest.length)) return undefined
      const holders = await Promise.all(honest.map(holdersAt))
      return holders.every(found => !found.includes(liar.address)) || undefined
    })
    await until('`inxt doctor` names the cause', 120_000, async () => {
      const checks = checkEdges(await edgeReports({ edges: edges.map(edge => ({ ...edge, pid: 0 })) }), true)
      return checks.find(({ what }) =>
        what.endsWith(`${liar.address}: other edges received wrong data from it`),
      )
    })
    liar.relay.mode = 'honest'
    const seconds = ((performance.now() - startedAt) / 1000).toFixed(1)
    t.diagnostic(`left out after ${seconds} s and ${liar.relay.lies()} wrong responses`)
  })

  test('eight seconds of all faults: every visitor is served', async () => {
    // A fault that would take the last provider is left out.
    for (const site of setup.sites) await parted(site)
    const options = {
      ...plan,
      peaceMs: 0,
      readers: 2,
      publishEveryMs: 2000,
      // The last publication may wait in vain for an edge that lies.
      publishDeadlineMs: 10_000,
      writeLog: (line: string) => lines.push(line),
    }
    const { figures, injector: faultCounts, errors, publications } = await runFaults(setup, options)
    const { requests, failures } = figures
    assert.deepEqual([...failures, ...errors, ...setup.crashes], [])
    assert(requests > 0)
    // A publication that fails because an edge is killed is repeated, if there is time.
    assert(publications.changes + Object.keys(publications.failed).length > 0, 'nothing was published')
    assert(
      Object.keys(faultCounts).some(what => !what.includes('left out')),
      lines.join('\n'),
    )
  })
})
