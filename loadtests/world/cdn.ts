// What the rows need of INXT and of its peers: a site that has a server in each of some cities.

import { until } from '../../test/harness/processes.ts'
import { loadPage, resolveAt } from '../../test/harness/visitor.ts'
import type { City } from './cities.ts'
import type { Host, HostPlan, World } from './world.ts'

export interface Cdn {
  /** Heading of its column. */
  readonly name: string
  /** Host name of the site, which serves `page` over HTTPS. */
  readonly site: string
  readonly servers: readonly Host[]
  /** A name whose answers contain all servers. */
  readonly roundRobin?: string
  /** Stops the server gracefully, and starts it again after `downMs`. */
  restart?(server: Host, downMs?: number): Promise<void>
  /** Lets the process run for only 15 ms of each 100. */
  starve?(server: Host, forMs: number): Promise<void>
  /** Kills the process that serves, and leaves its restart to its supervisor. */
  crash?(server: Host): void
  /** Has the files of the site in its folder `site`. */
  readonly owner?: Host
  /** Runs a command of `inxt` as the owner of the site, and returns its output. */
  inxt?(...args: string[]): Promise<string>
}

export interface CdnKind {
  hostsIn(cities: readonly City[]): HostPlan[]
  /** `settings` (`name=value`) are for the edges of INXT. */
  start(world: World, cities: readonly City[], settings: readonly string[]): Promise<Cdn>
}

export const page = '<!doctype html><title>Home</title>'

export interface Resource {
  readonly path: string
  readonly bytes: number
}

export const home: Resource = { path: '/', bytes: page.length }
/** Read from the first city for each request. */
export const data: Resource = { path: '/data', bytes: 2000 }
export const download: Resource = { path: '/download.bin', bytes: 250_000 }

/** Default of `dns.addressTtlS`, which the peer gets too. */
export const addressTtlS = 30

export const serverIn = ({ servers }: Cdn, city: City): Host => servers.find(server => server.city === city)!

/** Asks from the hub, whose address is in no country, so that the edges learn nothing about visitors. */
export async function untilServed({ name, site, servers }: Cdn, { path, bytes } = home): Promise<void> {
  for (const { address, city } of servers)
    await until(`${name} serves ${site}${path} in ${city}`, 180_000, async () => {
      const request = { address, host: site, path, timeout: 10_000, rejectUnauthorized: false }
      const { status, body } = await loadPage({ ...request, scheme: 'https' })
      const { addresses } = await resolveAt(address, site)
      return (status === 200 && body.length === bytes && addresses.length > 0) || undefined
    })
}
