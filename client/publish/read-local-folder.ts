// A folder of this machine as a tree of blocks, to compare it with a version on the edges.

import { Fault } from '../../base/fault.ts'
import { formatCid, inlineBytes } from '../../content/dag/cid.ts'
import { idInPlaceholder } from '../../edge/sites/encrypted-rules.ts'
import type { SiteTree } from './compare-versions.ts'
import { type Imported, type ImportedSite, readBlocks } from './hash-folder.ts'

/** Encrypted rule files appear in place of their placeholders. */
export function localTree({ root, blocks, sizes, sealed }: Imported & Partial<ImportedSite>): SiteTree {
  return {
    root,
    async get(cid) {
      const text = formatCid(cid)
      let bytes = inlineBytes(cid)
      if (blocks.has(text))
        await readBlocks({ root, blocks }, new Set([text]), async block => void (bytes = block.bytes))
      if (bytes !== undefined) return sealed?.plainRules.get(idInPlaceholder(bytes) ?? '') ?? bytes
      throw new Fault('content/missing', `${text} is not a block of this site`)
    },
    sizeOf: path => sizes.get(path)?.sizeBytes,
  }
}
