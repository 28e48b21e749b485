// The limits of a server whose connections are spread over several threads. They are counted in shared memory.

import { randomInt } from 'node:crypto'
import type { SharedCounts } from '../../../base/io/threads/joint-counts.ts'
import { SharedFairShare } from '../../../base/io/threads/joint-fair-share.ts'
import {
  ConcurrentRateLimiter,
  createSharedRates,
  type SharedRates,
} from '../../../base/limits/concurrent-rate-limiter.ts'
import { TransientMap } from '../../../base/transient-map.ts'
import type { Budgets } from '../client-limits.ts'
import { sendersMax } from '../file-sender.ts'
import type { HttpLimits } from '../http-limits.ts'

export interface SharedLimits
  extends Readonly<Record<'requests' | 'localRequests' | 'handshakes', SharedRates>> {
  readonly server: number
  readonly threadCount: number
}

export function createSharedLimits(server: number, threadCount: number): SharedLimits {
  const rates = (): SharedRates => createSharedRates(randomInt(2 ** 32))
  return { server, threadCount, requests: rates(), localRequests: rates(), handshakes: rates() }
}

export function openSharedLimits(shared: SharedLimits, counts: SharedCounts, limits: HttpLimits): Budgets {
  const { server, threadCount, requests, localRequests, handshakes } = shared
  const all = counts.keyOf(`connections ${server}`)
  return {
    requests: new ConcurrentRateLimiter(
      requests,
      limits.requestsPerClientPerS,
      limits.requestsPerClientBurst,
    ),
    localRequests: new ConcurrentRateLimiter(localRequests, limits.requestsPerLocalClientPerS),
    handshakes: new ConcurrentRateLimiter(
      handshakes,
      limits.handshakesPerClientPerS,
      limits.handshakesPerClientBurst,
    ),
    responses: new ShareWithReserve(counts, `responses ${server}`, threadCount, limits.answersMax),
    fileSenders: counts.limit('file senders', sendersMax),
    unsentBytes: new ShareWithReserve(counts, `unsent ${server}`, threadCount, limits.waitingBytesMax),
    connections: {
      add: (network, by) =>
        counts.atomically(() => {
          const key = counts.keyOf(network, all)
          counts.add(key, by)
          counts.add(all, by)
          return { all: counts.get(all), ofNetwork: counts.get(key) }
        }),
    },
  }
}

/** A sixteenth of the limit is divided among the threads, so that they need no common lock under usual load. */
class ShareWithReserve {
  readonly #open: (max: number) => SharedFairShare
  readonly #threadCount: number
  readonly #reservedBy = new TransientMap<string, number>()
  #common!: SharedFairShare
  #reserve = 0
  #reserved = 0

  constructor(counts: SharedCounts, name: string, threadCount: number, max: number) {
    this.#open = rest => new SharedFairShare(counts, name, rest)
    this.#threadCount = threadCount
    this.setMax(max)
  }

  setMax(max: number): void {
    this.#reserve = Math.floor(max / 16 / this.#threadCount)
    this.#common = this.#open(max - this.#reserve * this.#threadCount)
  }

  acquire(user: string, amount = 1): boolean {
    if (this.#reserved + amount > this.#reserve) return this.#common.acquire(user, amount)
    this.#reserved += amount
    this.#reservedBy.set(user, (this.#reservedBy.get(user) ?? 0) + amount)
    return true
  }

  release(user: string, amount = 1): void {
    const held = this.#reservedBy.get(user) ?? 0
    const own = Math.min(held, amount)
    this.#reserved -= own
    if (own === held) this.#reservedBy.delete(user)
    else this.#reservedBy.set(user, held - own)
    this.#common.release(user, amount - own)
  }
}
