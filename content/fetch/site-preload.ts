// Fetches the files that a page is likely to need, while the page travels to the first visitor of a site.
//
// A browser requests them all at once, so each would need a new connection to the provider, in TCP slow start. Here
// each level of folders is one batch on the warm connection. Of a folder or file that exceeds the budget, only the node
// is fetched: a guess among a thousand pictures is no use.

import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import { listedMax } from '../../base/api/peers.ts'
import type { Clock } from '../../base/io/clock.ts'
import type { Block } from '../dag/block.ts'
import { listBytesMax } from '../dag/block-batch-car.ts'
import { formatCid, rawCodec } from '../dag/cid.ts'
import { type Link, linksOf } from '../dag/decode-node.ts'
import type { Delivery } from './car-streams.ts'

interface PreloadOptions {
  readonly clock: Clock
  /** Longest wait of a visitor for a block that others precede. */
  readonly hedgeMs: number
  /** Without it, nothing is preloaded. */
  readonly mayPreload?: (root: CID, cid: CID) => boolean
  readonly local: (cid: CID) => Promise<Uint8Array | undefined>
  readonly batch: (root: CID, cids: readonly CID[]) => AsyncIterable<Delivery>
  readonly keep: (block: Delivery) => Promise<unknown>
}

/** Blocks of a site that are about to arrive. */
type Arrivals = Map<string, PromiseWithResolvers<void>>

const runningMax = 4
/** Other pages, and source maps. */
const unneeded = /\.(html|map)$/
/** A link to a node does not tell the size of the node itself. */
const leafBytes = ({ cid, totalBytes }: Link): number => (cid.code === rawCodec ? totalBytes : 0)
/** Style sheets and scripts block rendering. */
const rank = (link: Link): number => (/\.(css|m?js)$/.test(link.name) ? 0 : listBytesMax) + leafBytes(link)

export function createSitePreload({ clock, hedgeMs, mayPreload, local, batch, keep }: PreloadOptions) {
  const started = new LRUCache<string, true>({ max: 1000 })
  const running = new Map<string, Arrivals>()

  const run = async (root: CID, arrivals: Arrivals): Promise<void> => {
    const queue: Link[] = []
    let plannedBytes = 0
    let receivedBytes = 0
    const arrived = async ({ cid, bytes }: Block): Promise<void> => {
      const links = linksOf(cid, bytes).filter(({ name }) => !unneeded.test(name))
      const total = links.reduce((sum, link) => sum + leafBytes(link), plannedBytes)
      if (total <= listBytesMax && arrivals.size + links.length <= listedMax) {
        plannedBytes = total
        for (const link of links) await plan(link)
      }
      arrivals.get(formatCid(cid))?.resolve()
    }
    const plan = async (link: Link): Promise<void> => {
      const { cid } = link
      if (arrivals.size === listedMax || arrivals.has(formatCid(cid)) || !mayPreload?.(root, cid)) return
      arrivals.set(formatCid(cid), Promise.withResolvers())
      const bytes = await local(cid)
      if (bytes === undefined) queue.push(link)
      else await arrived({ cid, bytes })
    }
    await plan({ cid: root, name: '', totalBytes: 0 })
    while (queue.length > 0) {
      queue.sort((a, b) => rank(a) - rank(b))
      const cids = queue.splice(0).map(({ cid }) => cid)
      for await (const block of batch(root, cids)) {
        // The sizes in links are only claims.
        receivedBytes += block.bytes.length
        if (receivedBytes > listBytesMax) return
        await keep(block)
        await arrived(block)
      }
    }
  }

  return {
    /** Preloads each version of a site once. */
    async start(root: CID): Promise<void> {
      const site = formatCid(root)
      if (started.has(site) || running.size === runningMax) return
      const arrivals: Arrivals = new Map()
      started.set(site, true)
      running.set(site, arrivals)
      // Visitors fetch what is missing, and meet the same error if it matters to them.
      await run(root, arrivals).catch(() => {})
      running.delete(site)
      for (const { resolve } of arrivals.values()) resolve()
    },
    /** Resolves when a block has arrived, or should be requested separately. */
    wait(root: CID, cid: CID): Promise<void> | undefined {
      const arrival = running.get(formatCid(root))?.get(formatCid(cid))
      return arrival?.promise.then(clock.after(hedgeMs, arrival.resolve))
    },
  }
}
