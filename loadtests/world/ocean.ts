// Requests that the cache cannot answer, from visitors across an ocean from the origin. They go directly, through nginx
// in the city of the nearest edge, and through that edge.
//
// Each kind of visit has a site of its own, which has had no request for 20 s, as most sites. A figure is the lowest of
// two visits, because a busy machine only adds time.

import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { delay } from '../../base/io/clock.ts'
import { until } from '../../test/harness/processes.ts'
import { loadPage } from '../../test/harness/visitor.ts'
import type { City } from './cities.ts'
import { startNginx } from './nginx.ts'
import { privateNetwork } from './private-network.ts'
import type { Line, Row, Scene } from './row.ts'
import type { Target, Visit } from './timed-visit.ts'
import type { Host, World } from './world.ts'

const originCity = 'Frankfurt'
const nearestEdges = new Map<City, City>([
  ['Toronto', 'New York'],
  ['Jakarta', 'Singapore'],
])
const peerPort = 8443
const quietMs = 20_000
const tries = 2

const numbered = (count: number, pathOf: (i: number) => string): string[] =>
  Array.from({ length: count }, (_, i) => pathOf(i))

/** `id` differs for each visit. */
const visits: readonly (readonly [label: string, visit: (id: string) => Visit])[] = [
  ['a new visitor, 2 kB', () => ({ paths: ['/page'] })],
  ['a new visitor, 80 kB', () => ({ paths: ['/page?kb=80'] })],
  ['a POST, a second after a page', () => ({ paths: ['/form'], bodyBytes: 500, afterPageMs: 1000 })],
  ['30 API calls of 50 ms', () => ({ paths: numbered(30, i => `/api/${i}?ms=50`), afterPageMs: 0 })],
  [
    '60 pictures that are not cached',
    id => ({ paths: numbered(60, i => `/pictures/${id}-${i}?kb=10`), afterPageMs: 0 }),
  ],
  ['an upload of 20 MB', () => ({ paths: ['/upload'], bodyBytes: 20_000_000 })],
  ['the next click, after 20 s', () => ({ paths: ['/page'], afterPageMs: quietMs })],
]
const siteLabels = visits.map((_, i) => `shop${i}`)

export const oceanRow: Row = {
  name: 'ocean',
  edges: [originCity, ...nearestEdges.values()],
  visitors: [...nearestEdges.keys()],
  hosts: [{ role: 'origin', city: originCity }],
  network: privateNetwork,
  note: `An origin in ${originCity}; visitors in ${[...nearestEdges.keys()].join(', ')}. All hosts use Reno.`,
  async measure(scene) {
    const waysOf = await setUp(scene)
    const lines = new Map<string, Line>()
    for (let turn = 0; turn < tries; turn++) {
      await delay(quietMs)
      for (const [i, [label, visitOf]] of visits.entries())
        for (const { host, run } of scene.visitors) {
          const title = `${host.city}: ${label}, ms`
          const cells: Record<string, number> = { ...lines.get(title)?.cells }
          const measure = async ([column, target]: [string, Target]): Promise<void> => {
            const ms = await run('timedVisit', target, visitOf(`${turn}-${host.machine}`))
            cells[column] = Math.min(ms, cells[column] ?? ms)
          }
          const running: Promise<void>[] = []
          for (const way of Object.entries(waysOf(host.city, siteLabels[i]!))) {
            running.push(measure(way))
            // The long pauses overlap, but the requests do not.
            await (visitOf('').afterPageMs === quietMs ? delay(1500) : running.at(-1))
          }
          await Promise.all(running)
          lines.set(title, { label: title, cells })
        }
    }
    return [...lines.values()].sort((a, b) => b.label[0]!.localeCompare(a.label[0]!))
  },
}

/** Returns the targets of a site for the visitors of a city, by the heading of their column. */
async function setUp({ world, cdns, visitors }: Scene) {
  const [inxt, peer] = [cdns[0]!, cdns.at(-1)!]
  const origin = world.host('origin', originCity)
  // Like Cubic, Reno starts slowly again after a pause. Only Reno is allowed in every network namespace.
  for (const { inside } of [origin, ...inxt.servers, ...peer.servers, ...visitors.map(({ host }) => host)])
    execFileSync('env', [...inside, 'sysctl', 'net.ipv4.tcp_congestion_control=reno'])
  await startOrigin(world, origin)
  const hostOf = (label: string): string => inxt.site.replace(/^[^.]+/, label)
  for (const host of peer.servers) await startNginx(world, host, 'peer', peerConfig(origin, hostOf))
  const trust = ['--ca', join(origin.folder, 'origin.crt'), '--tls-name', 'origin.example.org']
  for (const label of siteLabels)
    await inxt.inxt!('proxy', label, `https://${origin.address}`, ...trust, '--yes')
  const waysOf = (city: City, label: string): Record<string, Target> => {
    const nearest = (servers: readonly Host[]) =>
      servers.find(one => one.city === nearestEdges.get(city))!.address
    const host = hostOf(label)
    return {
      [inxt.name]: { host, address: nearest(inxt.servers), port: 443 },
      nginx: { host, address: nearest(peer.servers), port: peerPort },
      'no CDN': { host, address: origin.address, port: 443 },
    }
  }
  for (const { host, run } of visitors)
    for (const target of siteLabels.flatMap(label => Object.values(waysOf(host.city, label))))
      await run('timedVisit', target, { paths: ['/page'] })
  return waysOf
}

async function startOrigin(world: World, origin: Host): Promise<void> {
  await world
    .start(origin, process.execPath, join(import.meta.dirname, 'application-process.ts'))
    .printed(/listening/)
  await startNginx(
    world,
    origin,
    'origin',
    `${proxyDefaults} gzip on; upstream application { server 127.0.0.1:8000; keepalive 256; }
  server { listen ${origin.address}:443 ssl http2; location / { proxy_pass http://application; } }`,
  )
  const request = {
    scheme: 'https',
    address: origin.address,
    host: 'origin',
    path: '/',
    rejectUnauthorized: false,
  } as const
  await until('the origin listens', 60_000, () => loadPage(request))
}

const proxyDefaults = 'client_max_body_size 0; proxy_http_version 1.1; proxy_set_header Connection "";'

/** Each site has its own connections to the origin, as at an edge. */
function peerConfig(origin: Host, hostOf: (label: string) => string): string {
  const sites = siteLabels.map(
    label => `upstream ${label} { server ${origin.address}:443; keepalive 64; }
  server { listen ${peerPort} ssl http2; server_name ${hostOf(label)}; location / { proxy_pass https://${label}; } }`,
  )
  return `${proxyDefaults} proxy_cache_path cache keys_zone=all:1m; proxy_cache all; ${sites.join('\n  ')}`
}
