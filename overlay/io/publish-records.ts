// Publishes this peer's own records, renews them before they expire, and stores them again when a responsible
// node disappears.
//
// Replicas synchronise among themselves. A record is therefore stored once and left alone until half of its
// lifetime is over, or until a responsible node that acknowledged it is no longer live, because other nodes may
// answer for the key then.

import { assert, Fault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'
import type { PeerId } from '../peer-id.ts'
import { isRecordKey, type SignedRecord, signRecord, valueBytesMax } from '../records/record.ts'
import type { DateOf } from '../records/wall-clock.ts'
import type { Sign } from '../signature.ts'

export type PublishingOptions = {
  self: PeerId
  sign: Sign
  clock: Pick<Clock, 'now'>
  dateOf: DateOf
  /**
   * Returns the peers that acknowledged the record; none if nobody was reached or accepted it. Never rejects.
   */
  store: (record: SignedRecord) => Promise<readonly PeerId[]>
  isLive: (peer: PeerId) => boolean
  /** Maximum number of keys that this peer publishes. */
  publicationsMax: number
}

export type Publishing = {
  publish(key: string, value: Uint8Array, ttlMs: number): Promise<number>
  withdraw(key: string): Promise<number>
  /**
   * Renews records past half of their lifetime, stores records again that lost a responsible node, and drops
   * expired withdrawals.
   */
  repair(): void
}

type Publication = { record: SignedRecord; ttlMs: number; storedBy: readonly PeerId[]; isBusy: boolean }

/** Records stored by one repair; the others follow with the next one. */
const repairsMax = 64

export function createPublishing(options: PublishingOptions): Publishing {
  const { clock, dateOf, isLive, publicationsMax, self, sign, store } = options
  const published = new Map<string, Publication>()

  const distribute = async (publication: Publication): Promise<number> => {
    publication.isBusy = true
    publication.storedBy = await store(publication.record)
    publication.isBusy = false
    return publication.storedBy.length
  }
  const update = (key: string, value: Uint8Array, ttlMs: number): Promise<number> => {
    const date = Math.floor(dateOf(clock.now()))
    const sequence = Math.max(date, (published.get(key)?.record.sequence ?? 0) + 1)
    const record = signRecord({ key, value, publisher: self, sequence, expiresAt: date + ttlMs }, sign)
    const publication = { record, ttlMs, storedBy: [], isBusy: false }
    published.set(key, publication)
    return distribute(publication)
  }
  const isDue = ({ storedBy, isBusy }: Publication): boolean =>
    !isBusy && (storedBy.length === 0 || storedBy.some(peer => peer !== self && !isLive(peer)))
  return {
    async publish(key, value, ttlMs) {
      assert(isRecordKey(key), 'a record key is printable ASCII of 1 to 256 characters')
      assert(value.length > 0 && value.length <= valueBytesMax, 'the value is within its bounds')
      assert(Number.isInteger(ttlMs) && ttlMs > 0, 'the lifetime is a whole number of ms')
      if (!published.has(key) && published.size >= publicationsMax)
        throw new Fault(
          'bytes/too-large',
          `this peer already publishes ${publicationsMax} keys, which is the maximum`,
        )
      return update(key, value, ttlMs)
    },
    async withdraw(key) {
      const publication = published.get(key)
      return publication && publication.record.value.length > 0
        ? update(key, new Uint8Array(0), publication.ttlMs)
        : 0
    },
    repair() {
      const date = dateOf(clock.now())
      let repairs = 0
      for (const [key, publication] of published) {
        const { ttlMs, record } = publication
        const isWithdrawn = record.value.length === 0
        const leftMs = record.expiresAt - date
        // More than a whole lifetime is left if the clock was set back; other peers reject such an expiry.
        const isOld = !isWithdrawn && (leftMs < ttlMs / 2 || leftMs > ttlMs)
        if (isWithdrawn && leftMs <= 0) published.delete(key)
        else if ((isOld || isDue(publication)) && repairs++ < repairsMax)
          void (isOld ? update(key, record.value, ttlMs) : distribute(publication))
      }
    },
  }
}
