// An origin in Frankfurt, with its sites behind INXT and behind a caching nginx in the same cities.

import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { until } from '../../test/harness/processes.ts'
import { loadPage } from '../../test/harness/visitor.ts'
import type { City } from './cities.ts'
import { startNginx } from './nginx.ts'
import type { Scene } from './row.ts'
import type { Target, Visit } from './timed-visit.ts'
import type { Host, World } from './world.ts'

export const originCity = 'Frankfurt'
const nearestEdges = new Map<City, City>([
  ['Toronto', 'New York'],
  ['Jakarta', 'Singapore'],
  ['Singapore', 'Singapore'],
])
const peerPort = 8443

/** Each `id` has pictures of its own. */
export const picturesOf = (id: string): Visit => ({
  paths: Array.from({ length: 60 }, (_, i) => `/pictures/${id}-${i}?kb=10`),
  afterPageMs: 0,
})

/** Returns the targets of a site for the visitors of a city, by the heading of their column: INXT, nginx, no CDN. */
export async function setUpOrigin({ world, cdns, visitors }: Scene, siteLabels: readonly string[]) {
  const [inxt, peer] = [cdns[0]!, cdns.at(-1)!]
  const origin = world.host('origin', originCity)
  // Like Cubic, Reno starts slowly again after a pause. Only Reno is allowed in every network namespace.
  for (const { inside } of [origin, ...inxt.servers, ...peer.servers, ...visitors.map(({ host }) => host)])
    execFileSync('env', [...inside, 'sysctl', 'net.ipv4.tcp_congestion_control=reno'])
  await startOrigin(world, origin)
  const hostOf = (label: string): string => inxt.site.replace(/^[^.]+/, label)
  for (const host of peer.servers)
    await startNginx(world, host, 'peer', peerConfig(origin, siteLabels, hostOf))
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
    `${proxyDefaults} gzip on; add_header X-Requested-From $remote_addr;
  upstream application { server 127.0.0.1:8000; keepalive 256; }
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
function peerConfig(origin: Host, siteLabels: readonly string[], hostOf: (label: string) => string): string {
  const sites = siteLabels.map(
    label => `upstream ${label} { server ${origin.address}:443; keepalive 64; }
  server { listen ${peerPort} ssl http2; server_name ${hostOf(label)}; location / { proxy_pass https://${label}; } }`,
  )
  return `${proxyDefaults} proxy_cache_path cache keys_zone=all:1m; proxy_cache all; ${sites.join('\n  ')}`
}
