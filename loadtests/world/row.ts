// A row of the benchmark: who is in which city, and what is measured there. Each row gets a new world.

import { type Cdn, type CdnKind, untilServed } from './cdn.ts'
import type { City } from './cities.ts'
import { startVisitors, type Visitors, visitorHostsIn } from './visitors.ts'
import type { HostPlan, World } from './world.ts'

export interface Scene {
  readonly world: World
  /** All are measured at the same time. */
  readonly cdns: readonly Cdn[]
  readonly visitors: readonly Visitors[]
}

/** A line of the table. */
export interface Line<Cell = number> {
  readonly label: string
  /** Figures by the heading of their column. */
  readonly cells: Readonly<Record<string, Cell>>
  /** Printed only with `--details`. */
  readonly isDetail?: boolean
}

export interface Row {
  readonly name: string
  readonly edges: readonly City[]
  readonly visitors: readonly City[]
  /** Further hosts, such as an origin, on which `measure` starts programs. */
  readonly hosts?: readonly HostPlan[]
  /** The only network of the row, whatever `--network` says. */
  readonly network?: CdnKind
  /** Limit of the resolvers' cache time. Default: none. */
  readonly cacheS?: number
  /** Sentences for the report. */
  readonly note: string
  measure(scene: Scene): Promise<Line<number | string>[]>
}

export function hostsOf(row: Row, kinds: readonly CdnKind[]): HostPlan[] {
  const servers = kinds.flatMap(kind => kind.hostsIn(row.edges))
  return [...servers, ...row.visitors.flatMap(visitorHostsIn), ...(row.hosts ?? [])]
}

export async function setUpScene(
  row: Row,
  world: World,
  kinds: readonly CdnKind[],
  settings: readonly string[],
): Promise<Scene> {
  const cdns = await Promise.all(kinds.map(kind => kind.start(world, row.edges, settings)))
  for (const cdn of cdns) await untilServed(cdn)
  const visitors = await Promise.all(row.visitors.map(city => startVisitors(world, city, row.cacheS)))
  return { world, cdns, visitors }
}
