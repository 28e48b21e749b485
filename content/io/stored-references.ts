// Finds the blocks that a data folder refers to. Both functions return undefined if they cannot tell.

import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { CID } from 'multiformats/cid'
import { isFault, withoutFault } from '../../base/fault.ts'
import { readWholeFile, unlessMissing } from '../../base/io/file.ts'
import { checkState } from '../../base/io/state-file.ts'
import { inSlice } from '../../base/io/yield.ts'
import { blockBytesMax, verifiedBlock } from '../dag/block.ts'
import { dagPbCodec, formatCid, inlineBytes, parseCid } from '../dag/cid.ts'
import { linksOf } from '../dag/decode-node.ts'
import { blockPathOf } from './block-files.ts'
import { parseRoots } from './pinned-roots-file.ts'

/** Returns the pinned roots of versions, zones and objects. Fault config/unreadable. */
export async function listedRoots(data: string): Promise<string[] | undefined> {
  const names = (await readdir(join(data, 'objects')).catch(unlessMissing)) ?? []
  const ofObjects = names.filter(name => name.endsWith('.json')).map(name => join('objects', name))
  const lists: string[][] = []
  for (const file of ['sites.json', ...ofObjects]) {
    const list = await checkState(join(data, file), parseRoots)
    if (isFault(list)) return undefined
    lists.push(list?.state ?? [])
  }
  return lists.flat()
}

/** Returns the canonical roots and all blocks below them. A block for which `skips` is true ends its branch. */
export async function blocksBelow(
  blocksFolder: string,
  roots: Iterable<string>,
  skips: (block: string) => boolean = () => false,
): Promise<Set<string> | undefined> {
  const readLinks = async (cid: CID) => {
    const path = blockPathOf(blocksFolder, formatCid(cid))
    const bytes = inlineBytes(cid) ?? verifiedBlock(cid, await readWholeFile(path, blockBytesMax)).bytes
    return linksOf(cid, bytes)
  }
  const blocks = new Set([...roots].filter(root => !skips(root)))
  for (const block of blocks) {
    await inSlice()
    const cid = parseCid(block)
    const links = cid.code === dagPbCodec ? await readLinks(cid).catch(withoutFault) : []
    if (links === undefined) return undefined
    for (const link of links) {
      const key = formatCid(link.cid)
      if (inlineBytes(link.cid) !== undefined || !skips(key)) blocks.add(key)
    }
  }
  return blocks
}
