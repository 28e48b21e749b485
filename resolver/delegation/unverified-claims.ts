// Selects the next unverified domain to look up. Anybody can claim any domain, and each look-up costs time.
//
// Three queues take turns, so that none delays another: domains for which this edge received queries (which resolvers
// send as soon as the parent names this edge), new claims, and claims whose earlier look-up failed. Among new claims
// every owner has a turn before any owner has two, and the latest claim comes first. So 200,000 claims of one owner
// count as one ahead of the next owner, and a past flood delays no later claim. Rejected: first come, first served,
// because an attacker can fill that queue.

import { Heap } from '../../base/heap.ts'

export interface UnverifiedClaims {
  /** Adds a domain for which a query arrived, unless too many are waiting. */
  request(domain: string): void
  /** Adds a new claim of `owner`. */
  claim(domain: string, owner: string): void
  /** Schedules another look-up, not before `dueAt`. Replaces earlier schedules of the domain. */
  retry(domain: string, dueAt: number): void
  /** Returns the next domain; `isOpen` decides whether a domain still needs a look-up. */
  take(now: number, isOpen: (domain: string, dueAt?: number) => boolean): string | undefined
  /** Returns when `take` may have a domain. 0 means now. */
  dueAt(): number
}

interface Owner {
  readonly id: string
  readonly retries: string[]
  turns: number
  /** Order of the entry that counts; older entries of this owner are ignored. */
  order: number
}

const requestedMax = 256
/** Upper bound of the claim counter. 2^40 claims take 800 years at Ethereum's capacity of 42 a second. */
const turnWeight = 2 ** 40

export function createUnverifiedClaims(): UnverifiedClaims {
  const requested = new Set<string>()
  const owners = new Map<string, Owner>()
  /** Owners are ordered by their number of turns, then the latest first. */
  const turns = new Heap<Owner>()
  const retries = new Heap<string>()
  let sequence = 0
  let lane = 0

  const enqueue = (owner: Owner): void => {
    owner.order = owner.turns * turnWeight - sequence++
    turns.push(owner.order, owner)
  }
  const lanes = [
    function takeRequested(_now: number, isOpen: (domain: string) => boolean): string | undefined {
      for (const domain of requested) {
        requested.delete(domain)
        if (isOpen(domain)) return domain
      }
      return undefined
    },
    function takeNew(_now: number, isOpen: (domain: string, dueAt?: number) => boolean): string | undefined {
      for (let first = turns.peek(); first !== undefined; first = turns.peek()) {
        turns.pop()
        const owner = first.item
        if (first.order !== owner.order) continue
        let domain = owner.retries.pop()
        while (domain !== undefined && !isOpen(domain, 0)) domain = owner.retries.pop()
        owner.turns++
        if (owner.retries.length > 0) enqueue(owner)
        else owners.delete(owner.id)
        if (domain !== undefined) return domain
      }
      return undefined
    },
    function takeRetry(now: number, isOpen: (domain: string, dueAt?: number) => boolean): string | undefined {
      for (let first = retries.peek(); first !== undefined && first.order <= now; first = retries.peek()) {
        retries.pop()
        if (isOpen(first.item, first.order)) return first.item
      }
      return undefined
    },
  ]

  return {
    request(domain) {
      if (requested.size < requestedMax) requested.add(domain)
    },
    claim(domain, id) {
      const known = owners.get(id)
      // An array literal takes a fifth of the memory of an empty array that grows. In a flood most owners have one
      // claim.
      const owner = known ?? { id, retries: [domain], turns: 0, order: 0 }
      if (known === undefined) owners.set(id, owner)
      else known.retries.push(domain)
      if (owner !== turns.peek()?.item) enqueue(owner)
    },
    retry: (domain, dueAt) => retries.push(dueAt, domain),
    take(now, isOpen) {
      for (let i = 0; i < lanes.length; i++) {
        const domain = lanes[lane]!(now, isOpen)
        lane = (lane + 1) % lanes.length
        if (domain !== undefined) return domain
      }
      return undefined
    },
    dueAt: () =>
      requested.size > 0 || owners.size > 0 ? 0 : (retries.peek()?.order ?? Number.POSITIVE_INFINITY),
  }
}
