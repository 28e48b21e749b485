// The second pass over a folder: uploads the blocks that an edge lacks, and waits until enough edges store the site.
//
// Blocks that the edge has (from another version, another site or an interrupted upload) are not sent.

import { edgeApi } from '../../base/api/edge.ts'
import { askedCidsMax, publisherApi } from '../../base/api/publisher.ts'
import { isFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { Block } from '../../content/dag/block.ts'
import { writeCar } from '../../content/dag/car.ts'
import { formatCid } from '../../content/dag/cid.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { decodeGrant, grantLifeMsMax } from '../../registry-contract/signed/upload-grant.ts'
import type { NetworkEdge } from '../network-profile.ts'
import type { Steps } from '../progress.ts'
import { signedGrant } from '../signed-grant.ts'
import { registrationWaiter } from './await-registration.ts'
import { readBlocks, type SiteBlocks } from './hash-folder.ts'
import { type Delivery, type StoredSite, storeCopies } from './store-copies.ts'

/** One CAR stream is large compared with a round trip, and small enough to be sent again. */
const streamBytes = 4 * 1024 * 1024
/** One stream is in flight while the edge stores the end of the other and responds. */
const streamsMax = 2
const uploadTimeoutMs = 600_000

/** `grant` is the value of the Authorization header. Throws the Faults of `storeCopies`. */
export function uploadMissingBlocks(
  delivery: Delivery,
  imported: SiteBlocks,
  grant: string,
): Promise<StoredSite> {
  const whenRegistered = registrationWaiter(delivery.monitor, decodeGrant(grant, Date.now()).name)
  return storeCopies(delivery, formatCid(imported.root), edge =>
    new Upload(delivery, edge, imported, grant, whenRegistered).run(),
  )
}

class Upload {
  readonly #steps: Steps
  readonly #edge: NetworkEdge
  readonly #imported: SiteBlocks
  readonly #call: { authorization: string; signal: AbortSignal; timeoutMs: number }
  readonly #whenRegistered: ReturnType<typeof registrationWaiter>

  constructor(
    { monitor, steps }: Delivery,
    edge: NetworkEdge,
    imported: SiteBlocks,
    authorization: string,
    whenRegistered: ReturnType<typeof registrationWaiter>,
  ) {
    this.#whenRegistered = whenRegistered
    this.#steps = steps
    this.#edge = edge
    this.#imported = imported
    this.#call = { authorization, signal: monitor.signalOf(edge), timeoutMs: uploadTimeoutMs }
  }

  /** Returns the number of blocks that were sent. */
  async run(): Promise<number> {
    const { earlier } = this.#imported
    if (earlier !== undefined && (await this.#stores(earlier.root))) {
      try {
        return await this.#uploadExcept(earlier.blocks)
      } catch (error) {
        // The edge has removed the earlier version meanwhile.
        if (!isFault(error, 'content/missing')) throw error
      }
    }
    return this.#uploadExcept(new Set())
  }

  async #stores(root: string): Promise<boolean> {
    const { content } = await callEdge(this.#edge, edgeApi.status, { signal: this.#call.signal })
    return content.holds.includes(root)
  }

  async #uploadExcept(stored: ReadonlySet<string>): Promise<number> {
    const { blocks } = this.#imported
    const unsure = [...blocks.keys()].filter(cid => !stored.has(cid))
    const missing = await this.#steps.step(`${this.#edge.address} accepts the upload`, () =>
      this.#missingAmong(unsure),
    )
    const bytes = [...missing].reduce((sum, cid) => sum + blocks.get(cid)!.bytes, 0)
    const title =
      missing.size === 0
        ? 'nothing to upload: the edge has all blocks'
        : `uploaded ${missing.size} block${missing.size === 1 ? '' : 's'}`
    await this.#steps.bar(title, bytes, async advance => {
      await this.#sendAll(missing, advance)
      await callEdge(this.#edge, publisherApi.complete, this.#call)
    })
    return missing.size
  }

  async #missingAmong(cids: readonly string[]): Promise<Set<string>> {
    const missing = new Set<string>()
    for (let i = 0; i < cids.length; i += askedCidsMax) {
      const call = { ...this.#call, body: { cids: cids.slice(i, i + askedCidsMax) }, timeoutMs: 60_000 }
      const answer = await this.#whenRegistered(() => callEdge(this.#edge, publisherApi.missing, call))
      for (const cid of answer.missing) if (this.#imported.blocks.has(cid)) missing.add(cid)
    }
    return missing
  }

  /** Reads the next blocks while the last ones are being sent. */
  async #sendAll(missing: ReadonlySet<string>, advance: (bytes: number) => void): Promise<void> {
    let batch: Block[] = []
    let batchBytes = 0
    const sending: Promise<void>[] = []
    const send = async (blocks: readonly Block[], bytes: number): Promise<void> => {
      const parts: Uint8Array[] = []
      for await (const part of writeCar([this.#imported.root], blocks)) parts.push(part)
      await callEdge(this.#edge, publisherApi.blocks, { ...this.#call, body: Buffer.concat(parts) })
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
    await readBlocks(this.#imported, missing, async block => {
      batch.push(block)
      batchBytes += block.bytes.length
      if (batchBytes >= streamBytes) await flush()
    })
    await flush()
    await Promise.all(sending)
  }
}

/** Authorizes the upload of `root` for a name of the wallet. */
export function signGrant(wallet: Wallet, name: string, root: string): Promise<string> {
  return signedGrant(wallet, { name, root, untilAt: Date.now() + grantLifeMsMax })
}
