// The two files in which this edge stores the values of sites.

import { statSync } from 'node:fs'
import { join } from 'node:path'
import type { Host } from '../../host.ts'
import { logBytesPerValueByte } from '../storage-quota.ts'
import type { StoreLogs } from '../store-log.ts'
import type { ValueStore } from '../value-store.ts'
import { openSalvagedValues } from './salvage-values.ts'
import { openSqliteLogs } from './sqlite-logs.ts'

/** Faults: config/unreadable, state/locked. */
export async function openValueFiles(
  host: Host,
): Promise<{ readonly store: ValueStore; readonly logs: StoreLogs }> {
  const { settings, folder, damage, stack, date: now } = host
  const bytesMax = settings['functions.diskBytesMax']
  const store: ValueStore = await openSalvagedValues({
    path: join(folder, 'values.sqlite'),
    bytesMax,
    siteBytesMax: settings['functions.storeBytesMax'],
    host,
    now,
    damage,
  })
  stack.defer(() => store.close())
  const path = join(folder, 'stores.sqlite')
  // Reads and deletions need an election and a snapshot, also in a file above a limit that was lowered.
  const fileBytesMin =
    (statSync(path, { throwIfNoEntry: false })?.size ?? 0) + settings['functions.storeBytesMax']
  const logs = await openSqliteLogs({
    path,
    bytesMax: Math.max(fileBytesMin, logBytesPerValueByte * bytesMax),
    damage,
  })
  stack.defer(() => logs.close())
  return { store, logs }
}
