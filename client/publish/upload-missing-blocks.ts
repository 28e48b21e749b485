// The second pass over a folder: uploads the blocks that an edge lacks, and waits until enough edges store the site.
//
// Blocks that the edge has (from another version, another site or an interrupted upload) are not sent.

import { isFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { formatCid } from '../../content/dag/cid.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { decodeGrant, grantLifeMsMax } from '../../registry-contract/signed/upload-grant.ts'
import { askedCidsMax, publisherApi } from '../../services/publish/api/publisher.ts'
import { signedGrant } from '../access/signed-grant.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import type { Steps } from '../operations/progress.ts'
import { registrationWaiter } from './await-registration.ts'
import type { SiteBlocks } from './hash-folder.ts'
import { sendBlocks, type UploadCall } from './send-blocks.ts'
import { type Delivery, type StoredSite, storeCopies } from './store-copies.ts'

const uploadTimeoutMs = 600_000
/** Sending a change of this size takes less time than asking whether the edge has it. */
const unaskedBytesMax = 64 * 1024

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
  /** Versions that the edge stores. */
  readonly #held: readonly string[]
  readonly #imported: SiteBlocks
  readonly #call: UploadCall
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
    this.#held = monitor.statusOf(edge)?.content.holds ?? []
    this.#imported = imported
    this.#call = { authorization, signal: monitor.signalOf(edge), timeoutMs: uploadTimeoutMs }
  }

  /** Returns the number of blocks that were sent. */
  async run(): Promise<number> {
    const { earlier } = this.#imported
    if (earlier !== undefined && this.#held.includes(earlier.root)) {
      try {
        return await this.#uploadExcept(earlier.blocks)
      } catch (error) {
        // The edge has removed the earlier version meanwhile.
        if (!isFault(error, 'content/missing')) throw error
      }
    }
    return this.#uploadExcept(new Set())
  }

  async #uploadExcept(stored: ReadonlySet<string>): Promise<number> {
    const { blocks } = this.#imported
    const unsure = [...blocks.keys()].filter(cid => !stored.has(cid))
    const bytesOf = (cids: Iterable<string>) =>
      [...cids].reduce((sum, cid) => sum + blocks.get(cid)!.bytes, 0)
    const isSmallChange = stored.size > 0 && bytesOf(unsure) <= unaskedBytesMax
    const missing = isSmallChange
      ? new Set(unsure)
      : await this.#steps.step(`${this.#edge.address} accepts the upload`, () => this.#missingAmong(unsure))
    const bytes = bytesOf(missing)
    const title =
      missing.size === 0
        ? 'nothing to upload: the edge has all blocks'
        : `uploaded ${missing.size} block${missing.size === 1 ? '' : 's'}`
    await this.#steps.bar({ title, activity: 'uploading' }, bytes, async advance => {
      const send = async (): Promise<void> => {
        const isComplete = await sendBlocks(this.#edge, this.#call, this.#imported, missing, advance)
        if (!isComplete) await callEdge(this.#edge, publisherApi.complete, this.#call)
      }
      // A small change is the first request, so the edge may not know the name yet.
      await (isSmallChange ? this.#whenRegistered(send) : send())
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
}

/** Authorizes the upload of `root` for a name of the wallet. */
export function signGrant(wallet: Wallet, name: string, root: string): Promise<string> {
  return signedGrant(wallet, { name, root, untilAt: Date.now() + grantLifeMsMax })
}
