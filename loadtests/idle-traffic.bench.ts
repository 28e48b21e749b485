// `npm run bench -- idle-traffic [--sites 1,1000] [--edges 7] [--minutes 10]`: the traffic of idle edges, on an
// open network with default settings. It needs root.
//
// The kernel counts every IP packet at each edge's link, with its headers, also those to the Ethereum endpoint (without
// TLS). Ten minutes are the lifetime of provider records. Work that is done only every few hours is not included.

import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { delay } from '../base/io/clock.ts'
import type { Sink } from '../content/dag/block.ts'
import { buildDirectory, buildFile } from '../content/dag/build-dag.ts'
import { formatCid } from '../content/dag/cid.ts'
import { type OpenNetwork, openNetworkMissing, prepareOpenNetwork } from '../test/bed/open-network.ts'
import { until } from '../test/e2e/devnet.ts'
import { enterPrivateNetwork } from '../test/private-network.ts'
import { searchPath } from '../test/tools.ts'
import { useBuild } from '../test/use-build.ts'

const monthS = 730 * 3600
const pageBytes = 40_000
/** Time for the announcements of new copies to spread. */
const settleMs = 60_000
/** Matches of nftables, of which the first counts. `END` stands for the source or the destination. */
const kindsAt = (hub: string): Record<string, string> => ({
  endpoint: `ip ENDaddr ${hub}`,
  gossip: 'udp ENDport 4001',
  'P-Grid, channel': 'tcp ENDport 4001',
  HTTP: 'tcp ENDport 80',
  HTTPS: 'tcp ENDport 443',
  other: '',
})

/** Writes a site of its own content to every disk, because 1,000 publications would take hours. Returns its root. */
async function storeSite({ operators }: OpenNetwork, pages: number): Promise<string> {
  const sink: Sink = async ({ cid, bytes }) => {
    const name = formatCid(cid)
    for (const { shardsFolder } of operators) {
      const folder = join(shardsFolder, name.slice(-3, -1))
      await mkdir(folder, { recursive: true })
      await writeFile(join(folder, name), bytes)
    }
  }
  const entries = Array.from({ length: pages }, async (_, i) => ({
    name: `${i || 'index'}.html`,
    ...(await buildFile([randomBytes(pageBytes)], sink)),
  }))
  return formatCid((await buildDirectory(await Promise.all(entries), sink)).cid)
}

/** Returns a function that reads the bytes since now: sent ones by kind, and all received ones. */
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
    return bytes
  }
}

async function measure(sites: number, edges: number, spanMs: number): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const network = await prepareOpenNetwork(edges, stack)
  const { operators, chain } = network
  const names = []
  for (let i = 0; i < sites; i++)
    names.push({ label: `site-${i}`, root: await storeSite(network, i === 0 ? 20 : 1) })
  await chain.addNames(names)
  await network.start()
  await until('every site has its copies', 900_000, async () => {
    await delay(5000)
    const held = (await Promise.all(operators.map(({ status }) => status()))).flatMap(
      ({ content }) => content.holds,
    )
    return (new Set(held).size === sites && held.length >= Math.min(3, edges) * sites) || undefined
  })
  await delay(settleMs)
  const perEdge = await Promise.all(
    operators.map(async ({ plan }) => {
      const [read, startedAt] = [countBytes(network, plan.number), performance.now()]
      await delay(spanMs)
      return { bytes: read(), spanS: (performance.now() - startedAt) / 1000 }
    }),
  )
  console.log(
    `\nSites: ${sites}. Edges: ${edges}. GB a month, from ${spanMs / 1000} s:\n${'mean'.padStart(32)} busiest`,
  )
  for (const kind of Object.keys(perEdge[0]!.bytes)) {
    const gb = perEdge.map(({ bytes, spanS }) => (bytes[kind]! * monthS) / spanS / 1e9)
    const cells = [gb.reduce((sum, one) => sum + one) / edges, Math.max(...gb)]
    console.log(kind.padEnd(24) + cells.map(cell => cell.toFixed(1).padStart(8)).join(''))
  }
}

const { values } = parseArgs({
  options: {
    sites: { type: 'string', default: '1,1000' },
    edges: { type: 'string', default: '7' },
    minutes: { type: 'string', default: '10' },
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
