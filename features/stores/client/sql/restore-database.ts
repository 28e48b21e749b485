// Lists the restore points of databases, and returns a database to one of them.

import { Fault } from '../../../../base/fault.ts'
import { requireYes } from '../../../../client/operations/signed-request.ts'
import type {
  RestoredDatabase,
  RestorePoint,
} from '../../../../services/key-value/api/database-operations.ts'
import { type DatabaseAccess, runOperation } from '../../../../services/key-value/api/database-requests.ts'
import { type DataRequest, withDatabases } from '../site-data.ts'

export interface RestorePointsRequest extends DataRequest {
  /** Name of one database. The default is all databases of the site, including deleted ones. */
  readonly database?: string | undefined
}

export interface RestoreRequest extends RestorePointsRequest {
  /** The `id` of a restore point, or `last` for the newest one that is not a daily point. */
  readonly point: string
}

/** Lists the restore points of the last seven days, oldest first. Fault access/denied. */
export function listRestorePoints(request: RestorePointsRequest): Promise<readonly RestorePoint[]> {
  return withDatabases(request, access => pointsOf(access, request), { empty: [] })
}

/**
 * Returns a database to a restore point, if `ask` agrees. Its present state becomes a point too. Faults:
 * input/declined, input/invalid, access/denied.
 */
export function restoreDatabase(request: RestoreRequest): Promise<RestoredDatabase> {
  return withDatabases(request, async access => {
    const point = choosePoint(await pointsOf(access, request), request.point)
    const effect = point.bytes === 0 ? 'It did not exist then, so it is deleted.' : 'Later writes are undone.'
    await requireYes(
      request,
      `Return the database ${point.database} to ${point.id}, ${pointText(point)}? ${effect}`,
    )
    return runOperation(access, point.database, 'restore', { point: point.id })
  })
}

export function pointText({ reason, detail = '' }: RestorePoint): string {
  const texts = {
    daily: 'before the writes of that day',
    migration: `before the migration ${detail}`,
    import: 'before an import',
    deletion: 'before its deletion',
    restore: `before the restore to ${detail}`,
  }
  return texts[reason]
}

async function pointsOf(access: DatabaseAccess, { database }: RestorePointsRequest): Promise<RestorePoint[]> {
  const { points } = await runOperation(access, 'databases', 'points', {})
  return points.filter(point => database === undefined || point.database === database)
}

function choosePoint(points: readonly RestorePoint[], wanted: string): RestorePoint {
  const matching = points.filter(({ id, reason }) => (wanted === 'last' ? reason !== 'daily' : id === wanted))
  const names = [...new Set(matching.map(({ database }) => database))]
  if (names.length === 1) return matching.at(-1)!
  const meaning = 'Nothing was changed.'
  if (names.length > 1)
    throw new Fault('input/invalid', `there are restore points of ${names.join(', ')}`, {
      meaning,
      hint: 'Name one with --database.',
    })
  const what = wanted === 'last' ? 'before a migration, import, deletion or restore' : wanted
  throw new Fault('input/invalid', `there is no restore point ${what}`, {
    meaning,
    hint: '`inxt db restore` without --to lists the points of the last seven days.',
  })
}
