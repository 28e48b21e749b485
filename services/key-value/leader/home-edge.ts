// Finds the home edge of a site, which leads its stores (docs/operating/continents.md).

import { internalKinds, spaceOf, tenureOfSpace } from '../value-spaces.ts'
import type { StoreContext } from './store-context.ts'

/** Returns all stores of the site that a space belongs to. */
export const storesOfSite = (space: string): string[] =>
  [undefined, ...internalKinds].map(kind => spaceOf(tenureOfSpace(space), kind))

/** Returns the live edge that is likely to lead the stores of a site, or to do so when they wake. */
export function likelyLeaderOf({ logs, edgesOf }: StoreContext, tenure: string): string | undefined {
  const { live } = edgesOf(tenure)
  return storesOfSite(tenure)
    .flatMap(space => [logs.of(space).state?.vote.candidate, logs.of(space).pointer?.members[0]])
    .find(peer => peer !== undefined && live.includes(peer))
}
