// Flushes the files of the block store together, and knows after a power cut which of them may be torn.
//
// Every file older than the empty file `flushed` is on the disk. The mark needs no space, and its time comes from the
// same clock as theirs.

import { rename, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { batchRuns } from '../../base/concurrency/batched-runs.ts'
import { syncFolder, unwritten } from '../../base/io/file.ts'
import { flushFiles } from '../../base/io/flush-files.ts'
import type { Shell } from '../../base/io/shell.ts'

/** Thresholds for an automatic flush. They bound the work after a crash, and let the disk write during an upload. */
const [unflushedBytesMax, unflushedFilesMax] = [32 * 1024 * 1024, 20_000]

export class BlockFlusher {
  readonly #folder: string
  readonly #shell: Shell | undefined
  readonly #mark: string
  readonly #writes = new Set<Promise<unknown>>()
  #paths = new Set<string>()
  #bytes = 0
  #markedAt: number
  #unmarking: Promise<void> | undefined

  static async open(folder: string, shell?: Shell): Promise<BlockFlusher> {
    const stats = await stat(join(folder, 'flushed')).catch(() => undefined)
    return new BlockFlusher(folder, stats?.mtimeMs ?? Number.NEGATIVE_INFINITY, shell)
  }

  private constructor(folder: string, markedAt: number, shell: Shell | undefined) {
    this.#shell = shell
    this.#folder = folder
    this.#mark = join(folder, 'flushed')
    this.#markedAt = markedAt
  }

  /** Whether a file of an earlier run, with this time of modification, may not have reached the disk. */
  mayBeTorn(writtenAt: number): boolean {
    return writtenAt >= this.#markedAt
  }

  /** Adds a file to the next flush. */
  add(path: string, sizeBytes: number): void {
    this.#paths.add(path)
    this.#bytes += sizeBytes
  }

  /** Runs `write`, which creates the file at `path`, and adds the file to the next flush. */
  async track(path: string, sizeBytes: number, write: () => Promise<void>): Promise<void> {
    // After the clock was set back, the file would look older than the mark.
    if (Date.now() + 1 < this.#markedAt) await (this.#unmarking ??= this.#unmark())
    const written = write().then(() => this.add(path, sizeBytes))
    this.#writes.add(written)
    await written.finally(() => this.#writes.delete(written))
    if (this.#bytes < unflushedBytesMax && this.#paths.size % unflushedFilesMax !== 0) return
    this.#bytes = 0
    // The files of a failed flush wait for the next one, whose caller learns the cause.
    this.flush().catch(() => {})
  }

  /** Resolves when all files written so far are on the disk. Faults: store/full, state/unwritten. */
  readonly flush = batchRuns(async () => {
    if (this.#paths.size === 0) return
    const draft = `${this.#mark}.next`
    // Without a new mark, the next start only hashes more files.
    const hasDraft = await writeFile(draft, '').then(
      () => true,
      () => false,
    )
    const markedAt = Date.now()
    await Promise.allSettled(this.#writes)
    const paths = [...this.#paths]
    this.#paths = new Set()
    this.#bytes = 0
    try {
      await flushFiles(this.#folder, paths, this.#shell)
    } catch (cause) {
      for (const path of paths) this.#paths.add(path)
      throw unwritten(`the blocks in ${this.#folder}`, cause)
    }
    if (!hasDraft || Date.now() < markedAt) return
    this.#markedAt = markedAt
    await rename(draft, this.#mark).catch(() => {})
  })

  async #unmark(): Promise<void> {
    try {
      await rm(this.#mark, { force: true })
      await syncFolder(this.#folder)
      this.#markedAt = Number.NEGATIVE_INFINITY
    } finally {
      this.#unmarking = undefined
    }
  }
}
