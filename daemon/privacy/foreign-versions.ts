// Checks a version whose upload an edge of release 0.5.0 or earlier may have received. Such an edge confirms no upload.
//
// The roots of all sites are on the chain, while the other blocks of a protected version are known only to those who
// can read it. So the check looks for roots. It misses those of versions that are no longer kept.

import type { CID } from 'multiformats/cid'
import { Fault } from '../../base/fault.ts'
import { inSlice } from '../../base/io/yield.ts'
import { dagPbCodec, formatCid, parseCid } from '../../content/dag/cid.ts'
import { walk } from '../../content/dag/walk-blocks.ts'

interface Sources {
  /** Whether a root is a version that the publisher may not use. */
  readonly isForeign: (root: string) => Promise<boolean>
  readonly get: (cid: CID, root: CID) => Promise<Uint8Array>
  readonly blocksMax: number
}

/** Faults: publish/refused, content/missing, bytes/too-large. */
export async function refuseForeignVersions(version: string, sources: Sources): Promise<void> {
  const { isForeign, get, blocksMax } = sources
  const root = parseCid(version)
  async function visit(cid: CID): Promise<Uint8Array | undefined> {
    await inSlice()
    if (await isForeign(formatCid(cid)))
      throw new Fault('publish/refused', 'the version contains a private version of another site', {
        hint: 'Use a key for both sites, or change one of the files, or upgrade all edges.',
      })
    return cid.code === dagPbCodec ? get(cid, root) : undefined
  }
  await walk({ root, visit, blocksMax, windowBlocks: 16 })
}
