// Promises for the P-Grid query state machine, and the records that this peer publishes.
//
// Each request has a number. `run` carries out the effects of the state machine, and `onEvent` resolves the promise
// whose number the event carries. Every request of the state machine ends within a few seconds, so no timeout is
// needed here.

import { assert } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'
import { alignedMs } from '../../base/io/interval.ts'
import type { PeerId } from '../peer-id.ts'
import type { GridKey } from '../pgrid/path.ts'
import type { Queries } from '../pgrid/queries/queries.ts'
import type { QueryEffect, QueryEvent } from '../pgrid/queries/query-context.ts'
import { isRecordKey, type SignedRecord } from '../records/record.ts'
import type { Records } from '../records/records.ts'
import { type DateOf, oneClock } from '../records/wall-clock.ts'
import type { Sign } from '../signature.ts'
import { createPublishing } from './publish-records.ts'

export type PgridRecordsOptions = {
  self: PeerId
  sign: Sign
  clock: Clock
  dateOf?: DateOf
  queries: Pick<Queries, 'lookup' | 'put' | 'range' | 'replicasChanged'>
  /** Carries out effects. Their events must be passed to `onEvent`. */
  run: (effects: readonly QueryEffect[]) => void
  gridRangeOf: (prefix: string) => { from: GridKey; to: GridKey | undefined }
  /**
   * Resolves when the record has been validated. Checking a proof takes time, and a partition store rejects a
   * record that has not been validated. The result is false if others would ban this peer for sending the record.
   */
  validate?: (record: SignedRecord) => Promise<boolean>
  /** Whether membership considers this peer live. A record is stored again when a responsible node is not. */
  isLive: (peer: PeerId) => boolean
  /** Maximum number of keys that this peer publishes. */
  publicationsMax?: number
  /** Maximum pending requests. Further ones return an empty result. */
  openMax?: number
}

/** The peer checks at this interval whether it must store records again. */
const repairMs = 2000
/** Members often come and go in groups; one repair then covers them all. */
const settleMs = 50
/** Records per request of a range. */
const recordsPerRequestMax = 500
/** Requests per range; a prefix that needs more is too broad. */
const requestsMax = 64

/** Resolves to undefined if too many requests are open, or if `close` was called before the answer. */
type Request = <Kind extends 'found' | 'stored' | 'ranged'>(
  kind: Kind,
  command: (id: number, now: number) => QueryEffect[],
) => Promise<Answer<Kind> | undefined>
type Answer<Kind> = Extract<QueryEvent, { kind: Kind }>
/** Called with undefined on `close`. */
type Waiting = (event: (QueryEvent & { id: number }) | undefined) => void

export function createPgridRecords(
  options: PgridRecordsOptions,
): Records & { onEvent(event: QueryEvent): void } {
  const { clock, isLive, queries, run, self, sign } = options
  const { dateOf = oneClock, publicationsMax = 10_000 } = options
  const { settle, request, close } = createRequests(options)
  let cancelRepair = (): void => {}
  let isSettling = false

  const store = async (record: SignedRecord): Promise<readonly PeerId[]> => {
    if ((await options.validate?.(record)) === false) return []
    const stored = await request('stored', (id, now) => queries.put(id, record, now))
    return stored?.storedBy ?? []
  }
  const publications = createPublishing({ self, sign, clock, dateOf, store, isLive, publicationsMax })
  const repairAfter = (delayMs: number): void => {
    cancelRepair()
    cancelRepair = clock.after(delayMs, () => {
      isSettling = false
      publications.repair()
      repairAfter(alignedMs(repairMs))
    })
  }

  repairAfter(repairMs)
  return {
    onEvent: settle,
    put: async record => (await store(record)).length,
    async get(key) {
      if (!isRecordKey(key)) return []
      const found = await request('found', (id, now) => queries.lookup(id, key, now))
      return [...(found?.records ?? [])]
    },
    range: (prefix, countMax) => readRange(options, request, [prefix, prefix], countMax),
    between: (first, last, countMax) => readRange(options, request, [first, last], countMax),
    publish: publications.publish,
    withdraw: publications.withdraw,
    membersChanged() {
      run(queries.replicasChanged(clock.now()))
      if (isSettling) return // otherwise constant membership changes would postpone the repair forever
      isSettling = true
      repairAfter(settleMs)
    },
    close() {
      cancelRepair()
      close()
    },
  }
}

/** Matches answers to the promises that wait for them. */
function createRequests({ clock, run, openMax = 512 }: PgridRecordsOptions) {
  const open = new Map<number, Waiting>()
  let lastId = 0
  const request: Request = (kind, command) =>
    new Promise(resolve => {
      if (open.size >= openMax) return resolve(undefined)
      const id = ++lastId
      open.set(id, event => {
        assert(event === undefined || event.kind === kind, 'the answer matches the kind of the request')
        resolve(event as Parameters<typeof resolve>[0])
      })
      run(command(id, clock.now()))
    })
  return {
    request,
    settle(event: QueryEvent): void {
      if (!('id' in event)) return
      const waiting = open.get(event.id)
      open.delete(event.id)
      waiting?.(event)
    },
    close(): void {
      for (const waiting of open.values()) waiting(undefined)
      open.clear()
    },
  }
}

async function readRange(
  { clock, dateOf = oneClock, gridRangeOf, queries }: PgridRecordsOptions,
  request: Request,
  [first, last]: readonly [string, string],
  countMax: number,
): Promise<SignedRecord[]> {
  const { from } = gridRangeOf(first)
  const { to = '' } = gridRangeOf(last)
  const records: SignedRecord[] = []
  let next: GridKey | undefined = from
  for (let count = 0; count < requestsMax && next !== undefined && records.length < countMax; count++) {
    // A few records are cheapest read partition by partition; many are fastest read from all partitions at
    // once.
    const part: Parameters<Queries['range']>[1] = {
      from: next,
      to,
      countMax: Math.min(countMax, recordsPerRequestMax),
      isInOrder: countMax < recordsPerRequestMax,
    }
    const ranged = await request('ranged', (id, now) => queries.range(id, part, now))
    const isValid = ({ expiresAt, key, value }: SignedRecord): boolean =>
      (key.startsWith(last) || (key >= first && key < last)) &&
      value.length > 0 &&
      expiresAt > dateOf(clock.now())
    records.push(...(ranged?.records ?? []).filter(isValid))
    next = ranged?.next || undefined
  }
  return records.slice(0, countMax)
}
