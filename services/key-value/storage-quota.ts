// How much a site may store at an edge: the sites of one owner share a quarter of its space, so that an owner of many
// sites leaves space for all others.

import { isInternalSpace, labelOfSpace } from './value-spaces.ts'

interface ShareOptions {
  /** All owners share this space. */
  readonly bytesMax: number
  readonly ownerOf: (label: string) => string | undefined
  /** Returns the sites that store something here. */
  readonly sites: () => readonly string[]
  readonly now: () => number
}

const ownersMin = 4
/** Sites are counted again after this time. */
const countMs = 10_000

/** Returns the limit for a site. */
export function createOwnerShares({ bytesMax, ownerOf, sites, now }: ShareOptions): (site: string) => number {
  let counts: ReadonlyMap<string, number> = new Map()
  let countedAt = Number.NEGATIVE_INFINITY
  const owner = (label: string): string => ownerOf(label) ?? label
  return site => {
    if (now() - countedAt >= countMs) {
      countedAt = now()
      // Each internal store has a limit of its own, and so counts as a site.
      const counted = new Set(sites().map(space => (isInternalSpace(space) ? space : labelOfSpace(space))))
      const labels = [...counted].map(labelOfSpace)
      const byOwner = Object.groupBy(labels, owner)
      counts = new Map(Object.entries(byOwner).map(([name, own]) => [name, own!.length]))
    }
    return Math.floor(bytesMax / ownersMin / (counts.get(owner(labelOfSpace(site))) ?? 1))
  }
}
