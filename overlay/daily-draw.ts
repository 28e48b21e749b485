// The daily draw, which decides who audits and measures whom.
//
// Keys are free, so an order that depends on keys alone can be chosen by trying keys. The draw therefore depends on the
// hash of a block, and only edges that were registered before that block take part.

import { rendezvous } from '../base/rendezvous-hash.ts'
import type { PeerId } from './peer-id.ts'

export interface Draw {
  /** A block hash. */
  readonly seed: string
  /** Edges that were registered before the seed was known. */
  readonly entrants: ReadonlySet<PeerId>
}

/** An edge uses this until it has read the chain. */
export const noDraw: Draw = { seed: '', entrants: new Set() }

/** Shuffles the entrants among `edges`. Newer edges follow only if there are fewer than `countMin` entrants. */
export function drawOrder(draw: Draw, purpose: string, edges: readonly PeerId[], countMin: number): PeerId[] {
  const shuffled = (isEntrant: boolean): PeerId[] => {
    const part = edges.filter(edge => draw.entrants.has(edge) === isEntrant)
    return rendezvous(`${purpose}/${draw.seed}`, part, part.length)
  }
  const entrants = shuffled(true)
  return entrants.length >= countMin ? entrants : [...entrants, ...shuffled(false)]
}
