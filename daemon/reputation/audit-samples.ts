// Selects blocks for audits: small ones of sites that the audited edge is responsible for, or says that it has.

import type { CID } from 'multiformats/cid'
import { realRandom } from '../../base/io/secure-random.ts'
import { runInSlices } from '../../base/io/yield.ts'
import { integerBelow, shuffle } from '../../base/random.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { decodeNode } from '../../content/dag/decode-node.ts'
import type { ContentPart } from '../content/content.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { Network } from '../live-network.ts'

/** A turn reads this many roots, and looks up the providers of some of them. */
const rootsTriedMax = 200
const lookupsMax = 10
/** To find out who is responsible for a root takes one hash for each edge. */
const hashesMax = 20_000
/** Reading so many roots takes less than a millisecond. */
const skippedMax = 10_000
const smallBytes = 64 * 1024

export type Sample = { readonly root: CID; readonly cids: readonly [CID, ...CID[]] }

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
  /** Picks small blocks of any site, and the holder whose last audit is the oldest. */
  any(
    auditedAt: (edge: LiveEdge) => number,
  ): Promise<{ readonly edge: LiveEdge; readonly sample: Sample } | undefined>
  /** Picks small blocks that `edge` must have. */
  of(edge: LiveEdge): Promise<Sample | undefined>
}

export function createSampler(
  network: Network,
  blocks: ContentPart['blocks'],
  replicas: number,
  signal: AbortSignal,
): Sampler {
  const { peer: self } = network.overlay
  const sampleOf = async (site: string): Promise<Sample> => {
    const root = parseCid(site)
    const bytes = await blocks.get(root, { signal })
    const small = decodeNode(root, bytes).links.filter(({ totalBytes }) => totalBytes <= smallBytes)
    return { root, cids: [root, ...small.map(({ cid }) => cid)] }
  }
  return {
    async any(auditedAt) {
      const [root] = shuffle(realRandom, someRoots(network.named))
      if (root === undefined) return undefined
      const others = (await network.providers(root)).filter(({ peer }) => peer !== self)
      const [edge] = shuffle(realRandom, others).sort((a, b) => auditedAt(a) - auditedAt(b))
      return edge && { edge, sample: await sampleOf(root) }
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
      if (assigned !== undefined) return sampleOf(assigned)
      for (const root of roots.slice(0, lookupsMax))
        if ((await network.providers(root)).some(isIt)) return sampleOf(root)
      return undefined
    },
  }
}
