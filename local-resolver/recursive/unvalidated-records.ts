// Answers that came along with others: the DS records of referrals and the next steps of chains of aliases. Each saves
// a question if it is needed soon. They are not validated yet.

import { boundedCache } from '../../base/cache-bound.ts'
import type { Name } from '../../resolver/wire/name.ts'
import type { ZoneAnswer } from './read-zone-answer.ts'

export interface UnvalidatedAnswer {
  readonly answer: ZoneAnswer
  /** Server that answered. */
  readonly source: string
}

const hintsMax = 2000
const lifeMs = 10_000

export class UnvalidatedRecords {
  readonly #kept = boundedCache<string, { readonly hint: UnvalidatedAnswer; readonly endsAt: number }>(
    hintsMax,
  )
  readonly #now: () => number

  constructor(now: () => number) {
    this.#now = now
  }

  add(name: Name, type: number, hint: UnvalidatedAnswer): void {
    this.#kept.set(`${type} ${name}`, { hint, endsAt: this.#now() + lifeMs })
  }

  /** Removes and returns the answer. */
  take(name: Name, type: number): UnvalidatedAnswer | undefined {
    const key = `${type} ${name}`
    const found = this.#kept.peek(key)
    this.#kept.delete(key)
    return found !== undefined && found.endsAt > this.#now() ? found.hint : undefined
  }

  clear(): void {
    this.#kept.clear()
  }
}
