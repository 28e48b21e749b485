// Selects sites for audits: those that the audited edge is responsible for, or says that it has.

import type { CID } from 'multiformats/cid'
import { realRandom } from '../../base/io/secure-random.ts'
import { runInSlices } from '../../base/io/yield.ts'
import { integerBelow, shuffle } from '../../base/random.ts'
import { parseCid } from '../../content/dag/cid.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { Network } from '../live-network.ts'

/** A turn reads this many roots, and looks up the providers of some of them. */
const rootsTriedMax = 200
const lookupsMax = 10
/** To find out who is responsible for a root takes one hash for each edge. */
const hashesMax = 20_000
/** Few enough to read in under a millisecond. */
const skippedMax = 10_000

export interface Sample {
  readonly edge: LiveEdge
  readonly root: CID
  /** Edges that audit, for each edge that stores a site; at least 1. */
  readonly auditorsPerHolder: number
}

/** Returns up to `rootsTriedMax` consecutive roots from a random position. */
function someRoots(roots: Iterable<string>): string[] {
  const skipped = integerBelow(realRandom, skippedMax)
  const some: string[] = []
  let place = 0
  for (const root of roots) {
    some[place++ % rootsTriedMax] = root
    if (place === skipped + rootsTriedMax) break
  }
  return some
}

export interface Sampler {
  /** Picks any site, and the holder whose data was verified longest ago. */
  any(checkedAt: (edge: LiveEdge) => number): Promise<Sample | undefined>
  /** Picks a root that `edge` must have. */
  of(edge: LiveEdge): Promise<CID | undefined>
}

export function createSampler(network: Network, replicas: number): Sampler {
  const { peer: self } = network.overlay
  return {
    async any(checkedAt) {
      const roots = shuffle(realRandom, someRoots(network.named))
      if (roots[0] === undefined) return undefined
      const holders = await network.providers(roots[0])
      const others = holders.filter(({ peer }) => peer !== self)
      const [edge] = shuffle(realRandom, others).sort((a, b) => checkedAt(a) - checkedAt(b))
      const auditorsPerHolder = Math.max(1, network.members().length / (holders.length * roots.length))
      return edge && { edge, root: parseCid(roots[0]), auditorsPerHolder }
    },
    async of(edge) {
      const isIt = ({ peer }: LiveEdge): boolean => peer === edge.peer
      const roots = shuffle(realRandom, someRoots(network.named))
      const triedMax = Math.ceil(hashesMax / network.members().length)
      function* findAssigned() {
        for (const root of roots.slice(0, triedMax)) {
          if (network.responsibleEdges(root, replicas).some(isIt)) return root
          yield
        }
        return undefined
      }
      const assigned = await runInSlices(findAssigned())
      if (assigned !== undefined) return parseCid(assigned)
      for (const root of roots.slice(0, lookupsMax))
        if ((await network.providers(root)).some(isIt)) return parseCid(root)
      return undefined
    },
  }
}
