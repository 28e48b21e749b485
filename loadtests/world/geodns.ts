// The peer: gdnsd and nginx in each city. A country gets the healthy server that is nearest on the globe.
// An application in the first city has the data. A server is healthy only while it gets them from there.
//
// gdnsd cannot read the layout of INXT's country database, so it gets the same networks as a list.

import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { countryCodes, placeOfCountry } from '../../base/geography/countries.ts'
import { distanceKm } from '../../base/geography/globe.ts'
import { type Started, until } from '../../test/harness/processes.ts'
import { loadPage } from '../../test/harness/visitor.ts'
import { addressTtlS, type CdnKind, data, download, page } from './cdn.ts'
import { placeOf } from './cities.ts'
import { type CountryNetwork, dotted } from './country-networks.ts'
import { startNginx } from './nginx.ts'
import type { Host, World } from './world.ts'

const zone = 'geo.example.org'
/** With its defaults, gdnsd needs ten failed checks at intervals of 10 s. */
const healthCheck = `{
  plugin => http_status, url_path => ${data.path}, vhost => ${zone}
  interval => 5, timeout => 3, down_thresh => 3
}`

const labelOf = ({ machine }: Host): string => `server${machine}`

export const geoDns: CdnKind = {
  hostsIn: cities => cities.map(city => ({ role: 'geodns', city })),

  async start(world, cities) {
    const servers = cities.map(city => world.host('geodns', city))
    const nameServers = servers.flatMap(host => [
      `${zone}. 86400 NS ${labelOf(host)}.${zone}.`,
      `${labelOf(host)}.${zone}. 86400 A ${host.address}`,
    ])
    const records = [
      `@ 86400 SOA ${labelOf(servers[0]!)} hostmaster 1 7200 1800 1209600 900`,
      ...nameServers,
      `site ${addressTtlS} DYNA geoip!site`,
      ...servers.map(({ address }) => `any ${addressTtlS} A ${address}`),
    ]
    const nets = await world.write(servers[0]!, 'nets', netsFile(world.networks, servers))
    const origin = servers[0]!
    world.start(origin, process.execPath, join(import.meta.dirname, 'application-process.ts'))
    const webServers = new Map<Host, Started>()
    // A server that fails its first check is down for the next twenty.
    for (const host of servers) webServers.set(host, await serveSite(world, host, origin))
    for (const host of servers) {
      await world.write(host, `zones/${zone}`, `${records.join('\n')}\n`)
      await world.write(host, 'config', gdnsdConfig(host, servers, nets))
      await world.start(host, 'gdnsd', '-c', host.folder, 'start').printed(/DNS listeners started/)
    }
    await world.outside.setRecords(nameServers)
    return {
      name: 'GeoDNS',
      site: `site.${zone}`,
      roundRobin: `any.${zone}`,
      servers,
      crash: host => killWorker(webServers.get(host)!),
    }
  },
}

function gdnsdConfig({ address, folder }: Host, servers: readonly Host[], nets: string): string {
  const addresses = servers.map(host => `${labelOf(host)} => ${host.address}`)
  return `
options => {
  listen => ${address}
  udp_threads => 1
  tcp_threads => 1
  run_dir => ${join(folder, 'run')}
  state_dir => ${join(folder, 'state')}
}
service_types => { web => ${healthCheck} }
plugins => { geoip => {
  maps => { countries => { datacenters => [${servers.map(labelOf)}], nets => ${nets} } }
  resources => { site => { map => countries, service_types => web, dcmap => { ${addresses} } } }
} }
`
}

/** Joins the halves of a network that have the same order of servers, so that gdnsd starts sooner. */
function netsFile(networks: readonly CountryNetwork[], servers: readonly Host[]): string {
  const orderFor = (country: string): string => {
    const km = ({ city }: Host): number => distanceKm(placeOfCountry(country)!, placeOf(city))
    return servers
      .toSorted((a, b) => km(a) - km(b))
      .map(labelOf)
      .join()
  }
  const orders = new Map(countryCodes.map(country => [country, orderFor(country)]))
  const joined: { first: number; size: number; order: string }[] = []
  for (const network of networks) {
    const order = orders.get(network.country)
    if (order === undefined) continue
    let { first } = network
    let size = 2 ** (32 - network.prefixBits)
    for (let last = joined.at(-1); last?.order === order && last.size === size; last = joined.at(-1)) {
      if (last.first + size !== first || last.first % (2 * size) !== 0) break
      first = joined.pop()!.first
      size *= 2
    }
    joined.push({ first, size, order })
  }
  return joined
    .map(({ first, size, order }) => `${dotted(first)}/${32 - Math.log2(size)} => [${order}]\n`)
    .join('')
}

/** The server `origin` runs the application, and the others keep connections to it. */
async function serveSite(world: World, host: Host, origin: Host): Promise<Started> {
  const { address, folder } = host
  const [scheme, upstream] = host === origin ? ['http', '127.0.0.1:8000'] : ['https', `${origin.address}:443`]
  await world.write(host, download.path, randomBytes(download.bytes))
  const nginx = await startNginx(
    world,
    host,
    'site',
    `upstream application { server ${upstream}; keepalive 64; }
  proxy_http_version 1.1; proxy_set_header Connection "";
  server {
    listen ${address}:80; listen ${address}:443 ssl http2;
    location / { return 200 "${page}"; }
    location = ${data.path} { proxy_pass ${scheme}://application; }
    location = ${download.path} { root ${folder}; }
  }`,
  )
  await until(`nginx reaches the application from ${host.city}`, 60_000, async () => {
    const { status } = await loadPage({ address, host: zone, path: data.path })
    return status === 200 || undefined
  })
  return nginx
}

/** The master process keeps the sockets, and starts another worker. */
function killWorker({ child: { pid } }: Started): void {
  const worker = Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'), 10)
  process.kill(worker, 'SIGKILL')
}
