// The second pass over a folder: uploads the blocks that an edge lacks, and waits until enough edges store the site.
//
// Blocks that the edge has (from another version, another site or an interrupted upload) are not sent.

import { edgeApi } from '../../base/api/edge.ts'
import { askedCidsMax, publisherApi } from '../../base/api/publisher.ts'
import { isFault } from '../../base/fault.ts'
import { delay } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { Block } from '../../content/dag/block.ts'
import { writeCar } from '../../content/dag/car.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { encodeGrant, grantLifeMsMax, grantText } from '../../registry-contract/signed/upload-grant.ts'
import type { EdgeMonitor } from '../io/edge-monitor.ts'
import type { NetworkEdge } from '../network-profile.ts'
import type { Steps } from '../progress.ts'
import { type Imported, readBlocks } from './hash-folder.ts'
import { type CopiesRequest, type StoredSite, storeCopies } from './store-copies.ts'

export interface UploadRequest extends CopiesRequest {
  readonly imported: Imported
  /** This is the value of the Authorization header. */
  readonly grant: string
}

/** Bytes per CAR stream: large compared with a round trip, and small enough to be sent again. */
const streamBytes = 4 * 1024 * 1024
const uploadTimeoutMs = 600_000
/** Time for the edge to read the block with a new registration. */
const registrationDelayMaxMs = 60_000

/** Throws the Faults of `storeCopies`. */
export function uploadMissingBlocks(
  request: UploadRequest,
  monitor: EdgeMonitor,
  steps: Steps,
): Promise<StoredSite> {
  return storeCopies(request, monitor, steps, edge => uploadTo(edge, request, monitor.signalOf(edge), steps))
}

async function uploadTo(
  edge: NetworkEdge,
  request: UploadRequest,
  signal: AbortSignal,
  steps: Steps,
): Promise<number> {
  const { earlier } = request.imported
  if (earlier !== undefined && (await stores(edge, earlier.root, signal))) {
    try {
      return await uploadMissing(edge, request, { signal, stored: earlier.blocks }, steps)
    } catch (error) {
      // The edge has removed the earlier version meanwhile.
      if (!isFault(error, 'content/missing')) throw error
    }
  }
  return uploadMissing(edge, request, { signal, stored: new Set() }, steps)
}

/** `stored`: blocks that the edge need not be asked for. */
async function uploadMissing(
  edge: NetworkEdge,
  request: UploadRequest,
  { signal, stored }: { signal: AbortSignal; stored: ReadonlySet<string> },
  steps: Steps,
): Promise<number> {
  const { imported, grant: authorization } = request
  const unsure = [...imported.blocks.keys()].filter(cid => !stored.has(cid))
  const missing = await steps.step(`${edge.address} accepts the upload`, () =>
    missingAt(edge, request, unsure, signal),
  )
  const bytes = [...missing].reduce((sum, cid) => sum + imported.blocks.get(cid)!.bytes, 0)
  const title =
    missing.size === 0
      ? 'nothing to upload: the edge has all blocks'
      : `uploaded ${missing.size} block${missing.size === 1 ? '' : 's'}`
  await steps.bar(title, bytes, async advance => {
    await sendBlocks(edge, request, missing, { signal, advance })
    await callEdge(edge, publisherApi.complete, { authorization, timeoutMs: uploadTimeoutMs, signal })
  })
  return missing.size
}

async function stores(edge: NetworkEdge, root: string, signal: AbortSignal): Promise<boolean> {
  const { content } = await callEdge(edge, edgeApi.status, { timeoutMs: 10_000, signal })
  return content.holds.includes(root)
}

async function missingAt(
  edge: NetworkEdge,
  { imported: { blocks }, grant: authorization }: UploadRequest,
  cids: readonly string[],
  signal: AbortSignal,
): Promise<Set<string>> {
  const missing = new Set<string>()
  for (let i = 0; i < cids.length; i += askedCidsMax) {
    const body = { cids: cids.slice(i, i + askedCidsMax) }
    const request = { body, authorization, signal, timeoutMs: 60_000 }
    const answer = await whenRegistered(() => callEdge(edge, publisherApi.missing, request))
    for (const cid of answer.missing) if (blocks.has(cid)) missing.add(cid)
  }
  return missing
}

/** Repeats a request that needs a registered name until the edge has read the block with the registration. */
export async function whenRegistered<T>(ask: () => Promise<T>): Promise<T> {
  const endsAt = performance.now() + registrationDelayMaxMs
  for (let pauseMs = 50; ; pauseMs = Math.min(1.5 * pauseMs, 1000)) {
    try {
      return await ask()
    } catch (error) {
      if (!isFault(error, 'name/invalid') || performance.now() > endsAt) throw error
      await delay(pauseMs)
    }
  }
}

/** Reads the next blocks while the last ones are being sent. */
async function sendBlocks(
  edge: NetworkEdge,
  { imported, grant: authorization }: UploadRequest,
  missing: ReadonlySet<string>,
  { signal, advance }: { signal: AbortSignal; advance: (bytes: number) => void },
): Promise<void> {
  let batch: Block[] = []
  let batchBytes = 0
  let sending: Promise<void> = Promise.resolve()
  const send = async (blocks: readonly Block[], bytes: number): Promise<void> => {
    const parts: Uint8Array[] = []
    for await (const part of writeCar([imported.root], blocks)) parts.push(part)
    const body = Buffer.concat(parts)
    await callEdge(edge, publisherApi.blocks, { body, authorization, timeoutMs: uploadTimeoutMs, signal })
    advance(bytes)
  }
  const flush = async (): Promise<void> => {
    await sending
    if (batch.length > 0) sending = send(batch, batchBytes)
    // Reported when it is awaited.
    sending.catch(() => {})
    batch = []
    batchBytes = 0
  }
  await readBlocks(imported, missing, async block => {
    batch.push(block)
    batchBytes += block.bytes.length
    if (batchBytes >= streamBytes) await flush()
  })
  await flush()
  await sending
}

/** Authorizes the upload of `root` for a name of the wallet. */
export async function signGrant(wallet: Wallet, name: string, root: string): Promise<string> {
  const terms = { name, root, untilAt: Date.now() + grantLifeMsMax }
  return encodeGrant({ ...terms, signature: await wallet.sign(grantText(terms)) })
}
