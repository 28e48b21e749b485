// When this edge last accepted each key, for `inxt key list`.

import * as v from 'valibot'
import { boundedCache } from '../../base/cache-bound.ts'
import { wholeNumber } from '../../base/schema.ts'
import type { Roster } from '../../registry-contract/names/roster.ts'

export const savedUse = v.object({ owner: v.string(), key: v.string(), at: wholeNumber })

type Use = v.InferOutput<typeof savedUse>

const usesMax = 5000

export class KeyUses {
  readonly #uses = boundedCache<string, Use>(usesMax)
  readonly #date: () => number
  /** Whether a key was used since the last `save`. */
  isChanged = false

  constructor(date: () => number, restored: readonly Use[] = []) {
    this.#date = date
    for (const use of restored) this.#uses.set(use.owner + use.key, use)
  }

  /** `owner` is that of the site or the domain, which decides who may learn of the use. */
  note(owner: string, key: string): void {
    this.#uses.set(owner + key, { owner, key, at: Math.floor(this.#date()) })
    this.isChanged = true
  }

  /** Returns the last use of each key for the wanted owners. */
  last(isWanted: (owner: string) => boolean): { key: string; at: number }[] {
    const wanted = this.#oldestFirst().filter(({ owner }) => isWanted(owner))
    return [...new Map(wanted.map(({ key, at }) => [key, { key, at }])).values()]
  }

  save(): Use[] {
    this.isChanged = false
    return this.#oldestFirst()
  }

  #oldestFirst(): Use[] {
    return [...this.#uses.rvalues()] as Use[]
  }
}

/** Returns the keys that colleagues made only for sites that a member or key with named sites does not have. */
export function keysOfOtherSites(roster: Roster, account: string): Set<string> {
  const { sites = 'all' } = roster.member(account) ?? roster.key(account) ?? {}
  if (sites === 'all') return new Set()
  const own = new Set(sites)
  const keys = [
    ...roster.keys().filter(key => key.domains.length === 0),
    ...roster.deployKeys().map(key => ({ ...key, sites: [key.label] })),
  ]
  const hidden = new Set(keys.map(key => key.account))
  for (const key of keys) {
    const isOwn = roster.memberOf(key.sponsor) === roster.memberOf(account)
    if (isOwn || key.sites === 'all' || key.sites.some(label => own.has(label))) hidden.delete(key.account)
  }
  return hidden
}
