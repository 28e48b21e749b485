// The interface through which this folder learns who provides a site, and a cache of recent answers.
//
// Providers are looked up once for a site, not for each block: a provider of the root nearly always has the rest. An
// answer is current for a short time, since providers change within seconds. After that it is still returned at once
// and refreshed in the background: an outdated list costs a detour, a lookup costs every visitor a round trip or two. A
// caller whose providers all failed requests a fresh answer. Each answer also includes recently listed providers:
// while several edges are down, the record of a live provider may be unavailable.

import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import { formatCid } from '../dag/cid.ts'

export type Provider = {
  /** Key for the peer's statistics. */
  readonly id: string
  readonly host: string
  readonly port: number
  /** Measured or predicted. */
  readonly rttMs?: number
  /** False for a peer that is still fetching the site. It may lack a block, and is queried after the others. */
  readonly isComplete?: boolean
  /** Divisor of the expected delivery time, from 0 to 1. Load and a bad reputation lower it. */
  readonly trust?: number
  /** Whether the peer is responsible for the site, and so is asked to fetch blocks that it lacks. */
  readonly fetches?: boolean
}

export type Providers = {
  /** Returns the peers that announce the canonical root `cid`, nearest first. */
  find(cid: string): Promise<readonly Provider[]>
  /** Returns the responsible edges that precede this edge, or all of them if this edge is not responsible. */
  responsible?(cid: string): readonly Provider[]
}

export type ProviderCache = {
  /** `fresh` ignores the cache. A failed lookup counts as an empty answer. */
  find(root: CID, now: number, fresh: boolean): Promise<readonly Provider[]>
}

/** Maximum age of a stale list that is still returned. */
const oldMsMax = 600_000
/** Time for membership and records to converge after failures. */
const listedMs = 60_000
const providersMax = 32
const rootsMax = 1000

type Known = {
  lookedUpAt: number
  readonly foundAt: number
  readonly answer: Promise<readonly Provider[]>
  /** Recently listed providers, with the time of their last listing. */
  readonly listed: Map<string, { readonly provider: Provider; readonly at: number }>
}

export function createProviderCache(providers: Providers, options: { freshMs: number }): ProviderCache {
  const answers = new LRUCache<string, Known>({ max: rootsMax })
  const start = (key: string, now: number): Promise<readonly Provider[]> => {
    const listed = answers.get(key)?.listed ?? new Map()
    const answer = lookup(providers, key).then(found => withFormer(found, listed, now))
    answers.set(key, { lookedUpAt: now, foundAt: now, answer, listed })
    return answer
  }
  /** An empty answer does not replace an old list, whose providers may still be alive. */
  const renew = async (key: string, known: Known, now: number): Promise<void> => {
    known.lookedUpAt = now
    const found = await lookup(providers, key)
    if (found.length === 0 || answers.get(key) !== known) return
    const { listed } = known
    const answer = Promise.resolve(withFormer(found, listed, now))
    answers.set(key, { lookedUpAt: now, foundAt: now, answer, listed })
  }
  return {
    async find(root, now, fresh) {
      const key = formatCid(root)
      const known = answers.get(key)
      if (known === undefined || fresh || now - known.foundAt > oldMsMax) return start(key, now)
      if (now - known.lookedUpAt < options.freshMs) return known.answer
      const old = await known.answer
      if (old.length === 0) return start(key, now)
      if (now - known.lookedUpAt >= options.freshMs) void renew(key, known, now)
      return old
    },
  }
}

async function lookup(providers: Providers, key: string): Promise<readonly Provider[]> {
  try {
    return (await providers.find(key)).slice(0, providersMax)
  } catch {
    return []
  }
}

/** Returns `found`, then the other recently listed providers as incomplete ones. Updates `listed`. */
function withFormer(found: readonly Provider[], listed: Known['listed'], now: number): readonly Provider[] {
  for (const [id, { at }] of listed) if (now - at > listedMs) listed.delete(id)
  for (const provider of found) {
    listed.delete(provider.id)
    listed.set(provider.id, { provider, at: now })
    if (listed.size > 2 * providersMax) listed.delete(listed.keys().next().value!)
  }
  const ids = new Set(found.map(({ id }) => id))
  const former = [...listed.values()].filter(({ provider }) => !ids.has(provider.id)).slice(-providersMax)
  return [...found, ...former.map(({ provider }) => ({ ...provider, isComplete: false }))].slice(
    0,
    providersMax,
  )
}
