// A response body that any number of readers can read from the beginning while it arrives.
//
// While the body may be kept, the source is read at full speed. After the limit is exceeded the beginning is dropped:
// no new reader can join, and the source waits for the slowest reader.
//
// A body that was evicted from the store stays in memory for its current readers. That memory is reserved in `share`;
// if there is no room, the readers get an error. Dropping chunks as they are read would break readers of several
// ranges.

import { concatBytes } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import type { BodyPart } from '../../base/file-part.ts'
import type { Share } from '../../base/limits/fair-share.ts'
import type { ByteRange } from '../semantics/parse-range.ts'

type Bytes = AsyncIterable<Uint8Array>

export interface SharedBody {
  /**
   * Reads the body or a part of it; throws the error of the source. Not possible after chunks were dropped. Without
   * `acceptsFiles`, all parts are bytes.
   */
  read(part?: ByteRange, acceptsFiles?: boolean): AsyncIterable<BodyPart>
  /** The complete body, if it arrived in one chunk. */
  singleChunk(): Uint8Array | undefined
  /** This many bytes have arrived so far. */
  readonly sizeBytes: number
  /** Nothing can be read any more, because the body was evicted some time ago. */
  readonly isGone: boolean
  readonly memoryBytes: number
  /** Undefined until the end. */
  readonly wholeBytes: number | undefined
  /** Resolves to true when the complete body was kept, to false when it exceeded the limit or the source failed. */
  readonly kept: Promise<boolean>
  /** Resolves when the source has ended and at most `aheadBytesMax` dropped bytes wait for a reader. */
  readonly done: Promise<void>
  /** To be called when the store adds or removes the body. Initially true, as for arriving bodies. */
  setStored(isStored: boolean): void
}

export interface SharedBodyOptions {
  /** Whether so many more bytes may be kept; after the first false nothing is. */
  readonly mayKeep: (bytes: number) => boolean
  /** How far the source may be ahead of the slowest reader once the body is no longer kept. */
  readonly aheadBytesMax: number
  /** Limits memory (bytes) of bodies that only their readers still hold. */
  readonly share: Share
}

interface BodyBuffer {
  readonly chunks: Uint8Array[]
  readonly readers: Set<Reader>
  /** Number of dropped chunks before `chunks`. */
  dropped: number
  sizeBytes: number
  keeping: boolean
  readonly share: Share
  isStored: boolean
  /** Reserved in `share`. */
  reservedBytes: number
  end: { readonly error?: unknown } | undefined
  /** Resolves at the next change of any kind. */
  changed: PromiseWithResolvers<void>
}

interface Reader {
  /** Undefined after the reader was cut off, so that it does not retain the body. */
  buffer: BodyBuffer | undefined
  /** Chunks read so far, including dropped ones. */
  at: number
}

/** A body up to this size is sent in one write. */
const joinedBytesMax = 256 * 1024

/** Reads the source immediately and to its end, or until nothing is kept and no reader is left. */
export function createSharedBody(source: Bytes, options: SharedBodyOptions): SharedBody {
  const buffer: BodyBuffer = {
    chunks: [],
    readers: new Set(),
    dropped: 0,
    sizeBytes: 0,
    keeping: true,
    end: undefined,
    share: options.share,
    isStored: true,
    reservedBytes: 0,
    changed: Promise.withResolvers(),
  }
  const kept = Promise.withResolvers<boolean>()
  const done = pump(buffer, source, options, () => kept.resolve(false))
    .catch((error: unknown) => ({ error }))
    .then(failure => {
      buffer.end = failure ?? {}
      kept.resolve(buffer.keeping && failure === undefined)
      notify(buffer)
    })
  return {
    read: (part = { start: 0, end: Number.POSITIVE_INFINITY }) => readFrom({ buffer, at: 0 }, part),
    singleChunk() {
      const { chunks, end, keeping, readers, sizeBytes } = buffer
      if (end === undefined || 'error' in end) return undefined
      // Readers count chunks, so these are joined only while there is none.
      if (chunks.length > 1 && keeping && readers.size === 0 && sizeBytes <= joinedBytesMax)
        chunks.splice(0, chunks.length, concatBytes(chunks))
      return chunks.length > 1 ? undefined : (chunks[0] ?? new Uint8Array(0))
    },
    get sizeBytes() {
      return buffer.sizeBytes
    },
    isGone: false,
    get memoryBytes() {
      return buffer.sizeBytes
    },
    get wholeBytes() {
      return buffer.end === undefined || 'error' in buffer.end ? undefined : buffer.sizeBytes
    },
    kept: kept.promise,
    done,
    setStored(isStored) {
      buffer.isStored = isStored
      updateReservation(buffer)
    },
  }
}

