// The databases of a site, as its functions and its owner reach them from any edge.

import type { DatabaseAccess, ListedDatabase } from '../../../../services/key-value/api/database-requests.ts'
import { spaceOf } from '../../../../services/key-value/value-spaces.ts'
import { pageBytes, queryMsMax } from '../../api/database-limits.ts'
import type { InternalKeys } from '../internal-stores.ts'
import { overloaded } from './databases.ts'
import { headPrefix, parseHead } from './page-records.ts'

export type DatabasesOf = (tenure: string, isPreview: boolean) => DatabaseAccess

/** All sites share the stream to a leader, so one whose database is busy must not fill it. */
const runningMax = 32
const waitingMax = 2000

export function listed(
  heads: readonly { readonly key: string; readonly value: Uint8Array }[],
): ListedDatabase[] {
  return heads.map(({ key, value }) => ({
    name: key.slice(headPrefix.length),
    bytes: parseHead(value).pageCount * pageBytes,
  }))
}

/** `now` is a monotonic clock in ms. */
export function createSiteDatabases(keysOf: (space: string) => InternalKeys, now: () => number): DatabasesOf {
  const queues = new Map<string, { running: number; readonly waiting: (() => void)[] }>()
  return (tenure, isPreview) => {
    const space = spaceOf(tenure, isPreview ? 'preview-databases' : 'databases')
    const keys = keysOf(space)
    return {
      async run(request) {
        if (request.action === 'points' && (await keys.exists()) === false)
          return { answer: Buffer.from(JSON.stringify({ points: [] })) }
        const queue = queues.get(space) ?? { running: 0, waiting: [] }
        const arrivedAt = now()
        queues.set(space, queue)
        if (queue.waiting.length >= waitingMax) return { error: overloaded }
        if (queue.running < runningMax) queue.running++
        else await new Promise<void>(resolve => queue.waiting.push(resolve))
        try {
          return now() - arrivedAt > queryMsMax ? { error: overloaded } : await keys.sql(request)
        } finally {
          const next = queue.waiting.shift()
          if (next !== undefined) next()
          else if (--queue.running === 0) queues.delete(space)
        }
      },
      list: async () =>
        (await keys.exists()) === false
          ? []
          : listed((await keys.entries({ prefix: headPrefix, after: '', countMax: 1000 })).entries),
    }
  }
}
