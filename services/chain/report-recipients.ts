// Chooses the edges that get this edge's reports on the chain (take-turns.ts).

import type { PeerId } from '../../overlay/peer-id.ts'

type Edges = readonly { readonly peer: PeerId }[]

/** Reports go to this many edges on each side in the order of the registry. They pass on what they find. */
const neighboursPerSide = 8

export class ReportRecipients {
  readonly #self: PeerId
  #neighbours: readonly PeerId[] = []

  constructor(self: PeerId) {
    this.#self = self
  }

  /**
   * Returns the neighbours, and once more those that have left the registry. Until such an edge reads that block, it
   * keeps the leases of its stores, although no other edge accepts it as their leader. If this edge has left, its
   * former neighbours get that last report, because its turn has postponed theirs.
   */
  next(members: Edges, registered: Edges): PeerId[] {
    const hasLeft = (peer: PeerId): boolean => !registered.some(edge => edge.peer === peer)
    const former = hasLeft(this.#self) ? this.#neighbours : this.#neighbours.filter(hasLeft)
    const own = members.findIndex(({ peer }) => peer === this.#self)
    this.#neighbours = members.flatMap(({ peer }, i) => {
      const distance = Math.min(Math.abs(i - own), members.length - Math.abs(i - own))
      return own >= 0 && distance > 0 && distance <= neighboursPerSide ? peer : []
    })
    return [...this.#neighbours, ...former]
  }
}
