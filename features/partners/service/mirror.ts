// Decides what one edge of a host answers for one owner, from its copies and from what it knows of the owner.
//
//   the owner               DNS for a current zone                  for an outdated one
//   sends offers            the owner's answers                     SERVFAIL
//   is silent, but ready    SERVFAIL                                SERVFAIL
//   is down                 this edge for the sites that it has     the same

import { withoutFault } from '../../../base/fault.ts'
import type { Infer } from '../../../base/schema.ts'
import { checkRule } from '../../../edge/rules/check-rule.ts'
import { withSource } from '../../../resolver/replica/zone-sources.ts'
import { copySource, openCopy } from '../../../resolver/transfer/copied-zone.ts'
import { parseName } from '../../../resolver/wire/name.ts'
import { createUnavailableZone, type Zone } from '../../../resolver/zone/zone.ts'
import type { BaseHost } from '../../../services/host.ts'
import { type Offer, partnerApi, type ZoneCopy } from '../../../services/partners/api.ts'
import type { savedContact } from '../../../services/partners/copy-files.ts'
import type { MirroredSite } from '../../../services/partners/mirror-table.ts'
import { callPartner, type PartnerWire } from '../../../services/partners/partner-wire.ts'
import { isInForce } from '../../../services/rules/api.ts'
import type { HeldCopies } from './held-copies.ts'

type Contact = { -readonly [Key in keyof Infer<typeof savedContact>]: Infer<typeof savedContact>[Key] }

export interface MirrorOptions {
  readonly host: Pick<BaseHost, 'clock' | 'date' | 'settings'>
  readonly wire: PartnerWire
  readonly isOverTraffic: () => boolean
  readonly onChange: () => void
}

/** Two offers may be late. With the probe and the TTL of 30 s, the owner's addresses are gone within a minute. */
const silenceMs = 12_000
const probeEveryMs = 5000
/** How long a copy may lag. */
const lagMs = 25_000

export class Mirror {
  readonly copies: HeldCopies
  readonly contact: Contact
  readonly #options: MirrorOptions
  /** By domain, when the copy was last known to be current. */
  readonly #currentAt = new Map<string, number>()
  readonly #built = new Map<string, { readonly copy: ZoneCopy; readonly mode: string; readonly zone: Zone }>()
  #offeredAt = Number.NEGATIVE_INFINITY
  #probeAt = 0
  #withinTrafficAt = Number.NEGATIVE_INFINITY

  constructor(options: MirrorOptions, copies: HeldCopies, contact: Contact = {}) {
    this.#options = options
    this.copies = copies
    this.contact = { ...contact }
  }

  get isOwnerDown(): boolean {
    return this.contact.downSinceAt !== undefined
  }

  get isOwnerSilent(): boolean {
    return this.#options.host.clock.now() - this.#offeredAt > lagMs
  }

  /** Whether the settings have changed so that this edge may contact no edge of the owner. */
  get isOwnerForbidden(): boolean {
    const edges = this.copies.offer?.edges
    return edges !== undefined && !edges.some(({ address }) => this.#options.wire.permits(address))
  }

  /** Fault input/invalid. */
  take(offer: Offer): void {
    for (const rule of offer.sites.flatMap(({ rules }) => rules ?? [])) checkRule(rule)
    const { clock, date } = this.#options.host
    this.#offeredAt = clock.now()
    this.contact.heardAt = Math.floor(date())
    this.#setDown(false)
    for (const name of this.#currentAt.keys()) if (!this.copies.zones.has(name)) this.#currentAt.delete(name)
    for (const { name, digest } of offer.zones)
      if (digest !== undefined && this.copies.zones.get(name)?.copy.digest === digest)
        this.#currentAt.set(name, clock.now())
    this.copies.follow(offer)
  }

  /** Throws the Faults of `HeldCopies.putZone`. */
  async putZone(copy: ZoneCopy): Promise<void> {
    await this.copies.putZone(copy)
    this.#currentAt.set(copy.name, this.#options.host.clock.now())
  }

  /** Asks a silent owner whether it is ready. */
  async probe(): Promise<void> {
    const { host, wire } = this.#options
    const edges = this.copies.offer?.edges
    const offeredAt = this.#offeredAt
    const now = host.clock.now()
    if (edges === undefined || now - offeredAt < silenceMs || now < this.#probeAt) return
    this.#probeAt = now + probeEveryMs
    if (this.isOwnerForbidden) return
    const answers = await Promise.all(
      edges.map(edge => callPartner(wire, edge, partnerApi.ready, {}).catch(withoutFault)),
    )
    if (this.#offeredAt === offeredAt) this.#setDown(!answers.some(answer => answer?.isReady))
  }

  /** Returns the sites that HTTP serves. Beyond the quota, that ends when no resolver has this edge's address. */
  served(): MirroredSite[] {
    const { host, isOverTraffic } = this.#options
    if (!isOverTraffic()) this.#withinTrafficAt = host.clock.now()
    if (host.clock.now() - this.#withinTrafficAt > 60_000) return []
    return (this.copies.offer?.sites ?? []).flatMap(({ name, isServed, rules }) => {
      const root = this.copies.sites.get(name)?.root
      if (root === undefined || !(isServed || rules)) return []
      return { name, root, rules: rules?.filter(rule => isInForce({ rule }, host.date())) ?? [] }
    })
  }

  hasLiveVersion(site: string): boolean {
    const root = this.copies.sites.get(site)?.root
    return root !== undefined && this.copies.wantedOf(site)?.root === root
  }

  isCurrent(domain: string): boolean {
    return this.#options.host.clock.now() - (this.#currentAt.get(domain) ?? Number.NEGATIVE_INFINITY) <= lagMs
  }

  /** A zone is the same object until its answers change. */
  zones(): Zone[] {
    const served = this.#options.isOverTraffic() ? [] : this.served().map(({ name }) => name)
    for (const name of this.#built.keys()) if (!this.copies.zones.has(name)) this.#built.delete(name)
    return [...this.copies.zones].map(([name, { copy, packed }]) => {
      const isOrphan = this.copies.offer?.zones.find(zone => zone.name === name)?.isOrphan === true
      const isAlone = this.isOwnerDown || isOrphan
      const named = isAlone ? copy.sites.map(site => site.name).filter(site => served.includes(site)) : []
      const isAnswered = isAlone || this.isCurrent(name)
      const mode = isAnswered ? `${isAlone} ${named}` : ''
      const known = this.#built.get(name)
      if (known?.copy === copy && known.mode === mode) return known.zone
      const source = copySource(packed, named, isAlone)
      const zone = isAnswered ? withSource(openCopy(source), source) : createUnavailableZone(parseName(name))
      this.#built.set(name, { copy, mode, zone })
      return zone
    })
  }

  setReported(isDown: boolean): void {
    this.contact.isReported = isDown
    this.#options.onChange()
  }

  #setDown(isDown: boolean): void {
    if (isDown === this.isOwnerDown) return
    this.contact.downSinceAt = isDown ? Math.floor(this.#options.host.date()) : undefined
    this.#options.onChange()
  }
}
