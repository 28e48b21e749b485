// Puts a response into the store when its body has arrived: a large one in a file, others in memory.

import type { Share } from '../../base/limits/fair-share.ts'
import type { Meter } from '../../base/meter.ts'
import { chunksOf } from '../semantics/body.ts'
import type { IngressResponse } from '../semantics/message.ts'
import { type BodyFiles, BodyOnDisk, fileBytesMin } from './body-on-disk.ts'
import { createSharedBody, type SharedBody } from './replayable-body.ts'
import type { Store, Stored } from './response-store.ts'

export interface StorageOptions {
  readonly store: Store
  /** Longer bodies are not kept in memory. */
  readonly bodyBytesMax: number
  /** Memory (bytes) for bodies that arrive and may be kept. */
  readonly arriving: Share
  /** Large bodies of known size go to these files. Without them, all bodies are in memory. */
  readonly files?: BodyFiles | undefined
  readonly meter: Meter
}

export interface Resource {
  readonly key: string
  /** Set if it was invalidated in the meantime. */
  readonly outdated: boolean
}

/** How far an origin may be ahead of the slowest reader of a body that is not kept. */
const aheadBytesMax = 256 * 1024

let bodies = 0

/** The response can be used at once. A string says why it is not stored. */
export function storeArriving(
  options: StorageOptions,
  resource: Resource,
  { body: source, sizeBytes }: IngressResponse,
  head: Omit<Stored, 'body'>,
): Stored | 'too long' | 'no memory' {
  const { store, bodyBytesMax, arriving, files, meter } = options
  const isLarge = sizeBytes !== undefined && sizeBytes >= fileBytesMin
  const file = isLarge ? files?.open(sizeBytes, () => store.remove(resource.key)) : undefined
  if (file === undefined && (sizeBytes ?? 0) > bodyBytesMax) return 'too long'
  // Reserves memory for the beginning at once, because a chunk dropped before the first reader joins is lost for all.
  const roomBytes = sizeBytes ?? Math.min(bodyBytesMax, aheadBytesMax)
  if (file === undefined && !arriving.acquire(roomBytes)) return 'no memory'
  const body = file
    ? new BodyOnDisk(chunksOf(source), sizeBytes!, file)
    : bodyInMemory(options, chunksOf(source), roomBytes)
  const stored = { ...head, body, bodyId: ++bodies }
  void body.kept.then(isWhole => {
    if (!isWhole) return
    if (resource.outdated) body.setStored(false)
    else store.put(resource.key, stored)
    meter.count('cache.stored')
  })
  return stored
}

/** `roomBytes` were reserved for it. */
function bodyInMemory(
  { bodyBytesMax, arriving }: StorageOptions,
  source: AsyncIterable<Uint8Array>,
  roomBytes: number,
): SharedBody {
  let [bytes, held] = [0, roomBytes]
  const mayKeep = (more: number): boolean => {
    bytes += more
    if (bytes <= held) return true
    if (bytes > bodyBytesMax || !arriving.acquire(bytes - held)) return false
    held = bytes
    return true
  }
  const body = createSharedBody(source, { mayKeep, aheadBytesMax, share: arriving })
  const release = (): void => {
    arriving.release(held)
    held = 0
  }
  // A body that is not kept first waits for its slowest reader.
  void body.done.then(release)
  void body.kept.then(isWhole => isWhole && release())
  return body
}
