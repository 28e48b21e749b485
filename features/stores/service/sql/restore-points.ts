// Decides when a database gets a restore point, and presents points to their owner.

import { Fault } from '../../../../base/fault.ts'
import { dayMs } from '../../../../base/time-units.ts'
import type { Operations, RestorePoint } from '../../../../services/key-value/api/database-operations.ts'
import { pageBytes } from '../../api/database-limits.ts'
import type { Head, Point } from './page-records.ts'
import type { History } from './page-store.ts'

export interface Transaction {
  readonly database: string
  readonly action: keyof Operations
  readonly before: Head
  readonly detail?: string | undefined
  readonly digests?: readonly string[] | undefined
}

const reasons: Partial<Record<keyof Operations, Point['reason']>> = {
  migrate: 'migration',
  import: 'import',
  replace: 'import',
  delete: 'deletion',
  restore: 'restore',
}

/** Returns the point that is due before a write. Queries get one if the database has none of that day (UTC). */
export function pointBefore(transaction: Transaction, history: History, date: number): Point | undefined {
  const { database, action, before, detail, digests } = transaction
  const reason = reasons[action] ?? 'daily'
  const points = history.points()
  const last = points.findLast(point => point.database === database && point.pageCount > 0)
  const hasToday = last !== undefined && Math.floor(last.at / dayMs) === Math.floor(date / dayMs)
  if (reason === 'daily' && (hasToday || before.version === 0)) return undefined
  let at = Math.floor(date)
  while (points.some(point => point.at === at)) at++
  const serial = history.lastSerial() + 1
  return { database, serial, at, reason, detail, ...(digests && { digests }), pageCount: before.pageCount }
}

export const presented = ({ database, at, reason, detail, digests, pageCount }: Point): RestorePoint => ({
  id: new Date(at).toISOString(),
  database,
  reason,
  detail,
  digests,
  bytes: pageCount * pageBytes,
})

/** Fault input/invalid. */
export function findPoint(points: readonly Point[], database: string, id: string): Point {
  const found = points.find(point => point.database === database && presented(point).id === id)
  if (found === undefined) throw new Fault('input/invalid', `there is no restore point ${id}`)
  return found
}
