// A folder of this machine as a tree of blocks, to compare it with a version on the edges.

import { Fault } from '../../base/fault.ts'
import { formatCid, inlineBytes } from '../../content/dag/cid.ts'
import type { SiteTree } from './compare-versions.ts'
import type { Imported } from './hash-folder.ts'

export function localTree({ root, blocks, sizes }: Imported): SiteTree {
  return {
    root,
    async get(cid) {
      const from = blocks.get(formatCid(cid))?.from
      if (from !== undefined && 'cid' in from) return from.bytes
      if (from !== undefined && 'read' in from) return from.read(cid)
      if (inlineBytes(cid) !== undefined) return inlineBytes(cid)!
      throw new Fault('content/missing', `${formatCid(cid)} is not a folder of this site`)
    },
    sizeOf: path => sizes.get(path)?.sizeBytes,
  }
}
