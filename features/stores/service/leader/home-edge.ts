// Finds the home edge of a site, which leads its stores: the one its owner names, or else that of its oldest store.

import type { Pointer } from '../../../../services/key-value/store-log.ts'
import { internalKinds, spaceOf, tenureOfSpace } from '../../../../services/key-value/value-spaces.ts'
import type { StoreContext } from './store-context.ts'

/** Returns all stores of the site that a space belongs to. */
export const storesOfSite = (space: string): string[] =>
  [undefined, ...internalKinds].map(kind => spaceOf(tenureOfSpace(space), kind))

/** Returns the homes of pointers: first the owner's latest choice, and then from the oldest store on. */
export const homesIn = (pointers: readonly Pointer[]): string[] =>
  pointers
    .toSorted(
      (a, b) =>
        (b.namedAt ?? 0) - (a.namedAt ?? 0) || a.id.foundedAt - b.id.foundedAt || a.id.nonce - b.id.nonce,
    )
    .map(({ home, members }) => home ?? members[0]!)

/**
 * Returns the edge that should lead a store, alive or not. A store that release 0.8.0 created has no home, and stays
 * with its first member. Edges must agree on its pointer and send it to each other, so none can rewrite it alone.
 */
export function homeOf({ logs, edgesOf }: StoreContext, space: string): string | undefined {
  const own = logs.of(space).pointer
  const stores = own?.index && own.home === undefined ? [space] : storesOfSite(space)
  const pointers = stores.flatMap(one => logs.of(one).pointer ?? []).filter(({ index }) => index > 0)
  return homesIn(pointers).find(peer => edgesOf(space).admitted.includes(peer))
}

/** Takes the home of `other` if the owner named it later, or if `pointer` has none. Else returns the same object. */
export function withLaterHome(pointer: Pointer, { home, namedAt }: Partial<Pointer> = {}): Pointer {
  const isLater = pointer.home === undefined ? home !== undefined : (namedAt ?? 0) > (pointer.namedAt ?? 0)
  return isLater ? { ...pointer, home, namedAt } : pointer
}

/** Returns the live edge that is likely to lead the stores of a site, or to do so when they wake. */
export function likelyLeaderOf(context: StoreContext, tenure: string): string | undefined {
  const lastLeaders = storesOfSite(tenure).map(space => context.logs.of(space).state?.vote.candidate)
  const { live } = context.edgesOf(tenure)
  const home = homeOf(context, tenure)
  const known = lastLeaders.includes(home) ? [home, ...lastLeaders] : [...lastLeaders, home]
  return known.find(peer => peer !== undefined && live.includes(peer))
}
