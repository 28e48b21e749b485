// Applies the reports of health checks (services/health-reports.ts) to registered instances.

import { createHash } from 'node:crypto'
import { healthiest } from '../health-reports.ts'
import { type Instance, serviceOf } from './instance.ts'

const checkIds = new WeakMap<Instance, string>()

/**
 * The id of an instance omits its domain, type and check. So the tunnels of two sites share it if they have the same
 * name and edge. This id tells their checks apart.
 */
export function checkIdOf(instance: Instance): string {
  const { id, domain, type, check } = instance
  const checkId =
    checkIds.get(instance) ??
    createHash('sha256').update(`${domain} ${type} ${id} ${check}`).digest('hex').slice(0, id.length)
  checkIds.set(instance, checkId)
  return checkId
}

/** Edges of release 0.2.0 know only the ids of instances. A report uses one if all instances with it fail. */
export function reportedIds(observed: readonly Instance[], failing: ReadonlySet<string>): Set<string> {
  return new Set(
    [...Map.groupBy(observed, ({ id }) => id)].flatMap(([id, same]) => {
      const failed = same.map(checkIdOf).filter(checkId => failing.has(checkId))
      return failed.length === same.length ? id : failed
    }),
  )
}

/** Removes instances that fail. `failures` and `observers` are numbers for each instance. */
export function withoutFailing<Kept extends Instance>(
  instances: readonly Kept[],
  failures: (instance: Kept) => number,
  observers: (instance: Kept) => number,
): Kept[] {
  return [...Map.groupBy(instances, serviceOf).values()].flatMap(same =>
    healthiest(same, failures, observers),
  )
}
