// A row of the benchmark: who is in which city, and what is measured there. Each row gets a new world.

import { type Cdn, type CdnKind, untilServed } from './cdn.ts'
import type { City } from './cities.ts'
import { startVisitors, type Visitors, visitorHostsIn } from './visitors.ts'
import { type Geography, type HostPlan, openWorld, type World } from './world.ts'

export interface Scene {
  readonly world: World
  /** All are measured at the same time. */
  readonly cdns: readonly Cdn[]
  readonly visitors: readonly Visitors[]
}

/** A line of the table. */
export interface Line {
  readonly label: string
  /** Figures by the heading of their column. */
  readonly cells: Readonly<Record<string, number>>
  /** Printed only with `--details`. */
  readonly isDetail?: boolean
}

export interface Row {
  readonly name: string
  readonly edges: readonly City[]
  readonly visitors: readonly City[]
  /** Further hosts, such as an origin, on which `measure` starts programs. */
  readonly hosts?: readonly HostPlan[]
  /** Whether the row runs with a private network, whatever `--network` says. */
  readonly isPrivateOnly?: boolean
  /** Limit of the resolvers' cache time. Default: none. */
  readonly cacheS?: number
  /** Sentences for the report. */
  readonly note: string
  measure(scene: Scene): Promise<Line[]>
}

export async function setUpScene(
  row: Row,
  geography: Geography,
  kinds: readonly CdnKind[],
  settings: readonly string[],
  stack: AsyncDisposableStack,
): Promise<Scene> {
  const servers = kinds.flatMap(kind => kind.hostsIn(row.edges))
  const hosts = [...servers, ...row.visitors.flatMap(visitorHostsIn), ...(row.hosts ?? [])]
  const world = await openWorld(geography, hosts, stack)
  const cdns = await Promise.all(kinds.map(kind => kind.start(world, row.edges, settings)))
  for (const cdn of cdns) await untilServed(cdn)
  const visitors: Visitors[] = []
  for (const city of row.visitors) visitors.push(await startVisitors(world, city, row.cacheS))
  return { world, cdns, visitors }
}
