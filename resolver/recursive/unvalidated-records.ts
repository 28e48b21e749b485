// Answers that came along with others: the DS records of referrals and the next steps of chains of aliases. Each saves
// a question if it is needed soon. They are not validated yet.

import type { Name } from '../wire/name.ts'
import type { ZoneAnswer } from './read-zone-answer.ts'

export interface UnvalidatedAnswer {
  readonly answer: ZoneAnswer
  /** This server gave the answer. */
  readonly source: string
}

export interface UnvalidatedRecords {
  add(name: Name, type: number, hint: UnvalidatedAnswer): void
  /** Removes and returns the answer. */
  take(name: Name, type: number): UnvalidatedAnswer | undefined
}

const hintsMax = 2000
const lifeMs = 10_000

export function createUnvalidatedRecords(now: () => number): UnvalidatedRecords {
  const kept = new Map<string, { readonly hint: UnvalidatedAnswer; readonly endsAt: number }>()
  return {
    add(name, type, hint) {
      kept.set(`${type} ${name}`, { hint, endsAt: now() + lifeMs })
      if (kept.size > hintsMax) kept.delete(kept.keys().next().value!)
    },
    take(name, type) {
      const key = `${type} ${name}`
      const found = kept.get(key)
      kept.delete(key)
      return found !== undefined && found.endsAt > now() ? found.hint : undefined
    },
  }
}
