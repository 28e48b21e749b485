// `npm run bench -- idle-traffic [--sites 1,1000] [--edges 7] [--settle 10] [--minutes 60]`: the traffic of idle edges,
// on an open network with default settings, unless `--set name=value` changes one. It needs root.
//
// The kernel counts every IP packet at each edge's link, with its headers, also those to the Ethereum endpoint (without
// TLS). All provider records are renewed within an hour. Name records are renewed once a day; the row "start" is an
// upper bound for that: all that an edge sent from its start until these records existed, counted once a day.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { delay } from '../base/io/clock.ts'
import { rendezvous } from '../base/rendezvous-hash.ts'
import type { Block } from '../content/dag/block.ts'
import { buildDirectory, buildFile } from '../content/dag/build-dag.ts'
import { formatCid } from '../content/dag/cid.ts'
import { openIdentity } from '../overlay/io/identity.ts'
import { nameKeys, proofsAt } from '../services/names/name-records.ts'
import { type OpenNetwork, openNetworkMissing, prepareOpenNetwork, suffix } from '../test/bed/open-network.ts'
import { until } from '../test/harness/processes.ts'
import { enterPrivateNetwork } from '../test/private-network.ts'
import { searchPath } from '../test/tools.ts'
import { useBuild } from '../test/use-build.ts'

const monthS = 730 * 3600
const pageBytes = 40_000
/** Default of `content.replicas`. */
const replicas = 3
const settleMs = 30_000
const labelOf = (site: number): string => `site-${site}`
/** Matches of nftables, of which the first counts. `END` stands for the source or the destination. */
const kindsAt = (hub: string): Record<string, string> => ({
  endpoint: `ip ENDaddr ${hub}`,
  gossip: 'udp ENDport 4001',
  'P-Grid, channel': 'tcp ENDport 4001',
  HTTP: 'tcp ENDport 80',
  HTTPS: 'tcp ENDport 443',
  other: '',
})

async function buildSite(pages: number): Promise<{ root: string; blocks: Block[] }> {
  const blocks: Block[] = []
  const sink = (block: Block): void => void blocks.push(block)
  const entries = Array.from({ length: pages }, async (_, i) => ({
    name: `${i || 'index'}.html`,
    ...(await buildFile([randomBytes(pageBytes)], sink)),
  }))
  return { root: formatCid((await buildDirectory(await Promise.all(entries), sink)).cid), blocks }
}

/** Writes different sites to the disks of their assigned edges, because 1,000 publications would take hours. */
async function addSites({ operators, chain }: OpenNetwork, count: number): Promise<void> {
  const sites = await Promise.all(Array.from({ length: count }, (_, i) => buildSite(i === 0 ? 20 : 1)))
  const peers = await Promise.all(
    operators.map(async ({ plan }) => (await openIdentity(join(plan.folder, 'identity.pem'))).id),
  )
  for (const [i, { plan, shardsFolder }] of operators.entries()) {
    const own = sites.filter(({ root }) => rendezvous(root, peers, replicas).includes(peers[i]!))
    for (const { cid, bytes } of own.flatMap(({ blocks }) => blocks)) {
      const folder = join(shardsFolder, formatCid(cid).slice(-3, -1))
      await mkdir(folder, { recursive: true })
      await writeFile(join(folder, formatCid(cid)), bytes)
    }
    await writeFile(
      join(plan.folder, 'sites.json'),
      JSON.stringify({ version: 1, roots: own.map(({ root }) => root) }),
    )
  }
  await chain.addNames(sites.map(({ root }, i) => ({ label: labelOf(i), root })))
}

/** Waits until the edges have published the records of all names and copies. */
async function awaitRecords({ operators }: OpenNetwork, sites: number): Promise<void> {
  let before = 0
  await until('the number of records stops growing', 1_800_000, async () => {
    await delay(settleMs)
    const all = await Promise.all(operators.map(({ status }) => status()))
    assert.equal(new Set(all.flatMap(({ content }) => content.holds)).size, sites)
    const count = all.reduce((sum, { grid }) => sum + grid.records.records, 0)
    console.error(`The edges store ${count} records.`)
    const isSettled = count <= 1.002 * before
    before = count
    return isSettled || undefined
  })
}

