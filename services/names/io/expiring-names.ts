// Finds the names with a site or a zone whose term ends soon, for the status and the metrics.
//
// A registry can have millions of names, so it is searched once an hour, in slices. A term is at least a year, so no
// new name belongs in the list before the next search.

import { setImmediate as nextTurn } from 'node:timers/promises'
import type { EdgeStatus } from '../../../base/api/edge.ts'
import { renewalMs } from '../../../registry-contract/names/name-expiry.ts'
import type { Registry } from '../../../registry-contract/names/registry.ts'

export const searchEveryMs = 3_600_000
const listedMax = 50
const namesPerSlice = 1000

export class ExpiringNames {
  readonly #registry: Pick<Registry, 'names' | 'lookup'>
  #soonest: readonly string[] = []
  #unlisted = 0

  constructor(registry: Pick<Registry, 'names' | 'lookup'>) {
    this.#registry = registry
  }

  async search(now: number): Promise<void> {
    const found: { label: string; expiresAt: number }[] = []
    let seen = 0
    for (const name of this.#registry.names()) {
      const { label, expiresAt } = name
      const isSoon = expiresAt > now && expiresAt - now < renewalMs
      if (isSoon && (name.contenthash !== '0x' || name.zonehash !== '0x')) found.push({ label, expiresAt })
      if (++seen % namesPerSlice === 0) await nextTurn()
    }
    found.sort((a, b) => a.expiresAt - b.expiresAt)
    this.#soonest = found.slice(0, listedMax).map(({ label }) => label)
    this.#unlisted = found.length - this.#soonest.length
  }

  /** A listed name that was renewed is left out at once. */
  status(now: number): NonNullable<EdgeStatus['expiringNames']> {
    const soonest = this.#soonest.flatMap(label => {
      const expiresAt = this.#registry.lookup(label, now)?.expiresAt
      return expiresAt !== undefined && expiresAt - now < renewalMs ? [{ label, expiresAt }] : []
    })
    return { count: soonest.length + this.#unlisted, soonest }
  }
}
