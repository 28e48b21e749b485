// Keeps a reserve free on the disk of the block store. Without it the store would fill the disk, and the edge could no
// longer write its other files.

import { statfsSync } from 'node:fs'
import { statfs } from 'node:fs/promises'

const reserveBytesMax = 256 * 1024 * 1024
/** Share of a small disk that is reserved. */
const reserveShare = 0.1

/** Returns the free bytes above the reserve. The result is negative if the reserve is in use. */
export async function spareBytes(folder: string): Promise<number> {
  const { bsize, blocks, bavail } = await statfs(folder)
  return bsize * bavail - reserveOf(bsize * blocks)
}

/**
 * Whether less than a quarter of the reserve is left. The store never uses the reserve, so something else has filled
 * the disk. A disk that `wasFull` needs half of the reserve, so that the answer does not alternate.
 */
export function isDiskFull(folder: string, wasFull = false): boolean {
  const { bsize, blocks, bavail } = statfsSync(folder)
  return bsize * bavail < reserveOf(bsize * blocks) / (wasFull ? 2 : 4)
}

const reserveOf = (diskBytes: number): number => Math.min(reserveBytesMax, reserveShare * diskBytes)
