// The stores that edges keep for a site beside its key-value store, such as that of its databases. Each has its own
// leader, log and limit, and always runs in the embedded engine. No Redis client can name one.

import { Fault } from '../../../base/fault.ts'
import type { SqlRequest, SqlResult } from '../../../services/key-value/api/database-requests.ts'
import type { KeyChanges, KeyRequest, KeyResult } from './leader/store-messages.ts'
import { createSiteKeys, type KeyValues } from './site-keys.ts'

export interface InternalKeys extends KeyValues {
  /**
   * Makes all changes in one step, if each expected key has the given value. A missing value means that the key does
   * not exist, or is deleted. Returns false if one differs. Faults: store/full, net/unreachable.
   */
  change(changes: Omit<KeyChanges, 'kind'>): Promise<boolean>
  /** Works like `list`, with values. A page with large values has fewer than `countMax`. */
  entries(range: Parameters<KeyValues['list']>[0]): Promise<{
    readonly entries: readonly { readonly key: string; readonly value: Uint8Array }[]
    readonly next: string | undefined
  }>
  /** Undefined if too few edges answer. Every other method creates the store, which chooses the site's home edge. */
  exists(): Promise<boolean | undefined>
  /** Supported only by stores of databases. */
  sql(request: SqlRequest): Promise<SqlResult>
}

export function createInternalKeys(
  run: (space: string, request: KeyRequest) => Promise<KeyResult>,
  now: () => number,
  exists = async (_space: string): Promise<boolean | undefined> => true,
): (space: string) => InternalKeys {
  const keysOf = createSiteKeys(run, now)
  return space => ({
    ...keysOf(space),
    exists: () => exists(space),
    change: async changes => (await run(space, { kind: 'change', ...changes })).isChanged === true,
    sql: async request => (await run(space, request)).sql ?? { error: 'the leader has sent no result' },
    async entries(range) {
      const { keys = [], next } = await run(space, { kind: 'list', ...range, withValues: true })
      return { entries: keys.flatMap(({ key, value }) => (value ? { key, value } : [])), next }
    },
  })
}

export const onlyInternal = (): Fault => new Fault('input/invalid', 'this store does not run such a request')
