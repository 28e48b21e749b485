// Sends blocks of a site to an edge.

import { publisherApi } from '../../base/api/publisher.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { Block } from '../../content/dag/block.ts'
import { writeCar } from '../../content/dag/car.ts'
import type { NetworkEdge } from '../network-profile.ts'
import { readBlocks, type SiteBlocks } from './hash-folder.ts'

/** One CAR stream is large compared with a round trip, and small enough to be sent again. */
const streamBytes = 4 * 1024 * 1024
/** One stream is in flight while the edge stores the end of the other and responds. */
const streamsMax = 2

export interface UploadCall {
  readonly authorization: string
  readonly signal: AbortSignal
  readonly timeoutMs: number
}

/** Reads the next blocks while the last ones are being sent. */
export async function sendBlocks(
  edge: NetworkEdge,
  call: UploadCall,
  imported: SiteBlocks,
  missing: ReadonlySet<string>,
  advance: (bytes: number) => void,
): Promise<void> {
  let batch: Block[] = []
  let batchBytes = 0
  const sending: Promise<void>[] = []
  const send = async (blocks: readonly Block[], bytes: number): Promise<void> => {
    const parts: Uint8Array[] = []
    for await (const part of writeCar([imported.root], blocks)) parts.push(part)
    await callEdge(edge, publisherApi.blocks, { ...call, body: Buffer.concat(parts) })
    advance(bytes)
  }
  const flush = async (): Promise<void> => {
    if (sending.length === streamsMax) await sending.shift()
    if (batch.length > 0) sending.push(send(batch, batchBytes))
    // The error is thrown when the promise is awaited.
    sending.at(-1)?.catch(() => {})
    batch = []
    batchBytes = 0
  }
  await readBlocks(imported, missing, async block => {
    batch.push(block)
    batchBytes += block.bytes.length
    if (batchBytes >= streamBytes) await flush()
  })
  await flush()
  await Promise.all(sending)
}
