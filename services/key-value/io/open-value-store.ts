// The two files in which this edge stores the values of sites.

import { join } from 'node:path'
import type { Host } from '../../host.ts'
import type { StoreLogs } from '../leader/store-log.ts'
import { createOwnerShares } from '../storage-quota.ts'
import type { ValueStore } from '../value-store.ts'
import { importRedisFolder } from './import-redis-folder.ts'
import { openSalvagedValues } from './salvage-values.ts'
import { openSqliteLogs } from './sqlite-logs.ts'

/** A log holds a snapshot, as much in changes, and the next snapshot. */
const logBytesPerValueByte = 3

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
    shareOf: createOwnerShares({ ownerOf: host.sites.ownerOf, bytesMax, now, sites: () => store.sites() }),
    now,
    damage,
  })
  stack.defer(() => store.close())
  await importRedisFolder(host, store)
  const path = join(folder, 'stores.sqlite')
  const logs = await openSqliteLogs({ path, bytesMax: logBytesPerValueByte * bytesMax, damage })
  stack.defer(() => logs.close())
  return { store, logs }
}