/**
 * Waits until every name has a record with a final block. On anvil, each new block makes another one final, which
 * replicas learn only after some seconds. They refuse most first proofs, so edges publish one of the latest block, and
 * send it again 4 to 12 minutes later.
 */
async function awaitFinalNames({ operators }: OpenNetwork, sites: number): Promise<void> {
  let site = 0
  await until('every name has a final record', 1_800_000, async () => {
    await delay(5000)
    for (; site < sites; site++) {
      const { address } = operators[site % operators.length]!.plan
      const [finalKey] = nameKeys(suffix, labelOf(site))
      if ((await proofsAt({ address, httpPort: 80 }, finalKey)).length === 0) return undefined
    }
    return true
  })
}

/** Returns a function that reads the bytes a second since now. */
function countBytes({ bed }: OpenNetwork, machine: number): () => Record<string, number> {
  const [program, ...inside] = bed.inside(machine)
  const nft = (words: string[], input = ''): string =>
    execFileSync(program!, [...inside, 'nft', ...words], { input, encoding: 'utf8' })
  const rules = Object.entries(kindsAt(bed.hub)).flatMap(([kind, match]) =>
    ['s', 'd'].map(end => `${match.replace('END', end)} counter accept comment "${kind}"`),
  )
  const sent = ['type filter hook output priority 0', 'oifname lo accept', ...rules]
  nft(['-f', '-'], `table ip traffic {\nchain sent {\n${sent.join('\n')}\n}\n}\n`)
  // nftables sees TCP before its segmentation, so only the link has all headers.
  const atLink = (): { rx: { bytes: number }; tx: { bytes: number } } =>
    JSON.parse(`${execFileSync('ip', ['-n', inside.at(-1)!, '-j', '-s', 'link', 'show', inside.at(-1)!])}`)[0]
      .stats64
  const before = atLink()
  const startedAt = performance.now()
  return () => {
    const { rx, tx } = atLink()
    const bytes: Record<string, number> = {
      received: rx.bytes - before.rx.bytes,
      sent: tx.bytes - before.tx.bytes,
    }
    for (const [, count, kind] of nft(['list table ip traffic']).matchAll(
      /bytes (\d+) accept comment "(.*)"/g,
    ))
      bytes[`sent: ${kind}`] = (bytes[`sent: ${kind}`] ?? 0) + Number(count)
    const spanS = (performance.now() - startedAt) / 1000
    const rates = Object.entries(bytes).map(([kind, count]) => [kind, count / spanS])
    return { ...Object.fromEntries(rates), 'start, sent once a day': before.tx.bytes / 86_400 }
  }
}

async function measure(sites: number, edges: number, spanMs: number): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const network = await prepareOpenNetwork(edges, stack)
  const { operators } = network
  await addSites(network, sites)
  await network.start(values.set)
  await awaitRecords(network, sites)
  await Promise.all([awaitFinalNames(network, sites), delay(60_000 * Number(values.settle))])
  const counters = operators.map(({ plan }) => countBytes(network, plan.number))
  await delay(spanMs)
  const perEdge = counters.map(read => read())
  console.log(
    `\nSites: ${sites}. Edges: ${edges}. GB a month, from ${spanMs / 1000} s:\n${'mean'.padStart(32)} busiest`,
  )
  for (const kind of Object.keys(perEdge[0]!)) {
    const gb = perEdge.map(rates => (rates[kind]! * monthS) / 1e9)
    const cells = [gb.reduce((sum, one) => sum + one) / edges, Math.max(...gb)]
    console.log(kind.padEnd(24) + cells.map(cell => cell.toFixed(1).padStart(8)).join(''))
  }
}

const { values } = parseArgs({
  options: {
    sites: { type: 'string', default: '1,1000' },
    edges: { type: 'string', default: '7' },
    settle: { type: 'string', default: '10' },
    set: { type: 'string', multiple: true },
    minutes: { type: 'string', default: '60' },
  },
})
process.env['PATH'] = searchPath
enterPrivateNetwork()
const missing = openNetworkMissing()
if (missing) console.log(`Skipped: the benchmark ${missing}.`)
else {
  useBuild()
  for (const sites of values.sites.split(','))
    await measure(Number(sites), Number(values.edges), 60_000 * Number(values.minutes))
}
