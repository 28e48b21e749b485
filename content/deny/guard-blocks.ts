// Keeps denied blocks from being read, fetched or stored, and deletes those that are stored already.

import type { CID } from 'multiformats/cid'
import { Fault, withoutFault } from '../../base/fault.ts'
import { dagPbCodec, formatCid, parseCid } from '../dag/cid.ts'
import { walk } from '../dag/walk-blocks.ts'
import type { PinnedSites } from '../replication/pinned-sites.ts'
import type { BlockStore } from '../store/block-store.ts'
import type { Blocks } from '../store/get-block.ts'
import type { DeniedContent } from './denied-content.ts'
import type { DenyChecks } from './deny-checks.ts'

export const deniedFault = (what: string): Fault =>
  new Fault('content/denied', `${what} is on the deny list of this edge`)

/** Guards writes, because a provider sends all blocks of a path, including unrequested ones. */
export function guardStore<Store extends BlockStore>(store: Store, denied: DeniedContent): Store {
  const put: BlockStore['put'] = (block, isCommon) =>
    denied.hasBlock(block.cid)
      ? Promise.reject(deniedFault(formatCid(block.cid)))
      : store.put(block, isCommon)
  return { ...store, put }
}

/** `onDenied` is called with each denied block that a visitor asks for. */
export function guardBlocks(blocks: Blocks, denied: DeniedContent, onDenied: (cid: CID) => void): Blocks {
  const refuse = (cid: CID, root = cid): Promise<never> | undefined => {
    if (denied.isEmpty) return undefined
    if (denied.hasRoot(formatCid(root))) return Promise.reject(deniedFault(formatCid(root)))
    if (!denied.hasBlock(cid)) return undefined
    onDenied(cid)
    return Promise.reject(deniedFault(formatCid(cid)))
  }
  return {
    ...blocks,
    get: (cid, context) => refuse(cid, context?.root) ?? blocks.get(cid, context),
    getOfSite: (cid, request) => refuse(cid, request.root) ?? blocks.getOfSite(cid, request),
    ...guardFiles(blocks, denied),
    local: cid => (denied.hasBlock(cid) ? Promise.resolve(undefined) : blocks.local(cid)),
  }
}

type DiskReads = Pick<Blocks, 'file' | 'fromDisk'>

/** Leaves denied blocks to `get`, which refuses them. */
export function guardFiles(blocks: DiskReads, denied: DenyChecks): DiskReads {
  return {
    file: cid => (denied.hasBlock(cid) ? undefined : blocks.file(cid)),
    fromDisk: (cid, root) =>
      !denied.isEmpty && (denied.hasRoot(root) || denied.hasBlock(parseCid(cid)))
        ? undefined
        : blocks.fromDisk(cid, root),
  }
}

export interface Storage {
  readonly store: BlockStore & { pinnedBy(cid: CID): readonly CID[] }
  /** Unguarded access, because the links of a denied block must be read. */
  readonly blocks: Pick<Blocks, 'local' | 'forget'>
  readonly pinnedSites: PinnedSites
}

/**
 * Deletes a block and those below it, except what other sites need. If the block itself is denied, the sites that
 * contain it are pinned again without it. Returns the number of deleted blocks.
 */
export async function erase({ store, blocks, pinnedSites }: Storage, denied: DeniedContent, top: CID) {
  const below: CID[] = []
  const visit = async (cid: CID): Promise<Uint8Array | undefined> => {
    below.push(cid)
    return cid.code === dagPbCodec ? blocks.local(cid) : undefined
  }
  await walk({ root: top, visit, blocksMax: Number.POSITIVE_INFINITY, windowBlocks: 8 }).catch(withoutFault)
  const roots = denied.hasBlock(top) ? store.pinnedBy(top) : [top]
  const kept = roots.filter(root => !root.equals(top) && pinnedSites.isComplete(root))
  // All are released before one is pinned again: a pinned site makes others adopt its blocks without a check.
  for (const root of roots) {
    await pinnedSites.release(root).catch(withoutFault)
    store.unpin(root)
  }
  blocks.forget(top)
  let count = Number(await store.delete(top))
  for (const root of kept) await pinnedSites.pin(root).catch(withoutFault)
  for (const cid of below) {
    if (await store.delete(cid)) count++
    if (!(await store.has(cid))) blocks.forget(cid)
  }
  return count
}
