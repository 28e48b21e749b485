// Keeps a reserve free on the disk of the block store. Without it the store would fill the disk, and the edge could no
// longer write its other files, or start again.

import { statfsSync } from 'node:fs'
import { readdir, rm, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'

const reserveBytesMax = 256 * 1024 * 1024
/** The reserve of a small disk is this share of its size. */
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

/**
 * Deletes the oldest stored blocks until the reserve is free; edges fetch what they need again. For the start, before
 * the store is open. Returns the number of deleted blocks. Never rejects.
 */
export async function restoreReserve(folder: string): Promise<number> {
  try {
    let missingBytes = -(await spareBytes(folder))
    if (missingBytes <= 0) return 0
    const shards = join(folder, 'shards')
    const names = await readdir(shards, { recursive: true })
    const files = await Promise.all(
      names.map(async name => ({ path: join(shards, name), stats: await stat(join(shards, name)) })),
    )
    const blocks = files.filter(({ stats }) => stats.isFile())
    blocks.sort((a, b) => a.stats.mtimeMs - b.stats.mtimeMs)
    let count = 0
    for (const { path, stats } of blocks) {
      if (missingBytes <= 0) break
      await rm(path, { force: true })
      // Files occupy whole units of 512 bytes.
      missingBytes -= stats.blocks * 512
      count++
    }
    return count
  } catch {
    // No store yet, or a disk that cannot be read: opening the store reports it.
    return 0
  }
}
