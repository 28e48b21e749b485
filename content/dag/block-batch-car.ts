// A CAR of listed blocks: what an edge sends to one that stores a whole site and lacks these blocks.
//
// The CAR has the stored blocks in the order of the list, without the others. It ends after `listBytesMax` bytes; the
// receiver requests the remaining blocks again.

import type { CID } from 'multiformats/cid'
import type { Block } from './block.ts'
import { writeCar } from './car.ts'
import { joinSmall } from './export-car.ts'

/** Soft limit: the last block may exceed it. */
export const listBytesMax = 4 * 1024 * 1024

/** Blocks that are loaded ahead while they are small, so that waits for the disk overlap. */
const aheadMax = 8
const smallBytes = 32 * 1024

/** `find` returns undefined for blocks that are not stored. Throws what `find` throws. */
export function exportBlocks(
  find: (cid: CID) => Promise<Uint8Array | undefined>,
  cids: readonly [CID, ...CID[]],
): AsyncGenerator<Uint8Array> {
  return joinSmall(writeCar([cids[0]], storedBlocks(find, cids)))
}

async function* storedBlocks(
  find: (cid: CID) => Promise<Uint8Array | undefined>,
  cids: readonly CID[],
): AsyncGenerator<Block> {
  const loading: Promise<Uint8Array | undefined>[] = []
  let ahead = 1
  let sentBytes = 0
  for (const [i, cid] of cids.entries()) {
    while (loading.length < Math.min(ahead, cids.length - i)) {
      const loaded = find(cids[i + loading.length]!)
      // An error of a block that is never reached is ignored; one that is reached throws again.
      loaded.catch(() => {})
      loading.push(loaded)
    }
    const bytes = await loading.shift()!
    if (bytes === undefined) continue
    yield { cid, bytes }
    sentBytes += bytes.length
    if (sentBytes >= listBytesMax) return
    ahead = bytes.length <= smallBytes ? aheadMax : 1
  }
}
