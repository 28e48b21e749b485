// A response body in a file, for any number of readers while it arrives and afterwards.
//
// Unlike one in memory (replayable-body.ts), it arrives at full speed whatever its readers do. When it is complete,
// servers that send files get parts of the file. If nobody reads it any more before half of it has arrived, the rest is
// not fetched.

import { Fault } from '../../base/fault.ts'
import type { BodyPart, FileRun, StoredFile } from '../../base/file-part.ts'
import type { SharedBody } from './replayable-body.ts'

/** A file for one body. */
export interface BodyFile {
  append(chunks: readonly Uint8Array[]): Promise<void>
  /** To be called after the last byte. From then on, the file may have to make room for others. */
  finish(): void
  /** For servers that send files: undefined before `finish`, and on systems where they cannot. */
  readonly stored: StoredFile | undefined
  /** Bytes [start, end), which were appended before. */
  read(start: number, end: number): Promise<Uint8Array>
  /** To be called before reading. The file stays longer than others that are used less. */
  noteUse(): void
  /** Deletes the file in some seconds, unless it is used or kept before. */
  close(): void
  keep(): void
  /** Nothing can be read any more. */
  readonly isClosed: boolean
}

export interface BodyFiles {
  /** Undefined if there is no room. `remove` is called when others need it. */
  open(sizeBytes: number, remove: () => void): BodyFile | undefined
}

/** Smaller ones stay in memory. */
export const fileBytesMin = 256 * 1024
/** A file is sent or read in parts of this size. */
const partBytes = 256 * 1024
const partsMax = 64

/** Of the latest chunks, which stay in memory for readers that keep up and for the next write. */
const recentBytesMax = 1024 * 1024

interface Arrival {
  sizeBytes: number
  writtenBytes: number
  /** The last chunks, in order. */
  readonly recent: Uint8Array[]
  recentBytes: number
  end: { readonly error?: unknown } | undefined
  /** Resolves at the next change. */
  changed: PromiseWithResolvers<void>
}

export function createBodyOnDisk(
  source: AsyncIterable<Uint8Array>,
  wholeBytes: number,
  file: BodyFile,
): SharedBody {
  const arrival: Arrival = {
    sizeBytes: 0,
    writtenBytes: 0,
    recent: [],
    recentBytes: 0,
    end: undefined,
    changed: Promise.withResolvers(),
  }
  let readers = 0
  let [hadReader, isStored] = [false, true]
  const closeUnused = (): void => {
    if (readers === 0 && !isStored) file.close()
  }
  const isWanted = (): boolean => readers > 0 || !hadReader || arrival.sizeBytes >= wholeBytes / 2
  const done = receive(arrival, source, file, isWanted).then(() => {
    if (arrival.sizeBytes === wholeBytes && arrival.end?.error === undefined) file.finish()
    else isStored = false
    closeUnused()
  })
  return {
    async *read({ start, end } = { start: 0, end: Number.POSITIVE_INFINITY }, acceptsFiles = false) {
      if (file.isClosed) throw new Fault('net/unreachable', 'The body was evicted from the cache.')
      file.noteUse()
      readers++
      hadReader = true
      try {
        yield* partsOf(arrival, file, [start, Math.min(end, wholeBytes)], acceptsFiles)
      } finally {
        readers--
        closeUnused()
      }
    },
    singleChunk: () => undefined,
    get sizeBytes() {
      return arrival.sizeBytes
    },
    memoryBytes: 0,
    get isGone() {
      return file.isClosed
    },
    get wholeBytes() {
      return arrival.end === undefined || 'error' in arrival.end ? undefined : arrival.sizeBytes
    },
    kept: done.then(() => isStored),
    done,
    setStored(value) {
      isStored = value
      if (isStored) file.keep()
      else closeUnused()
    },
  }
}

async function receive(
  arrival: Arrival,
  source: AsyncIterable<Uint8Array>,
  file: BodyFile,
  isWanted: () => boolean,
): Promise<void> {
  let writing: Promise<void> | undefined
  try {
    for await (const chunk of source) {
      if (chunk.length === 0) continue
      arrival.recent.push(chunk)
      arrival.recentBytes += chunk.length
      arrival.sizeBytes += chunk.length
      noteChange(arrival)
      if (!isWanted()) throw new Fault('net/unreachable', 'Nobody waits for the response any more.')
      // The next chunks arrive during a write, and share the one after it.
      writing ??= writeNew(arrival, file).finally(() => {
        writing = undefined
      })
      if (arrival.sizeBytes - arrival.writtenBytes >= recentBytesMax) await writing
      else writing.catch(() => {})
    }
    await writing
    await writeNew(arrival, file)
    arrival.end = {}
  } catch (error) {
    arrival.end = { error }
  }
  arrival.recent.length = 0
  arrival.recentBytes = 0
  noteChange(arrival)
}

function noteChange(arrival: Arrival): void {
  arrival.changed.resolve()
  arrival.changed = Promise.withResolvers()
}

async function writeNew(arrival: Arrival, file: BodyFile): Promise<void> {
  const { recent, sizeBytes } = arrival
  const chunks: Uint8Array[] = []
  for (let [i, at] = [recent.length, sizeBytes]; at > arrival.writtenBytes; at -= chunks[0]!.length)
    chunks.unshift(recent[--i]!)
  if (chunks.length > 0) await file.append(chunks)
  arrival.writtenBytes = sizeBytes
  while (arrival.recentBytes > recentBytesMax) {
    const start = arrival.sizeBytes - arrival.recentBytes
    if (start + recent[0]!.length > arrival.writtenBytes) break
    arrival.recentBytes -= recent.shift()!.length
  }
}

/** The rest of the chunk with the byte `at`; undefined if it is only in the file. */
function recentBytesAt({ sizeBytes, recentBytes, recent }: Arrival, at: number): Uint8Array | undefined {
  let start = sizeBytes - recentBytes
  if (at < start) return undefined
  for (const chunk of recent) {
    if (at < start + chunk.length) return chunk.subarray(at - start)
    start += chunk.length
  }
  return undefined
}

async function* partsOf(
  arrival: Arrival,
  file: BodyFile,
  [start, end]: readonly [number, number],
  acceptsFiles: boolean,
): AsyncGenerator<BodyPart> {
  let hasPaused = false
  for (let at = start; at < end; ) {
    if (arrival.end !== undefined && 'error' in arrival.end) throw arrival.end.error
    if (at >= arrival.sizeBytes) {
      if (arrival.end !== undefined) return
      await arrival.changed.promise
      continue
    }
    const run: FileRun | undefined = acceptsFiles && !hasPaused ? runOf(file.stored, at, end) : undefined
    if (run !== undefined) {
      yield run
      at += run.sentBytes
      // The client reads slowly: the next part waits for it.
      hasPaused = run.sentBytes < run.length
      continue
    }
    hasPaused = false
    const recent = recentBytesAt(arrival, at)?.subarray(0, end - at)
    const bytes = recent ?? (await file.read(at, Math.min(at + partBytes, arrival.writtenBytes, end)))
    yield bytes
    at += bytes.length
  }
}

function runOf(stored: StoredFile | undefined, start: number, end: number): FileRun | undefined {
  if (stored === undefined) return undefined
  const parts = []
  let at = start
  for (; at < end && parts.length < partsMax; at += partBytes)
    parts.push({ ...stored, start: at, end: Math.min(at + partBytes, end) })
  return { parts, length: Math.min(at, end) - start, sentBytes: 0 }
}
