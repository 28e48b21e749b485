// Computes the CIDs of the chunks of files on several cores, without keeping their bytes.

import { subtle } from 'node:crypto'
import type { CID } from 'multiformats/cid'
import { createYield } from '../../base/io/yield.ts'
import { type Built, chunkBytes } from '../dag/build-dag.ts'
import { cidOf, cidOfDigest, rawCodec } from '../dag/cid.ts'
import { ChunkReader, chunkCount } from './file-chunks.ts'
import type { ScannedFile } from './scan-folder.ts'

/** A smaller chunk is hashed faster than it is passed to the thread pool. */
const pooledBytesMin = 64 * 1024
/** Keeps the four threads of the pool busy while the next chunks are read. */
const pendingMax = 16

interface PendingChunk {
  readonly file: ScannedFile
  readonly cid: CID | Promise<CID>
  readonly bytes: number
}

/** Calls `onFile` with the leaves of each file, in order. Throws as `ChunkReader.read`. */
export async function hashChunks(
  files: readonly ScannedFile[],
  onFile: (file: ScannedFile, leaves: readonly Built[]) => Promise<void>,
  onBytes: (bytes: number) => void,
): Promise<void> {
  using reader = new ChunkReader(new Uint8Array(chunkBytes))
  const pause = createYield()
  const pending: PendingChunk[] = []
  const leaves: Built[] = []
  const finishOldest = async (): Promise<void> => {
    const { file, cid, bytes } = pending.shift()!
    leaves.push({ cid: await cid, totalBytes: bytes })
    onBytes(bytes)
    if (leaves.length === chunkCount(file)) await onFile(file, leaves.splice(0))
    await pause()
  }
  for (const file of files) {
    for (let index = 0; index < chunkCount(file); index++) {
      const chunk = reader.read(file, index)
      pending.push({ file, cid: cidOfChunk(chunk), bytes: chunk.length })
      if (pending.length === pendingMax) await finishOldest()
    }
  }
  while (pending.length > 0) await finishOldest()
}

/** The chunk may be overwritten at once, because Web Crypto copies its input before it returns. */
function cidOfChunk(chunk: Uint8Array): CID | Promise<CID> {
  if (chunk.length < pooledBytesMin) return cidOf(rawCodec, chunk)
  return subtle
    .digest('SHA-256', chunk as Uint8Array<ArrayBuffer>)
    .then(digest => cidOfDigest(rawCodec, new Uint8Array(digest)))
}
