// Copies the records of another peer before this peer takes over its position, or becomes responsible for its
// partition in addition to the own one. No peer answers for records that it does not have.
//
// One page is requested at a time. An unexpected answer, or one that does not advance, ends the copy; the next
// exchange starts it again, and records copied before are already known.

import { integerBelow, type Random } from '../../../base/random.ts'
import type { PeerId } from '../../peer-id.ts'
import type { Path } from '../path.ts'
import type { Partition, Reference } from '../view.ts'
import type { Cursor, StructureMessage } from './structure-wire.ts'

type Pulled = Extract<StructureMessage, { kind: 'pulled' }>
/** The next request. */
export type Pull = Cursor & { readonly kind: 'pull'; readonly call: number; readonly path: Path }

export class PartitionCopy {
  readonly #partition: Partition
  readonly #random: Random
  readonly #timeoutMs: number
  #asked: { pull: Pull; of: PeerId; joint: Path | undefined; endsAt: number } | undefined

  constructor(partition: Partition, random: Random, timeoutMs: number) {
    this.#partition = partition
    this.#random = random
    this.#timeoutMs = timeoutMs
  }

  get isUnderWay(): boolean {
    return this.#asked !== undefined
  }

  /** When the source peer times out. */
  get endsAt(): number {
    return this.#asked?.endsAt ?? Number.POSITIVE_INFINITY
  }

  begin({ peer, path }: Reference, now: number): Pull {
    return this.#ask(peer, path, undefined, { from: path, skip: 0 }, now)
  }

  /** Afterwards this peer is responsible for `joint`, of which the other peer has the half `path`. */
  join({ peer }: Reference, path: Path, joint: Path, now: number): Pull {
    return this.#ask(peer, path, joint, { from: path, skip: 0 }, now)
  }

  /** Returns the next request, or the new path if the copy is complete, or why it failed. */
  onPage(
    { call, self, records, isLast, from, skip }: Pulled,
    now: number,
  ): Pull | { kind: 'take'; path: Path } | 'unasked' | 'moved' {
    const queried = this.#asked
    if (queried?.pull.call !== call || queried.of !== self.peer) return 'unasked'
    this.#asked = undefined
    for (const record of records) this.#partition.put(record, now)
    const { joint, pull } = queried
    const isThere = joint === undefined ? self.path.startsWith(pull.path) : pull.path.startsWith(self.path)
    if (!isThere) return 'moved'
    if (isLast) return { kind: 'take', path: joint ?? self.path }
    if (from < pull.from || (from === pull.from && skip <= pull.skip)) return 'unasked'
    return this.#ask(self.peer, pull.path, joint, { from, skip }, now)
  }

  /** Returns the peer if it did not answer in time. */
  silent(now: number): PeerId | undefined {
    if (this.#asked === undefined || this.endsAt > now) return undefined
    const { of } = this.#asked
    this.#asked = undefined
    return of
  }

  #ask(of: PeerId, path: Path, joint: Path | undefined, cursor: Cursor, now: number): Pull {
    const pull: Pull = { kind: 'pull', call: integerBelow(this.#random, 2 ** 32), path, ...cursor }
    this.#asked = { pull, of, joint, endsAt: now + this.#timeoutMs }
    return pull
  }
}
