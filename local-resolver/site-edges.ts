// Chooses the edges for a site among those near this machine, by the verdict that the name servers use too.

import { LRUCache } from 'lru-cache'
import type { Random } from '../base/random.ts'
import type { Shares } from '../client/checks/named-edges.ts'

interface Addressed {
  readonly address: string
}

export interface SiteEdgesOptions<Edge> {
  /** Returns the edges that accept connections, the nearest first. */
  readonly near: () => readonly Edge[]
  /** Returns the registered edges, of which only a sample is measured. */
  readonly all: () => readonly Edge[]
  /** Never rejects because of an edge. */
  readonly ask: (label: string) => Promise<Shares>
  readonly now: () => number
  readonly random: Random
}

type Known = { shares: Shares; at: number; asking?: Promise<void> | undefined }

const sitesMax = 1000
/** Age after which shares are refreshed in the background. Past `usableMs`, they are refreshed before answering. */
const freshMs = 5000
const usableMs = 20_000

export class SiteEdges<Edge extends Addressed> {
  readonly #options: SiteEdgesOptions<Edge>
  readonly #sites = new LRUCache<string, Known>({ max: sitesMax })

  constructor(options: SiteEdgesOptions<Edge>) {
    this.#options = options
  }

  async load(label: string): Promise<void> {
    const { ask, now } = this.#options
    const known: Known = this.#sites.get(label) ?? { shares: new Map(), at: Number.NEGATIVE_INFINITY }
    this.#sites.set(label, known)
    const ageMs = now() - known.at
    if (ageMs < freshMs) return
    known.asking ??= ask(label).then(shares => {
      if (shares.size > 0) known.shares = shares
      known.at = now()
      known.asking = undefined
    })
    if (ageMs >= usableMs) await known.asking
  }

  /** Returns the edges for one answer, the nearest first. Without a verdict, these are all near edges. */
  of(label: string): readonly Edge[] {
    const { near, all, random } = this.#options
    const shares = this.#sites.get(label)?.shares
    if (shares === undefined || shares.size === 0) return near()
    const shareOf = ({ address }: Edge): number => shares.get(address) ?? 0
    const measured = near().filter(edge => shareOf(edge) > 0)
    const named = measured.length > 0 ? measured : all().filter(edge => shareOf(edge) > 0)
    const threshold = random.next() * Math.max(...named.map(shareOf))
    return named.filter(edge => shareOf(edge) >= threshold)
  }
}
