// The two files in which this edge stores the values of sites.

import { join } from 'node:path'
import type { Host } from '../../host.ts'
import type { StoreLogs } from '../leader/store-log.ts'
import { createOwnerShares } from '../storage-quota.ts'
import type { ValueStore } from '../value-store.ts'
import { importRedisFolder } from './import-redis-folder.ts'
import { openSqliteLogs } from './sqlite-logs.ts'
import { openSqliteStore } from './sqlite-store.ts'

/** A log holds a snapshot, as much in changes, and the next snapshot. */
const logBytesPerValueByte = 3

/** Faults: config/unreadable, state/locked. */
export async function openValueFiles(
  host: Host,
): Promise<{ readonly store: ValueStore; readonly logs: StoreLogs }> {
  const { settings, folder, log, stack, date: now } = host
  const bytesMax = settings['functions.diskBytesMax']
  const onBroken = (event: object): void =>
    log.error(event, 'the stored values of sites were damaged: restoring them from other edges')
  const store: ValueStore = await openSqliteStore({
    path: join(folder, 'values.sqlite'),
    bytesMax,
    siteBytesMax: settings['functions.storeBytesMax'],
    shareOf: createOwnerShares({ ownerOf: host.sites.ownerOf, bytesMax, now, sites: () => store.sites() }),
    now,
    onBroken,
  })
  stack.defer(() => store.close())
  await importRedisFolder(host, store)
  const path = join(folder, 'stores.sqlite')
  const logs = await openSqliteLogs({ path, bytesMax: logBytesPerValueByte * bytesMax, onBroken })
  stack.defer(() => logs.close())
  return { store, logs }
}
