// Keeps a preview from showing the protected files of another site.
//
// A version may link to any stored block. The roots of all sites are on the chain, while the other blocks of a
// protected version are known only to those who can read it. So the check looks for roots. It misses those of versions
// that are no longer kept, whose blocks may still be stored.

import type { CID } from 'multiformats/cid'
import { Fault } from '../../base/fault.ts'
import { inSlice } from '../../base/io/yield.ts'
import { dagPbCodec, formatCid, parseCid } from '../../content/dag/cid.ts'
import { walk } from '../../content/dag/walk-blocks.ts'
import type { VersionVisibility } from './version-visibility.ts'

interface Sources {
  readonly versions: Pick<VersionVisibility, 'usesOf' | 'isPublic'>
  readonly maySee: (label: string) => boolean
  readonly get: (cid: CID, root: CID) => Promise<Uint8Array>
  readonly blocksMax: number
}

/** Faults: publish/refused, content/missing, bytes/too-large. */
export async function refuseForeignVersions(preview: string, sources: Sources): Promise<void> {
  const { versions, maySee, get, blocksMax } = sources
  const root = parseCid(preview)
  async function visit(cid: CID): Promise<Uint8Array | undefined> {
    await inSlice()
    const uses = versions.usesOf(formatCid(cid))
    if (
      uses.length > 0 &&
      !uses.some(({ label }) => maySee(label)) &&
      !(await versions.isPublic(formatCid(cid)))
    )
      throw new Fault('publish/refused', 'the preview contains a private version of another site', {
        hint: 'Use a key for both sites, or change one of the files.',
      })
    return cid.code === dagPbCodec ? get(cid, root) : undefined
  }
  await walk({ root, visit, blocksMax, windowBlocks: 16 })
}
