// Damages blocks on the disks of the edges, and keeps track of the damage that is still there.
//
// The last good copy of a block is never damaged, because nobody could serve it any more.

import { spawnSync } from 'node:child_process'
import { mkdir, readdir, readFile, rm, statfs, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { integerBelow, type Random, shuffle } from '../../base/random.ts'
import { verifiedBlock } from '../../content/dag/block.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { isUnreadable, makeUnreadable } from './bad-disk.ts'
import type { TestedEdge } from './network.ts'

type EdgeDisk = Pick<TestedEdge, 'plan' | 'shardsFolder'>

export interface Disks {
  /** Damages a share of an edge's blocks, each in one of five ways, and returns their number. */
  rot(edge: EdgeDisk, share: number, random: Random): Promise<number>
  /** Removes a share of an edge's blocks and returns their number. */
  lose(edge: EdgeDisk, share: number, random: Random): Promise<number>
  /** Fills the disk, including space that is freed later, until the returned function is called. */
  fill(edge: EdgeDisk): Promise<() => Promise<void>>
  /** Returns whether none of these blocks is still damaged on this edge. */
  isSound(edge: EdgeDisk, blocks: readonly string[]): Promise<boolean>
}

const ways: readonly ((file: string, random: Random) => Promise<void>)[] = [
  file => truncate(file, 1),
  async (file, random) => {
    const bytes = await readFile(file)
    bytes[integerBelow(random, bytes.length)]! ^= 1
    await writeFile(file, bytes)
  },
  makeUnreadable,
  // Reading a folder fails with EISDIR.
  async file => {
    await rm(file)
    await mkdir(file)
  },
  file => rm(file),
]
const refillMs = 500
/** Blocks damaged at the same time. One after the other took a minute beside the visitors. */
const atOnce = 16

/** `canFailToRead` adds read errors to the kinds of damage. */
export function createDisks(edges: readonly EdgeDisk[], canFailToRead: boolean): Disks {
  const waysHere = canFailToRead ? ways : ways.filter(way => way !== makeUnreadable)
  /** Per edge, the blocks that were damaged and have not been seen intact since. */
  const damaged = new Map<EdgeDisk, Set<string>>(edges.map(edge => [edge, new Set()]))
  const fileOf = (edge: EdgeDisk, block: string): string =>
    join(edge.shardsFolder, block.slice(-3, -1), block)
  const isGood = async (edge: EdgeDisk, block: string): Promise<boolean> => {
    try {
      const file = fileOf(edge, block)
      if (await isUnreadable(file)) return false
      verifiedBlock(parseCid(block), await readFile(file))
    } catch {
      return false
    }
    damaged.get(edge)!.delete(block)
    return true
  }
  const hasTwin = async (edge: EdgeDisk, block: string): Promise<boolean> => {
    for (const other of edges) if (other !== edge && (await isGood(other, block))) return true
    return false
  }
  const corrupt = async (
    edge: EdgeDisk,
    share: number,
    random: Random,
    way: (file: string) => Promise<void>,
  ): Promise<number> => {
    const names = await readdir(edge.shardsFolder, { recursive: true })
    const blocks = names.flatMap(name => name.split('/')[1] ?? []).sort()
    const corruptOne = async (block: string): Promise<boolean> => {
      if (!(await hasTwin(edge, block))) return false
      // The block may have been evicted meanwhile.
      const isDone = await way(fileOf(edge, block)).then(
        () => true,
        () => false,
      )
      if (isDone) damaged.get(edge)!.add(block)
      return isDone
    }
    const chosen = shuffle(random, blocks).slice(0, share * blocks.length)
    let count = 0
    while (chosen.length > 0) {
      const corrupted = await Promise.all(chosen.splice(0, atOnce).map(corruptOne))
      count += corrupted.filter(isDone => isDone).length
    }
    return count
  }
  return {
    rot: (edge, share, random) =>
      corrupt(edge, share, random, file => waysHere[integerBelow(random, waysHere.length)]!(file, random)),
    lose: (edge, share, random) => corrupt(edge, share, random, file => rm(file)),
    async fill(edge) {
      let count = 0
      const filler = (): string => join(edge.plan.folder, `ballast-${count++}`)
      const take = async (): Promise<void> => {
        const { bavail, bsize } = await statfs(edge.plan.folder)
        if (bavail > 0) spawnSync('fallocate', ['-l', `${bavail * bsize}`, filler()])
      }
      await take()
      const timer = setInterval(take, refillMs)
      return async () => {
        clearInterval(timer)
        for (let i = 0; i < count; i++) await rm(join(edge.plan.folder, `ballast-${i}`), { force: true })
      }
    },
    async isSound(edge, blocks) {
      const bad = damaged.get(edge)!
      for (const block of blocks) if (bad.has(block) && !(await isGood(edge, block))) return false
      return true
    },
  }
}