async function pump(
  buffer: BodyBuffer,
  source: Bytes,
  options: SharedBodyOptions,
  tooLong: () => void,
): Promise<void> {
  const { chunks, readers } = buffer
  const aheadBytes = (): number => chunks.reduce((sum, { length }) => sum + length, 0)
  for await (const chunk of source) {
    if (chunk.length === 0) continue
    chunks.push(trimmed(chunk))
    buffer.sizeBytes += chunk.length
    if (buffer.keeping && !options.mayKeep(chunk.length)) {
      buffer.keeping = false
      tooLong()
    }
    dropRead(buffer)
    notify(buffer)
    if (buffer.keeping) continue
    while (readers.size > 0 && aheadBytes() > options.aheadBytesMax) await buffer.changed.promise
    if (readers.size === 0) return
  }
}

async function* readFrom(reader: Reader, part: { start: number; end: number }): AsyncGenerator<Uint8Array> {
  join(reader)
  try {
    for (let at = 0; at < part.end; ) {
      const chunk = nextOf(reader)
      if (chunk === undefined) return
      if (!(chunk instanceof Uint8Array)) {
        await chunk
        continue
      }
      const wanted = chunk.subarray(Math.max(0, part.start - at), part.end - at)
      at += chunk.length
      if (wanted.length > 0) yield wanted
    }
  } finally {
    leave(reader)
  }
}

function join(reader: Reader): void {
  const buffer = reader.buffer!
  if (buffer.dropped > 0)
    throw new Fault('net/unreachable', 'The beginning of the body is no longer available.')
  buffer.readers.add(reader)
  updateReservation(buffer)
}

/**
 * A promise if no chunk is available yet, undefined after the last one. A separate function, so that a waiting
 * reader does not retain the buffer.
 */
function nextOf(reader: Reader): Uint8Array | Promise<void> | undefined {
  const { buffer } = reader
  if (buffer === undefined)
    throw new Fault(
      'net/unreachable',
      'The body was evicted from the cache, and there is no memory for its readers.',
    )
  const chunk = buffer.chunks[reader.at - buffer.dropped]
  if (chunk === undefined) {
    if (buffer.end === undefined) return buffer.changed.promise
    if ('error' in buffer.end) throw buffer.end.error
    return undefined
  }
  reader.at++
  if (!buffer.keeping) dropRead(buffer)
  if (!buffer.keeping) notify(buffer)
  return chunk
}

function leave(reader: Reader): void {
  const { buffer } = reader
  if (buffer === undefined) return
  buffer.readers.delete(reader)
  dropRead(buffer)
  updateReservation(buffer)
  notify(buffer)
}

/** Reserves memory for a body that only its readers hold, or cuts them off; releases it after the last reader. */
function updateReservation(buffer: BodyBuffer): void {
  const { readers, share } = buffer
  if (buffer.isStored || readers.size === 0) {
    share.release(buffer.reservedBytes)
    buffer.reservedBytes = 0
  } else if (buffer.reservedBytes === 0) {
    if (share.acquire(buffer.sizeBytes)) buffer.reservedBytes = buffer.sizeBytes
    else {
      for (const reader of readers) reader.buffer = undefined
      readers.clear()
    }
  }
}

/** A kept body stays complete; otherwise chunks are dropped when all readers have read them. */
function dropRead(buffer: BodyBuffer): void {
  if (buffer.keeping) return
  const { chunks, readers, dropped } = buffer
  const slowest = Math.min(...[...readers].map(({ at }) => at), dropped + chunks.length)
  chunks.splice(0, slowest - dropped)
  buffer.dropped = slowest
}

function notify(buffer: BodyBuffer): void {
  buffer.changed.resolve()
  buffer.changed = Promise.withResolvers()
}

/** A small slice would retain its large buffer. */
function trimmed(chunk: Uint8Array): Uint8Array {
  return chunk.length * 4 < chunk.buffer.byteLength * 3 ? new Uint8Array(chunk) : chunk
}
