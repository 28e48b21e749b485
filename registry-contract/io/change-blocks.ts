// The blocks in which each name changed, in a file of an edge.
//
// The registry has the present state only. Commands read the history of a name from the events on the chain, but many
// endpoints list those of few blocks at a time. With the numbers of the blocks, a few requests are enough. Nobody has
// to believe the edge: a wrong number leads to a block without events of the name.
//
// Each change is an entry of fixed size at the end of the file: a name of a hundred thousand is found in a millisecond.
// Entries of undone blocks and repeated ones stay, and readers ignore them.

import { createHash } from 'node:crypto'
import { appendFileSync, statSync, truncateSync } from 'node:fs'
import { open } from 'node:fs/promises'

const keyBytes = 8
const entryBytes = keyBytes + 4
/** Divisible by the size of an entry. */
const readBytes = entryBytes * 87_381
/** A hundred million changes; further ones are not kept. */
const fileBytesMax = entryBytes * 100_000_000

export interface ChangeBlocks {
  add(block: number, labels: readonly string[]): void
  /** Returns the newest blocks in which the name changed, newest first. */
  find(label: string, countMax: number): Promise<number[]>
}

export function openChangeBlocks(file: string): ChangeBlocks {
  let size = trimmedSize(file)
  return {
    add(block, labels) {
      const bytes = Buffer.alloc(labels.length * entryBytes)
      if (bytes.length === 0 || size + bytes.length > fileBytesMax) return
      for (const [i, label] of labels.entries()) {
        keyOf(label).copy(bytes, i * entryBytes)
        bytes.writeUInt32LE(block, i * entryBytes + keyBytes)
      }
      try {
        appendFileSync(file, bytes)
        size += bytes.length
      } catch {
        // The disk is full, or the file cannot be written: commands then read the whole history.
        size = trimmedSize(file)
      }
    },
    async find(label, countMax) {
      if (size === 0) return []
      const key = keyOf(label)
      const found = new Set<number>()
      await using handle = await open(file)
      const part = Buffer.alloc(Math.min(readBytes, size))
      for (let position = 0; position < size; position += part.length) {
        const { bytesRead } = await handle.read(part, 0, part.length, position)
        for (let at = part.indexOf(key); at >= 0 && at < bytesRead; at = part.indexOf(key, at + 1))
          if (at % entryBytes === 0) found.add(part.readUInt32LE(at + keyBytes))
      }
      return [...found].sort((a, b) => b - a).slice(0, countMax)
    },
  }
}

function keyOf(label: string): Buffer {
  return createHash('sha256').update(label).digest().subarray(0, keyBytes)
}

/** Cuts an incomplete entry off. 0 if there is no file yet. */
function trimmedSize(file: string): number {
  try {
    const { size } = statSync(file)
    const whole = size - (size % entryBytes)
    if (whole !== size) truncateSync(file, whole)
    return whole
  } catch {
    return 0
  }
}
