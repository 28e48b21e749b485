// The query half of the P-Grid as one state machine: look-ups, puts, range queries, and synchronisation of
// replicas.
//
// Each part handles its own kinds of frames and has its own timers. The parts share the context
// (`query-context.ts`) and the table of open queries (`query-routing.ts`). Records in received frames are
// validated before; invalid ones have been removed.

import { integerBelow, type Random } from '../../../base/random.ts'
import type { PeerId } from '../../peer-id.ts'
import type { SignedRecord } from '../../records/record.ts'
import { type DateOf, oneClock } from '../../records/wall-clock.ts'
import type { StateMachine } from '../../state-machine.ts'
import type { GridKey } from '../path.ts'
import { MovedPeers } from '../structure/moved-peers.ts'
import { Reconciliation } from '../structure/reconcile.ts'
import { HotRecordCache } from './hot-record-cache.ts'
import { foundEvent, Lookups } from './lookup.ts'
import { Popularity } from './popularity.ts'
import type { QueryMessage } from './queries-wire.ts'
import { emit, type QueryContext, type QueryEffect, type QueryEvent } from './query-context.ts'
import { QueryRouter } from './query-routing.ts'
import { Ranges } from './range-query.ts'
import { RemoteQueryLimit } from './remote-query-limit.ts'
import { UpdateDistribution } from './replicate-record.ts'
import { Puts } from './store-record.ts'

export type QueriesOptions = Omit<QueryContext, 'newId' | 'remoteQueries'> & { dateOf?: DateOf }

export class Queries implements StateMachine<QueryMessage, QueryEvent> {
  readonly #router: QueryRouter
  readonly #lookups: Lookups
  readonly #puts: Puts
  readonly #ranges: Ranges
  readonly #distribution: UpdateDistribution
  readonly #reconciliation: Reconciliation
  readonly #popularity: Popularity
  readonly #cache: HotRecordCache
  readonly #movedPeers: MovedPeers
  readonly #dateOf: DateOf

  constructor(options: QueriesOptions) {
    const remoteQueries = new RemoteQueryLimit(options.tuning.openQueriesMax)
    const context = { ...options, remoteQueries, newId: () => random48(options.random) }
    const onStored = ({ key }: SignedRecord): void => this.#popularity.changed(key)
    this.#dateOf = options.dateOf ?? oneClock
    this.#cache = new HotRecordCache(options.tuning, this.#dateOf)
    this.#router = new QueryRouter(context)
    this.#popularity = new Popularity(context, this.#cache)
    this.#lookups = new Lookups(context, this.#router, this.#cache, this.#popularity)
    this.#distribution = new UpdateDistribution(context, onStored)
    this.#puts = new Puts(context, this.#router, this.#cache, this.#distribution)
    this.#ranges = new Ranges(context, this.#router)
    this.#reconciliation = new Reconciliation(context, onStored)
    this.#movedPeers = new MovedPeers(this.#lookups)
  }

  /** Ends with one `found` event with this id: `ok`, `missing`, or `unreachable`. */
  lookup(id: number, key: string, now: number): QueryEffect[] {
    return this.#do(
      this.#lookups.begin(key, now, (result, at) => [foundEvent(id, result, this.#dateOf(at))]),
      now,
    )
  }

  /**
   * Ends with one `stored` event: `ok`, `known` before, `stale` (there is a newer record), `refused` or
   * `unreachable`.
   */
  put(id: number, record: SignedRecord, now: number): QueryEffect[] {
    const begun = this.#puts.begin(record, now, ({ storedBy, outcome }) => [
      emit({ kind: 'stored', id, outcome, storedBy }),
    ])
    return this.#do(begun, now)
  }

  /**
   * Ends with one `ranged` event with at most `countMax` records (500 at most) in the order of grid keys.
   * Partitions are read all at once, or one after the other until there are enough records.
   */
  range(
    id: number,
    range: { from: GridKey; to: GridKey | ''; countMax: number; isInOrder: boolean },
    now: number,
  ): QueryEffect[] {
    const begun = this.#ranges.begin(range, now, ({ isComplete, next, partitions, records }) => [
      emit({ kind: 'ranged', id, records, next, isComplete, partitions }),
    ])
    return this.#do(begun, now)
  }

  /** Call it when members or replicas have changed. New replicas are compared immediately. */
  replicasChanged(now: number): QueryEffect[] {
    this.#reconciliation.replicasChanged(now)
    return this.wake(now)
  }

  /** Call it when the driver could not deliver a frame to this peer. */
  peerLost(peer: PeerId, now: number): QueryEffect[] {
    return this.#do(this.#router.lost(peer, now), now)
  }

  receive(message: QueryMessage, from: PeerId, now: number): QueryEffect[] {
    return this.#do(this.#received(message, from, now), now)
  }

  wake(now: number): QueryEffect[] {
    const effects = [
      ...this.#router.wake(now),
      ...this.#distribution.wake(now),
      ...this.#reconciliation.wake(now),
      ...this.#popularity.wake(now),
    ]
    return this.#do(effects, now)
  }

  wakeAt(): number {
    return Math.min(
      this.#router.wakeAt(),
      this.#distribution.wakeAt(),
      this.#reconciliation.wakeAt(),
      this.#popularity.wakeAt(),
    )
  }

  /** Counts the records that are cached for other partitions. */
  cacheUsage(): { keys: number; bytes: number } {
    return this.#cache.usage()
  }

  /** Looks up the addresses of peers that did not answer in the grid itself. */
  #do(effects: QueryEffect[], now: number): QueryEffect[] {
    const silent = effects.flatMap(effect =>
      effect.do === 'emit' && effect.event.kind === 'silent' ? [effect.event.peer] : [],
    )
    return silent.length === 0
      ? effects
      : [...effects, ...silent.flatMap(peer => this.#movedPeers.findAddress(peer, now))]
  }

  #received(message: QueryMessage, from: PeerId, now: number): QueryEffect[] {
    switch (message.kind) {
      case 'lookup':
        return this.#lookups.receive(message, from, now)
      case 'put':
        return this.#puts.receive(message, from, now)
      case 'range':
        return this.#ranges.receive(message, from, now)
      case 'answer':
        return this.#router.answered(message, from, now)
      case 'update':
        return this.#distribution.receive(message, from, now)
      case 'update-ack':
        return this.#distribution.onAck(message, from, now)
      case 'summary':
        return this.#reconciliation.onSummary(message, from, now)
      case 'items':
        return this.#reconciliation.onItems(message, from, now)
      case 'trade':
        return this.#reconciliation.onTrade(message, from, now)
      case 'copy':
        return this.#popularity.copied(message, from, now)
      case 'hits':
        this.#popularity.reported(message)
        return []
    }
  }
}

function random48(random: Random): number {
  return integerBelow(random, 2 ** 16) * 2 ** 32 + integerBelow(random, 2 ** 32)
}
