// Records what an owner has sent to one host, and so finds the copies that are newer than a restored backup.
//
// Each copy carries a sealed note with its content and a version, which the owner stores before it sends the copy. A
// note with a version above the stored one was written after the backup.

import type { PartnerItem } from '../../../services/partners/api.ts'
import { itemKey, itemsIn, type Noted, openNote } from '../../../services/partners/copy-notes.ts'
import type { PartnerKey } from '../../../services/partners/partner-key.ts'
import type { Partnerships, Sent } from '../../../services/partners/partnerships.ts'
import type { Link } from './link.ts'
import type { OwnContent, OwnZone, Plan } from './mirror-plan.ts'

/** A copy at an edge of the host, with what its note says. */
export interface HeldCopy extends PartnerItem, Sent {
  readonly link: Link
}

interface SentCopiesOptions {
  /** The id of the partnership. */
  readonly id: string
  readonly key: PartnerKey
  readonly own: OwnContent
  readonly partnerships: Partnerships
  readonly links: () => readonly Link[]
}

/** A zone that follows a primary server catches up there after a restore, so all its versions count as one. */
export const contentOfZone = ({ log }: OwnZone): string => (log.settings.primary ? 'secondary' : log.digest)

export class SentCopies {
  readonly #options: SentCopiesOptions
  readonly #opened = new WeakMap<Noted, Sent | undefined>()

  constructor(options: SentCopiesOptions) {
    this.#options = options
  }

  /** Returns what was last offered of a zone or a site. Its version is the date of the first such offer. */
  lastOf(item: PartnerItem): Sent | undefined {
    return this.#options.partnerships.sent(this.#options.id, itemKey(item))
  }

  /** Returns the copies at an edge, without those whose notes this team has not written. */
  heldAt(link: Link): HeldCopy[] {
    return itemsIn(link.holdings).flatMap(({ held, ...item }) => {
      const sent = held && this.#open(item, held)
      return sent === undefined ? [] : { ...item, ...sent, link }
    })
  }

  /** Returns, by `itemKey`, the copies that were sent after the backup from which this network was restored. */
  newer(): Map<string, HeldCopy> {
    const found = new Map<string, HeldCopy>()
    for (const copy of this.#held()) {
      const key = itemKey(copy)
      const known = Math.max(this.lastOf(copy)?.version ?? 0, found.get(key)?.version ?? 0)
      if (copy.version > known && copy.content !== this.#contentOf(copy)) found.set(key, copy)
    }
    return found
  }

  /** Returns undefined until `record` has stored this content. */
  noteFor(item: PartnerItem, content: string): string | undefined {
    const last = this.lastOf(item)
    if (last?.content !== content) return undefined
    return this.#options.key.seal(`note ${itemKey(item)}`, JSON.stringify({ version: last.version, content }))
  }

  /** Call it before each offer, because a backup must know of all that the host had at its time. */
  async record({ zones, sites }: Plan): Promise<void> {
    const { id, partnerships } = this.#options
    const newer = this.newer()
    const held = Map.groupBy(this.#held(), itemKey)
    const items: PartnerItem[] = [
      ...zones.map(({ name }) => ({ kind: 'zone' as const, name })),
      ...sites.filter(({ root }) => root !== undefined).map(({ name }) => ({ kind: 'site' as const, name })),
    ]
    const rows = items.flatMap(item => {
      const key = itemKey(item)
      const content = this.#contentOf(item)
      if (content === undefined || newer.has(key)) return []
      const version = Math.max(0, ...(held.get(key) ?? []).map(copy => copy.version))
      const last = this.lastOf(item)
      const isRecorded = last?.content === content && last.version >= version
      return isRecorded ? [] : { type: 'sent' as const, id, item: key, content, version }
    })
    await partnerships.put(...rows)
  }

  /** Lets the next offer replace a newer copy. */
  async settle(item: PartnerItem): Promise<void> {
    const { id, partnerships } = this.#options
    const key = itemKey(item)
    const copy = this.newer().get(key)
    if (copy !== undefined)
      await partnerships.put({ type: 'sent', id, item: key, content: copy.content, version: copy.version })
  }

  #held(): HeldCopy[] {
    return this.#options.links().flatMap(link => this.heldAt(link))
  }

  #open(item: PartnerItem, held: Noted): Sent | undefined {
    if (!this.#opened.has(held)) this.#opened.set(held, openNote(this.#options.key, item, held))
    return this.#opened.get(held)
  }

  #contentOf({ kind, name }: PartnerItem): string | undefined {
    const { own } = this.#options
    if (kind === 'site') return own.rootOf(name)
    const zone = own.zoneOf(name)
    return typeof zone === 'string' ? undefined : contentOfZone(zone)
  }
}
