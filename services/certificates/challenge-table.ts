// The values of running DNS-01 challenges (RFC 8555 §8.4). Orders write them (dns-challenges.ts), and zones read them.

import { boundedCache } from '../../base/cache-bound.ts'
import type { Name } from '../../resolver/wire/name.ts'

/** Upper bound on the duration of an order. */
const lifetimeMs = 240_000
/** One edge orders at a time. This many values fit into an answer over UDP. */
const valuesMax = 8
const namesMax = 10_000

export class ChallengeTable {
  readonly #now: () => number
  /** Challenge values by the record's parent name, then by order. */
  readonly #pending = boundedCache<Name, Map<string, { value: string; endsAt: number }>>(namesMax)

  constructor(now: () => number) {
    this.#now = now
  }

  /** Returns the TXT values at `_acme-challenge` below `parent`. */
  valuesAt(parent: Name): readonly string[] {
    const now = this.#now()
    const current = [...(this.#pending.get(parent)?.values() ?? [])].filter(({ endsAt }) => endsAt > now)
    return [...new Set(current.map(({ value }) => value))]
  }

  /** Replaces an earlier value of the same order. */
  set(parent: Name, order: string, value: string): void {
    const values = this.#pending.get(parent) ?? new Map()
    values.delete(order)
    values.set(order, { value, endsAt: this.#now() + lifetimeMs })
    if (values.size > valuesMax) values.delete(values.keys().next().value)
    this.#pending.set(parent, values)
  }
}
