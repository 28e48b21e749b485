// Time to the first byte of a page at an edge that does not have the site, beside the round trip to the nearest
// provider.
//
//     npm run bench -- first-byte
//
// Six edges in network namespaces have the round trips of cities. A 256 KiB block is more than TCP sends in the first
// flight (RFC 6928), and 3 MB is more than one stream delivers. The time that the processes on the way waited for a
// core is printed beside each figure.

import { execFile } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { promisify } from 'node:util'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { type DistantSite, publishSites } from '../../test/bed/distant-sites.ts'
import { testbedRtts } from '../../test/bed/matrix.ts'
import { openTestbedNetwork } from '../../test/bed/network.ts'
import { openTestbed } from '../../test/bed/testbed.ts'
import { edgeView } from '../../test/e2e/edge-view.ts'
import { until } from '../../test/harness/processes.ts'
import { enterPrivateNetwork } from '../../test/private-network.ts'

enterPrivateNetwork()

const size = 6
const pageBytes = { small: 10_000, middle: 100_000, block: 256 * 1024, large: 3_000_000 }
/** A first site lets every edge run the code once, because code runs slowly the first time. */
const warmUp = 'first'
/** Connections are warmed up to four edges at a time: in the third round all are warm. */
const warmedMin = 3 * 4
const run = promisify(execFile)
const { rtts } = testbedRtts(size)

/** Total milliseconds that threads of these processes waited for a core (proc(5), schedstat). */
function queuedMs(pids: readonly number[]): number {
  const threads = pids.flatMap(pid => readdirSync(`/proc/${pid}/task`).map(id => `/proc/${pid}/task/${id}`))
  const ns = threads.map(path => Number(readFileSync(`${path}/schedstat`, 'utf8').split(' ')[1]))
  return ns.reduce((sum, one) => sum + one, 0) / 1e6
}

await using stack = new AsyncDisposableStack()
const machines = await openTestbed(rtts)
stack.defer(() => machines.close())
const network = await openTestbedNetwork(machines, size, stack)
const sites = await publishSites(network, { [warmUp]: 1000, ...pageBytes })
await until('every edge has warmed up its connections', 240_000, async () => {
  const views = await Promise.all(network.edges.map(edgeView))
  return views.every(({ counts }) => (counts['content.connectionsWarmed'] ?? 0) >= warmedMin) || undefined
})

/** Measured on the machine of the edge itself, from the request to the first byte. */
async function firstByteMs(edge: NetworkEdge, name: string): Promise<number> {
  const host = `${name}.${network.suffix}:${edge.httpPort}`
  const times = '%{time_starttransfer} %{time_pretransfer}'
  // A range, so that the rest of the download does not count.
  const curl = ['curl', '-sS', '--fail', '--range', '0-0', '-o', '/dev/null', '-w', times]
  const [program, ...words] = [...machines.inside(edge.number), ...curl]
  const to = ['--resolve', `${host}:${edge.address}`, `http://${host}/page.html`]
  const { stdout } = await run(program!, [...words, ...to])
  const [first, request] = stdout.split(' ').map(Number) as [number, number]
  return 1000 * (first - request)
}

async function visit(edge: NetworkEdge, { name, root, holders }: DistantSite) {
  const rttTo = ({ number }: NetworkEdge): number => rtts[edge.number - 1]![number - 1]!
  const providers = network.edges.filter(({ address }) => holders.includes(address))
  const nearest = providers.reduce((a, b) => (rttTo(b) < rttTo(a) ? b : a))
  if ((await edgeView(edge)).holds.includes(root)) return []
  const onTheWay = [edge.pid, nearest.pid, machines.relayPid]
  const before = queuedMs(onTheWay)
  const ms = await firstByteMs(edge, name)
  const figures = { ms, nearestRttMs: rttTo(nearest), queuedMs: queuedMs(onTheWay) - before }
  const rounded = Object.entries(figures).map(([what, figure]) => [what, Math.round(figure)])
  return [{ page: name, edge: edge.number, ...Object.fromEntries(rounded) }]
}

const rows: object[] = []
for (const site of sites)
  for (const edge of network.edges) {
    const figures = await visit(edge, site)
    if (site.name !== warmUp) rows.push(...figures)
  }
if (process.argv.includes('--json')) console.log(JSON.stringify(rows))
else console.table(rows)
