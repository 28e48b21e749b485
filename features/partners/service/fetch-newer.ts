// Fetches a copy that is newer at a host than in this restored network. The note of the copy says what must arrive.

import { targetOf } from '../../../base/api/route.ts'
import { within } from '../../../base/concurrency/within.ts'
import { Fault } from '../../../base/fault.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import { type PartnerItem, partnerApi } from '../../../services/partners/api.ts'
import { itemKey } from '../../../services/partners/copy-notes.ts'
import { callPartner, downloadBlock } from '../../../services/partners/partner-wire.ts'
import { copyVersion } from './copy-store.ts'
import type { Feed, FeedOptions } from './feed.ts'
import type { HeldCopy } from './sent-copies.ts'

type FetcherOptions = Pick<FeedOptions, 'host' | 'store' | 'wire'>

const recordsMs = 20_000
/** How long one request waits for a download, which continues afterwards. */
const waitMs = 10_000

export class NewerFetcher {
  readonly #options: FetcherOptions
  /** By root. */
  readonly #downloads = new Map<string, Promise<number>>()

  constructor(options: FetcherOptions) {
    this.#options = options
  }

  /**
   * Returns the record sets of a zone as JSON, or the root of a site once it is stored here. Faults: input/invalid,
   * content/*, net/*.
   */
  async fetch(feed: Feed, item: PartnerItem): Promise<string | undefined> {
    const copy = feed.sent.newer().get(itemKey(item))
    if (copy === undefined)
      throw new Fault('input/invalid', `the partner has no newer copy of the ${itemKey(item)}`)
    return await (item.kind === 'zone' ? this.#fetchRecords(feed, copy) : this.#fetchSite(feed, copy))
  }

  async #fetchRecords({ key, owned }: Feed, { name, content, link }: HeldCopy): Promise<string> {
    const call = { key, params: { domain: name }, timeoutMs: recordsMs }
    const answer = await callPartner(this.#options.wire, link.edge, partnerApi.zoneBackup, call)
    const text = key.open(`records ${name}`, answer.backup)
    const backup: { content: string; sets: unknown } | undefined = text && JSON.parse(text)
    if (backup?.content === content) return JSON.stringify(backup.sets)
    throw new Fault('content/mismatch', `${owned.name} has altered the records of ${name}`)
  }

  async #fetchSite(feed: Feed, copy: HeldCopy): Promise<string | undefined> {
    const root = copy.content
    const download = this.#downloads.get(root) ?? this.#download(feed, copy)
    this.#downloads.delete(root)
    if ((await within(this.#options.host.clock, waitMs, download)) !== undefined) return root
    // The next request gets the result, or the error.
    this.#downloads.set(root, download)
    return undefined
  }

  #download({ key }: Feed, { content, link }: HeldCopy): Promise<number> {
    const { host, store, wire } = this.#options
    return copyVersion(store, {
      root: parseCid(content),
      download(cid) {
        const target = targetOf(partnerApi.block, { params: { cid: `${cid}` } })
        return downloadBlock(wire, [link.edge], cid, { key, target })
      },
      known: [],
      received: new Map(),
      bytesMax: host.settings['content.siteBytesMax'],
    })
  }
}
