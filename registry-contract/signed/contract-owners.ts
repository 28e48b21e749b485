// Checks the signatures of owners that are contracts (ERC-1271).
//
// Anybody can send a wrong signature, and each check is a request to a provider. So checks are limited for each client
// and for the edge, and an owner that turned out to have no code is not asked again for a while.

import { hash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { boundedCache } from '../../base/cache-bound.ts'
import { Fault } from '../../base/fault.ts'
import { RateLimiter } from '../../base/limits/rate-limiter.ts'
import { TokenBucket } from '../../base/limits/token-bucket.ts'
import { type CallView, isSignedBy } from './contract-signature.ts'

/** How long a signer keeps access after being removed from a contract. */
const acceptedMs = 5000
const withoutCodeMs = 300_000
const checksPerS = { client: 1 / 600, edge: 1 / 120 }
const burst = { client: 20, edge: 100 }

export class ContractOwners {
  readonly #callView: CallView
  readonly #now: () => number
  readonly #accepted = new LRUCache<string, true>({ max: 1000, ttl: acceptedMs })
  readonly #withoutCode = boundedCache<string, true>(10_000, { ttl: withoutCodeMs })
  readonly #clients = new RateLimiter({ perS: checksPerS.client, burst: burst.client, clientsMax: 1000 })
  readonly #all: TokenBucket

  constructor(callView: CallView, now: () => number) {
    this.#callView = callView
    this.#now = now
    this.#all = new TokenBucket(checksPerS.edge, now(), burst.edge)
  }

  /** Faults: net/limited, chain/unreachable. */
  async hasSigned(owner: string, text: string, signature: string, client: string): Promise<boolean> {
    const key = hash('sha256', `${owner} ${signature} ${text}`)
    if (this.#accepted.has(key)) return true
    if (this.#withoutCode.has(owner)) return false
    const isValid = await isSignedBy(owner, text, signature, async call => {
      if (!this.#clients.take(client, this.#now()) || !this.#all.take(this.#now()))
        throw new Fault('net/limited', 'this edge has checked too many wrong signatures for contracts')
      const result = await this.#callView(call)
      if (result === '0x') this.#withoutCode.set(owner, true)
      return result
    })
    if (!isValid) return false
    this.#accepted.set(key, true)
    this.#clients.charge(client, -1)
    this.#all.refund(1)
    return true
  }
}
