// The sites that an edge leaves because too few peers to be believed say that they have changed.
//
// Nothing distinguishes the only edge with a working endpoint from a dishonest one on a chain that has stopped. The
// honest one usually names few sites, and the limits keep the dishonest one from taking over the network.

import type { Registry } from '../../registry-contract/names/registry.ts'

const known = { max: 16, shareMax: 0.25 }
/** Leaving a name that the edge does not know takes nothing from visitors, so this only bounds the list. */
const unknownMax = 256

/** Returns `sites` with as many of `claimed` as the limits allow. */
export function withDisputed(
  sites: readonly string[],
  claimed: readonly string[],
  registry: Pick<Registry, 'nameCount' | 'withoutProof'>,
): string[] {
  const all = [...new Set([...sites, ...claimed])]
  const isKnown = (label: string): boolean => registry.withoutProof(label) !== undefined
  const knownMax = Math.min(known.max, Math.ceil(known.shareMax * registry.nameCount()))
  return [
    ...all.filter(isKnown).slice(0, knownMax),
    ...all.filter(label => !isKnown(label)).slice(0, unknownMax),
  ]
}
