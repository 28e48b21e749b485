// Compressed variants of files, made once for each CID and cached within a memory limit.
//
// The best variant is made in the background, one at a time, with pauses that limit the CPU share. Until then, clients
// may wait for a quick one. Variants depend only on verified bytes, so no request can influence what another client
// gets.

import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { createSingleFlight } from '../../base/concurrency/single-flight.ts'
import { within } from '../../base/concurrency/within.ts'
import { isFault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'
import { networkOf } from '../../base/ip-address.ts'
import { FairShare } from '../../base/limits/fair-share.ts'
import type { Meter } from '../../base/meter.ts'
import type { Content } from '../dependencies.ts'
import { collect, exactly } from '../semantics/body.ts'
import type { Coding } from './accept-encoding.ts'
import type { Compress } from './compress.ts'
import type { CompressedFile, Variant, VariantStore } from './variant-store.ts'

export interface SourceFile {
  /** The version of a site that has the file. */
  readonly root: string
  readonly cid: string
  readonly sizeBytes: number
  /** The complete content; reading starts with the first pull. */
  read(): AsyncIterable<Uint8Array>
}

export interface Variants {
  /** 'worthless' if the coding does not make the file smaller. Never waits. */
  get(cid: string, coding: Coding): Variant | 'worthless' | undefined
  /** Queues the compression for later clients, unless the queue is full or the file too large. */
  schedule(original: SourceFile, coding: Coding): void
  /**
   * Compresses quickly for a client that waits, one file at a time for each client. Later ones get the same bytes until
   * there are better ones. Returns undefined without room, for a large file, and after `waitMs`. Throws the Faults of
   * reading.
   */
  compressNow(
    original: SourceFile,
    coding: Coding,
    client: string,
    waitMs?: number,
  ): Promise<CompressedFile | undefined>
}

export interface VariantsOptions {
  readonly store: VariantStore
  readonly compress: Compress
  readonly clock: Clock
  /** Share of one processor, above 0 and at most 1. */
  readonly share: number
  readonly meter: Meter
  /** Receives errors other than Faults. */
  readonly onBug: (error: unknown) => void
  readonly fileBytesMax?: number
}

const fileBytesMaxDefault = 8 * 1024 * 1024
export const waitingMax = 256
/** A variant must save at least a tenth of the size. */
const sizeRatioMax = 0.9

export function createVariants(options: VariantsOptions): Variants {
  const { store, compress, clock, share, meter, onBug, fileBytesMax = fileBytesMaxDefault } = options
  const queue = new Map<string, () => Promise<void>>()
  const immediate = new FairShare(immediateBytesMax)
  /** The immediate compressions of a client, one after the other. */
  const inTurn = createKeyedMutex()
  const quickRuns = createSingleFlight<CompressedFile | undefined>()
  let isBusy = false
  /** The key of the variant that is being made in the background. */
  let current: string | undefined

  const run = async (original: SourceFile, coding: Coding): Promise<void> => {
    const bytes = await collect(original.read(), fileBytesMax)
    const made = await compress(bytes, coding, 'best')
    meter.count('variants.compressed')
    if (made.length < bytes.length * sizeRatioMax) store.set(original.cid, coding, 'best', made)
    // A variant that the store rejects for its size would otherwise be made again and again.
    if (!store.has(original.cid, coding)) store.setWorthless(original.cid, coding)
  }
  const runNext = async (): Promise<void> => {
    const [first] = queue
    isBusy = first !== undefined
    if (first === undefined) return
    const [key, work] = first
    queue.delete(key)
    const startedAt = clock.now()
    current = key
    await work()
    current = undefined
    clock.after((clock.now() - startedAt) * (1 / share - 1), () => void runNext())
  }
  const runQuickly = async (original: SourceFile, coding: Coding, client: string) => {
    const { cid, sizeBytes } = original
    if (sizeBytes > fileBytesMax || !immediate.acquire(client, sizeBytes)) return undefined
    return inTurn(client, async () => {
      const bytes = await compress(await collect(original.read(), fileBytesMax), coding, 'quick')
      return { tag: store.set(cid, coding, 'quick', bytes), bytes }
    }).finally(() => immediate.release(client, sizeBytes))
  }

  return {
    get: (cid, coding) => store.get(cid, coding),
    schedule(original, coding) {
      const key = `${original.cid} ${coding}`
      if (original.sizeBytes > fileBytesMax || queue.size >= waitingMax) return
      if (queue.has(key) || current === key || store.has(original.cid, coding)) return
      queue.set(key, async () => {
        try {
          await run(original, coding)
        } catch (error) {
          if (!isFault(error)) onBug(error)
          meter.count('variants.failed')
        }
      })
      if (!isBusy) void runNext()
    },
    async compressNow(original, coding, address, waitMs) {
      const kept = store.read(original.cid, coding)
      if (kept !== undefined) return kept
      const work = () => runQuickly(original, coding, networkOf(address, 32))
      // Without a time limit, a client must not wait in the queue of another one.
      if (waitMs === undefined) return work()
      return within(clock, waitMs, quickRuns.join(`${original.cid} ${coding}`, work))
    },
  }
}

/** Memory for files that are compressed while a client waits. */
const immediateBytesMax = 32 * 1024 * 1024

/** The variant is made for later clients too, so reading does not stop when the first one disconnects. */
export function sourceFileOf(
  content: Pick<Content, 'read'>,
  { root, cid, sizeBytes }: Omit<SourceFile, 'read'>,
): SourceFile {
  const read = (): AsyncIterable<Uint8Array> =>
    exactly(content.read(root, cid, { start: 0, end: sizeBytes }, new AbortController().signal), sizeBytes)
  return { root, cid, sizeBytes, read }
}

/** The coding that an ETag names for this CID, whichever edge made it; undefined for other files. */
export function codingOfTag(tag: string, cid: string): Coding | 'identity' | undefined {
  if (!tag.startsWith(`"${cid}`)) return undefined
  const rest = tag.slice(cid.length + 1)
  if (rest === '"') return 'identity'
  return /^-(br|zstd|gzip)-[0-9a-f]{8}"$/.exec(rest)?.[1] as Coding | undefined
}
