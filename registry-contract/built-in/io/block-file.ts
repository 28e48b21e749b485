// The blocks of the built-in chain as a file: a line with the format, then one line of JSON for each block.
//
// This file is the copy of the chain; everything else is computed from it. It only grows, except when a failover
// replaces its end, so a backup can copy it at any time. A last line without its end is ignored. The calls are
// synchronous, because they run on the ledger's own thread.

import {
  closeSync,
  constants,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  openSync,
  readSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { open } from 'node:fs/promises'
import { parseChecksummed, withChecksum } from '../../../base/checksummed-json.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { unlessMissing, unreadable, unwritten } from '../../../base/io/file.ts'
import { inSlice } from '../../../base/io/yield.ts'
import { parse, parseJson } from '../../../base/schema.ts'
import { blockSchema, type SealedBlock } from '../blocks.ts'

export const formatLine = '{"version":1}\n'
/** Block 0 has the code of all contracts, and is by far the longest. */
const readBytesMax = 1024 * 1024
const readBlocksMax = 100

export interface StoredBlock {
  readonly block: SealedBlock
  readonly line: string
  /** Offset of the next block. */
  readonly endsAt: number
}

/** Reads a file without executing it. Returns its number of blocks, or a Fault that describes its damage. */
export async function countBlocks(path: string): Promise<number | Fault> {
  await using file = await open(path).catch(unlessMissing)
  let number = -1
  let rest = ''
  try {
    for await (const chunk of file?.createReadStream({ encoding: 'latin1', autoClose: false }) ?? []) {
      const lines = `${rest}${chunk}`.split('\n')
      rest = lines.pop()!.slice(0, readBytesMax)
      for (const line of lines) {
        const isExpected =
          number < 0
            ? `${line}\n` === formatLine
            : parse(blockSchema, parseChecksummed(line), 'state/broken', 'the block').number === number
        if (!isExpected) throw new Fault('state/broken', 'it is not the expected line')
        number++
        await inSlice()
      }
    }
  } catch (error) {
    if (!isFault(error)) throw error
    return new Fault('state/broken', `line ${number + 2}: ${error.message}`)
  }
  return Math.max(0, number)
}

export function isLineOfBlock(line: string, hash: string): boolean {
  try {
    return line.endsWith('\n') && (parseChecksummed(line) as SealedBlock).hash === hash
  } catch {
    return false
  }
}

export class BlockFile {
  /** Offset of block 0. */
  static readonly start = formatLine.length
  readonly path: string
  readonly #descriptor: number

  /** Creates a missing file. Faults: config/unreadable, state/unwritten, store/full. */
  constructor(path: string) {
    this.path = path
    try {
      this.#descriptor = openSync(path, constants.O_RDWR | constants.O_CREAT, 0o600)
    } catch (cause) {
      throw unreadable(path, cause)
    }
    const first = this.text(0, BlockFile.start)
    if (first !== formatLine && formatLine.startsWith(first)) this.#replace(0, formatLine)
  }

  /** Fault state/broken. */
  requireFormat(): void {
    if (this.text(0, BlockFile.start) !== formatLine)
      throw this.damaged('it does not begin with a format that this version reads')
  }

  text(from: number, to: number): string {
    return `${this.#bytes(from, to - from)}`
  }

  /** Returns some of the blocks between two offsets, and at least one if there is one. Fault state/broken. */
  read(from: number, to = Number.POSITIVE_INFINITY): StoredBlock[] {
    const bytes = this.#bytes(from, Math.min(to - from, readBytesMax))
    const found: StoredBlock[] = []
    for (let at = 0; found.length < readBlocksMax;) {
      const end = bytes.indexOf('\n', at)
      if (end < 0) break
      try {
        const block = parseJson(blockSchema, `${bytes.subarray(at, end)}`, 'state/broken', 'a block')
        found.push({ block, endsAt: from + end + 1, line: `${bytes.subarray(at, end + 1)}` })
      } catch {
        throw this.damaged(`the line at byte ${from + at} is not a block`)
      }
      at = end + 1
    }
    if (found.length === 0 && bytes.length === readBytesMax)
      throw this.damaged(`the line at byte ${from} has no end`)
    return found
  }

  /** Replaces everything from an offset on. The blocks are on the disk when it returns. */
  write(from: number, blocks: readonly SealedBlock[]): StoredBlock[] {
    const lines = blocks.map(block => `${withChecksum(JSON.stringify(block))}\n`)
    this.#replace(from, lines.join(''))
    let endsAt = from
    return blocks.map((block, i) => ({ block, endsAt: (endsAt += lines[i]!.length), line: lines[i]! }))
  }

  /** Copies everything from an offset on to a file beside this one, and returns its path. */
  setAside(from: number, name: string): string {
    const path = `${this.path}.${name}`
    try {
      writeFileSync(path, this.#bytes(from, fstatSync(this.#descriptor).size - from), {
        mode: 0o600,
        flush: true,
      })
    } catch (cause) {
      rmSync(path, { force: true })
      throw unwritten(path, cause)
    }
    return path
  }

  damaged(what: string): Fault {
    return new Fault('state/broken', `${this.path} is damaged: ${what}`, {
      hint: 'Move the file away: the edge then fetches it from the others.',
    })
  }

  close(): void {
    closeSync(this.#descriptor)
  }

  #bytes(from: number, count: number): Buffer {
    try {
      const bytes = Buffer.allocUnsafe(Math.max(0, Math.min(count, fstatSync(this.#descriptor).size - from)))
      return bytes.subarray(0, readSync(this.#descriptor, bytes, 0, bytes.length, from))
    } catch (cause) {
      throw unreadable(this.path, cause)
    }
  }

  #replace(from: number, text: string): void {
    try {
      ftruncateSync(this.#descriptor, from)
      const bytes = Buffer.from(text)
      for (let at = 0; at < bytes.length;)
        at += writeSync(this.#descriptor, bytes, at, bytes.length - at, from + at)
      fsyncSync(this.#descriptor)
    } catch (cause) {
      this.#cutOff(from)
      throw unwritten(this.path, cause)
    }
  }

  /** The next start would otherwise find a block that this edge has reported as not stored. */
  #cutOff(from: number): void {
    try {
      ftruncateSync(this.#descriptor, from)
    } catch {
      // The caller reports the first failure, and the next write cuts the file off again.
    }
  }
}
