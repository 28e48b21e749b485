// Divides the memory of one cache among many sites: a store for each, with a common limit.
//
// Keys of different sites can never collide. A site may use all free memory; when the limit is reached, the largest
// store evicts (max-min fairness). A site that fills the cache therefore evicts its own responses, not those of small
// sites.

import { createStore, type Store } from './response-store.ts'

const empty = createStore(0)

export function createSiteStores(bytesMax: number): (site: string) => Store {
  const stores = new Map<string, Store>()
  let total = 0
  /** Empty stores are deleted, because anybody can request any number of sites. */
  const change = (site: string, store: Store, action: () => void): void => {
    const before = store.usage().bytes
    action()
    const { entries, bytes } = store.usage()
    total += bytes - before
    if (entries === 0) stores.delete(site)
    else stores.set(site, store)
  }
  const makeRoom = (): void => {
    while (total > bytesMax) {
      const [site, store] = [...stores].reduce((most, one) =>
        one[1].usage().bytes > most[1].usage().bytes ? one : most,
      )
      change(site, store, () => store.shrink(store.usage().bytes - (total - bytesMax)))
    }
  }
  return site => {
    const now = (): Store => stores.get(site) ?? empty
    return {
      find: (key, request) => now().find(key, request),
      has: key => now().has(key),
      hasSlices: () => now().hasSlices(),
      put(key, stored) {
        const store = stores.get(site) ?? createStore(bytesMax)
        change(site, store, () => store.put(key, stored))
        makeRoom()
      },
      remove: key => change(site, now(), () => now().remove(key)),
      purge: isPurged => change(site, now(), () => now().purge(isPurged)),
      shrink: bytesLeft => change(site, now(), () => now().shrink(bytesLeft)),
      flightKey: (key, request) => now().flightKey(key, request),
      usage: () => now().usage(),
    }
  }
}
