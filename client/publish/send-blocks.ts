// Sends blocks of a site to an edge, as CAR streams in overlapping requests.
//
// The bodies are built in a few buffers that are used again: new ones would cause full garbage collections.

import { isFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { createYield } from '../../base/io/yield.ts'
import type { Block } from '../../content/dag/block.ts'
import { chunkBytes } from '../../content/dag/build-dag.ts'
import { carHeader, sectionHeadBytes, writeSectionHead } from '../../content/dag/car.ts'
import { formatCid, verifies } from '../../content/dag/cid.ts'
import { fileChanged } from '../../content/io/file-chunks.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { readBlocks, type SiteBlocks } from './hash-folder.ts'

/** One CAR stream is large compared with a round trip, and small enough to be sent again. */
const streamBytes = 4 * 1024 * 1024
/** The other streams keep the link full while the edge stores the end of one and responds. */
const streamsMax = 3
/** Files are read synchronously, and the running requests make no progress meanwhile. */
const readingMs = 3

export interface UploadCall {
  readonly authorization: string
  readonly signal: AbortSignal
  readonly timeoutMs: number
}

class CarBody {
  readonly cids = new Set<string>()
  blockBytes = 0
  readonly buffer: Uint8Array
  #length: number

  constructor(header: Uint8Array, buffer: Uint8Array = Buffer.allocUnsafeSlow(streamBytes)) {
    this.buffer = buffer
    this.buffer.set(header)
    this.#length = header.length
  }

  get bytes(): Uint8Array {
    return this.buffer.subarray(0, this.#length)
  }

  hasRoomFor(block: Block): boolean {
    return this.#length + sectionHeadBytes(block) + block.bytes.length <= this.buffer.length
  }

  add(block: Block): void {
    const offset = writeSectionHead(block, this.buffer, this.#length)
    this.buffer.set(block.bytes, offset)
    this.#length = offset + block.bytes.length
    this.blockBytes += block.bytes.length
    this.cids.add(formatCid(block.cid))
  }
}

/**
 * Returns whether the edge has also completed the upload, which it does if all blocks fit into one request. Throws the
 * Faults of `callEdge`, and config/unreadable for a file that has changed since it was hashed.
 */
export async function sendBlocks(
  edge: NetworkEdge,
  call: UploadCall,
  imported: SiteBlocks,
  missing: ReadonlySet<string>,
  advance: (bytes: number) => void,
): Promise<boolean> {
  if (missing.size === 0) return false
  const header = await carHeader([imported.root])
  const ended = new AbortController()
  const signal = AbortSignal.any([call.signal, ended.signal])
  const sending = new Map<CarBody, Promise<CarBody>>()
  let isComplete = false
  const send = async (body: CarBody): Promise<CarBody> => {
    const query = { complete: body.cids.size === missing.size ? ('yes' as const) : undefined }
    try {
      const answer = await callEdge(edge, publisherApi.blocks, { ...call, signal, query, body: body.bytes })
      isComplete = answer.complete === true
    } catch (error) {
      if (isFault(error, 'content/mismatch')) await requireUnchanged(imported, body.cids)
      throw error
    }
    advance(body.blockBytes)
    return body
  }
  /** Returns the buffer of a request that has ended, if it had to wait for one. */
  const start = async (body: CarBody): Promise<Uint8Array | undefined> => {
    const done = sending.size === streamsMax ? await Promise.race(sending.values()) : undefined
    if (done !== undefined) sending.delete(done)
    const sent = send(body)
    // The error is thrown when the promise is awaited.
    sent.catch(() => {})
    sending.set(body, sent)
    return done?.buffer
  }

  const pause = createYield(readingMs, 1)
  let next = new CarBody(header)
  const add = async (block: Block): Promise<void> => {
    if (!next.hasRoomFor(block)) next = new CarBody(header, await start(next))
    next.add(block)
    await pause()
  }
  try {
    await readBlocks(imported, missing, add, new Uint8Array(chunkBytes))
    await start(next)
    await Promise.all(sending.values())
    return isComplete
  } catch (error) {
    ended.abort()
    throw error
  }
}

/** Finds a file that has changed without a new size or time, as one that a program writes through mmap(2). */
function requireUnchanged(imported: SiteBlocks, cids: ReadonlySet<string>): Promise<void> {
  return readBlocks(imported, cids, async ({ cid, bytes }) => {
    const { from } = imported.blocks.get(formatCid(cid))!
    if ('file' in from && !verifies(cid, bytes)) throw fileChanged(from.file)
  })
}
