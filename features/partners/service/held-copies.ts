// What one edge of a host holds for one owner: it follows the owner's offers, within the quota and the deny list.

import type { CID } from 'multiformats/cid'
import { targetOf } from '../../../base/api/route.ts'
import { sizeText } from '../../../base/bytes.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { runInSlices } from '../../../base/io/yield.ts'
import type { Infer } from '../../../base/schema.ts'
import { isWithinDomain } from '../../../base/text/within-domain.ts'
import type { Block } from '../../../content/dag/block.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import { lifetimeOf } from '../../../resolver/dnssec/validate-zone.ts'
import { type PackedCopy, packCopy, withAddresses } from '../../../resolver/transfer/copied-zone.ts'
import type { BaseHost } from '../../../services/host.ts'
import {
  type Holdings,
  type Offer,
  partnerApi,
  partnerLimits,
  type ZoneCopy,
} from '../../../services/partners/api.ts'
import type { heldSite, savedCopies, savedZone } from '../../../services/partners/copy-files.ts'
import { downloadBlock, type PartnerWire } from '../../../services/partners/partner-wire.ts'
import { type CopyStore, copyVersion, obstacleIn, type Progress } from './copy-store.ts'

type SavedZone = Infer<typeof savedZone>
export type HeldZone = SavedZone & { readonly packed: PackedCopy }
type HeldSite = Infer<typeof heldSite>

export interface CopiesOptions {
  readonly host: Pick<BaseHost, 'clock' | 'date' | 'settings' | 'stack'>
  readonly store: CopyStore
  readonly wire: PartnerWire
  readonly diskBytes: () => number
  /** Returns why the host keeps a domain for itself, or for another owner. */
  readonly conflictOf: (domain: string) => string | undefined
  readonly onChange: (what: 'zones' | 'sites') => void
}

interface Attempt {
  readonly root: string
  readonly received: Map<string, number>
  retryAt: number
  refusal?: string
  /** How far the last download came. The next one begins only if that much fits. */
  reached?: Progress
  hasDownloaded?: boolean
  /** Number of downloads whose blocks were thrown away. */
  wastedCount: number
}

/** Copies arrive only below the first share of the store, and give way to the host's own sites above the second. */
const share = { fetchedBelow: 0.8, droppedAbove: 0.9 }
/** Zones are kept in memory. */
const zonesBytesMax = 64 * 1024 * 1024
const retryMs = { usual: 10_000, wasted: 60_000, max: 86_400_000 }
/** After a start, the store first has to find its versions again. */
const startMs = 60_000
/**
 * How long the previous version of a site stays for downloads that have begun. Together, these versions may
 * take the disk quota a second time.
 */
const previousMs = 10 * 60_000

/** The edge may have moved since it got the copy. Throws a Fault for an invalid one. */
export async function restoreZone(saved: SavedZone, { settings }: CopiesOptions['host']): Promise<HeldZone> {
  const sites = saved.copy.sites.map(site => ({
    ...site,
    records: withAddresses(site.records, settings['edge.address'], settings['edge.ipv6']),
  }))
  return { ...saved, packed: await runInSlices(packCopy({ ...saved.copy, sites })) }
}

export class HeldCopies {
  offer: Offer | undefined
  readonly zones: Map<string, HeldZone>
  readonly sites: Map<string, HeldSite>
  readonly #options: CopiesOptions
  readonly #trash: Set<string>
  readonly #attempts = new Map<string, Attempt>()
  /** By site. These versions are in the trash too, so that a restart deletes them. */
  readonly #previous = new Map<string, HeldSite & { readonly untilAt: number }>()
  readonly #startedAt: number

  constructor(options: CopiesOptions, saved?: Infer<typeof savedCopies>, zones: readonly HeldZone[] = []) {
    this.#options = options
    this.#startedAt = options.host.clock.now()
    this.offer = saved?.offer
    this.zones = new Map(zones.map(zone => [zone.copy.name, zone]))
    this.sites = new Map(saved?.sites.map(site => [site.name, site]))
    this.#trash = new Set(saved?.trash)
  }

  saved(): Infer<typeof savedCopies> {
    return { offer: this.offer, sites: [...this.sites.values()], trash: [...this.#trash] }
  }

  savedZones(): SavedZone[] {
    return [...this.zones.values()].map(({ packed: _, ...saved }) => saved)
  }

  get isEmpty(): boolean {
    return this.offer === undefined && this.zones.size + this.sites.size + this.#trash.size === 0
  }

  /** The versions that the store must keep. */
  get roots(): string[] {
    return [...this.sites.values(), ...this.#previous.values()].map(({ root }) => root)
  }

  get bytes(): number {
    return this.zoneBytes + bytesOf(this.sites.values())
  }

  get zoneBytes(): number {
    return bytesOf(this.zones.values())
  }

  /** Without an offer, all copies are deleted. */
  follow(offer: Offer | undefined): void {
    const isSame = JSON.stringify(offer) === JSON.stringify(this.offer)
    this.offer = offer
    for (const { name, current } of offer?.sites ?? []) {
      const held = this.sites.get(name)
      if (current !== undefined && held?.root === current.root) this.sites.set(name, { ...held, ...current })
    }
    this.enforce()
    if (!isSame) this.#options.onChange('sites')
  }

  /** Drops what is no longer offered, and the sites that the host refuses. A refused zone may be the last copy. */
  enforce(): void {
    const { host, store, onChange } = this.#options
    for (const name of this.zones.keys()) {
      if (this.offer?.zones.some(zone => zone.name === name)) continue
      this.zones.delete(name)
      onChange('zones')
    }
    const [largest] = [...this.sites.values()].sort((a, b) => b.bytes - a.bytes)
    const needsRoom = store.pinnedShare() > share.droppedAbove
    const givesWay = needsRoom && this.#trash.size === 0 ? largest : undefined
    for (const site of this.sites.values()) {
      const isOffered = this.offer?.sites.some(({ name }) => name === site.name)
      if (isOffered && site !== givesWay && !this.#isDenied(site.name, site.root)) continue
      this.sites.delete(site.name)
      this.#trash.add(site.root)
      onChange('sites')
    }
    for (const [name, { untilAt }] of this.#previous)
      if (needsRoom || !this.sites.has(name) || untilAt <= host.clock.now()) this.#previous.delete(name)
    for (const [name, { root }] of this.#attempts)
      if (this.wantedOf(name)?.root !== root) this.#attempts.delete(name)
  }

  /** Throws a Fault that says why the copy is refused. */
  async putZone(copy: ZoneCopy): Promise<void> {
    const { host, onChange } = this.#options
    const textBytes = JSON.stringify(copy).length
    this.#requireAdmitted(copy, textBytes)
    const packed = await runInSlices(packCopy(copy))
    // A name with many labels is short as text, and takes an entry for each label.
    const bytes = Math.max(textBytes, packed.whole.octets.length + packed.variants.octets.length)
    this.#requireAdmitted(copy, bytes)
    const at = Math.floor(host.date())
    const { endsAtS } = lifetimeOf(packed.spans, Math.floor(at / 1000))
    const validUntilAt = Number.isFinite(endsAtS) ? Math.max(0, 1000 * endsAtS) : undefined
    this.zones.set(copy.name, { copy, packed, at, bytes, validUntilAt })
    onChange('zones')
  }

  hostsOf(site: string): string[] {
    return [...this.zones.values()].flatMap(
      ({ copy }) => copy.sites.find(one => one.name === site)?.hosts ?? [],
    )
  }

  describe(): Pick<Holdings, 'zones' | 'sites'> {
    return {
      zones: (this.offer?.zones ?? []).map(({ name }) => {
        const zone = this.zones.get(name)
        const held = zone && { digest: zone.copy.digest, note: zone.copy.note, at: zone.at }
        return {
          name,
          held: held && { ...held, validUntilAt: zone?.validUntilAt },
          refusal: this.#options.conflictOf(name),
        }
      }),
      sites: (this.offer?.sites ?? []).map(({ name }) => {
        const site = this.sites.get(name)
        const held = site && { root: site.root, note: site.note, at: site.at }
        return { name, held, refusal: this.#attempts.get(name)?.refusal }
      }),
    }
  }

  /** Fetches what is due, and deletes the blocks of dropped versions. Calls must not overlap. */
  async work(): Promise<void> {
    const { host, store } = this.#options
    for (const { name } of this.offer?.sites ?? []) {
      const root = this.wantedOf(name)?.root
      if (root === undefined || this.hostsOf(name).length === 0) continue
      const isLost = host.clock.now() > this.#startedAt + startMs && store.isLost(root)
      if (this.sites.get(name)?.root === root && !isLost) continue
      await this.#fetch(name, root)
      // The blocks of a refused version count towards no quota, so they must be gone before the next one arrives.
      await this.#emptyTrash()
    }
    await this.#emptyTrash()
  }

  async #emptyTrash(): Promise<void> {
    const { store, onChange } = this.#options
    for (const root of [...this.#trash]) {
      // A download that was interrupted continues with the blocks that it has.
      if ([...this.#attempts.values()].some(one => one.root === root && one.received.size > 0)) continue
      if ([...this.#previous.values()].some(one => one.root === root)) continue
      await store.erase(root)
      this.#trash.delete(root)
      onChange('sites')
    }
  }

  async #fetch(name: string, root: string): Promise<void> {
    const { host, store, diskBytes, onChange } = this.#options
    const attempt: Attempt = this.#attempts.get(name) ?? {
      root,
      received: new Map(),
      retryAt: 0,
      wastedCount: 0,
    }
    if (attempt.retryAt > host.clock.now()) return
    this.#attempts.set(name, attempt)
    try {
      const bytes = await this.#download(name, attempt)
      // An origin or a function would run with the rights of the host.
      const obstacle = await obstacleIn(store.blocksOf(parseCid(root)), parseCid(root))
      if (obstacle !== undefined) throw new Fault('content/unsupported', obstacle)
      const wanted = this.wantedOf(name)
      if (wanted?.root !== root) return
      const former = this.sites.get(name)
      if (former !== undefined) {
        this.#trash.add(former.root)
        this.#previous.delete(name)
        if (bytesOf(this.#previous.values()) + former.bytes <= diskBytes())
          this.#previous.set(name, { ...former, untilAt: host.clock.now() + previousMs })
      }
      this.#trash.delete(root)
      this.sites.set(name, { name, ...wanted, at: Math.floor(host.date()), bytes })
      this.#attempts.delete(name)
      onChange('sites')
    } catch (error) {
      if (!isFault(error)) throw error
      const isPassing = error.code === 'net/unreachable' || error.code === 'content/missing'
      if (!isPassing) attempt.received.clear()
      const isWasted = attempt.hasDownloaded && attempt.received.size === 0
      const pauseMs = isWasted
        ? Math.min(retryMs.max, retryMs.wasted * 4 ** attempt.wastedCount++)
        : retryMs.usual
      attempt.retryAt = host.clock.now() + pauseMs
      attempt.hasDownloaded = false
      attempt.refusal = error.message.slice(0, 500)
    }
  }

  #download(name: string, attempt: Attempt): Promise<number> {
    const { root, received } = attempt
    const { host, store, diskBytes, onChange } = this.#options
    // Unfinished downloads count too, or an owner could fill the disk with versions that never arrive whole.
    const unfinished = [...this.#attempts].flatMap(([other, one]) =>
      other === name ? [] : [...one.received.values()],
    )
    const otherBytes = unfinished.reduce((sum, bytes) => sum + bytes, -(this.sites.get(name)?.bytes ?? 0))
    // The store pins only a part of an unfinished version, so its share does not show that the rest will not fit.
    const pinnedBytes = [...received.values()].reduce(
      (sum, bytes) => sum - bytes,
      store.pinnedShare() * store.bytesMax(),
    )
    const requireRoom = ({ bytes, newBytes }: Progress): void => {
      if (Math.max(store.pinnedShare(), (pinnedBytes + newBytes) / store.bytesMax()) > share.fetchedBelow)
        throw new Fault('store/full', 'the disk of the partner has no room for it')
      if (this.bytes + otherBytes + bytes > diskBytes()) throw this.#overQuota()
    }
    const admit = (progress: Progress): void => {
      if (this.wantedOf(name)?.root !== root || host.stack.disposed)
        throw new Fault('net/unreachable', 'the download was cancelled')
      attempt.reached = progress
      attempt.hasDownloaded ||= progress.newBytes > 0
      requireRoom(progress)
      // Only what has begun to arrive is ever deleted, so the hash of a version of the host harms nothing.
      if (this.#trash.has(root)) return
      this.#trash.add(root)
      onChange('sites')
    }
    if (this.#isDenied(name, root)) throw new Fault('content/denied', 'it is on the deny list of the partner')
    if (attempt.reached !== undefined) requireRoom(attempt.reached)
    return copyVersion(store, {
      root: parseCid(root),
      download: cid => this.#downloadBlock(name, cid),
      known: [...this.sites.values()].map(site => site.root),
      received,
      bytesMax: host.settings['content.siteBytesMax'],
      admit,
    })
  }

  #downloadBlock(site: string, cid: CID): Promise<Block> {
    const call = { params: { site, cid: `${cid}` }, query: { note: this.wantedOf(site)?.note } }
    const target = targetOf(partnerApi.offeredBlock, call)
    return downloadBlock(this.#options.wire, this.offer?.edges ?? [], cid, { target })
  }

  /** A rule for a domain refuses the sites in its zone. The zone still answers, because mail depends on it. */
  #isDenied(site: string, root: string): boolean {
    const hosts = this.hostsOf(site)
    const domains = [...this.zones.keys()].filter(domain => hosts.some(host => isWithinDomain(host, domain)))
    return this.#options.store.denies([...hosts, ...domains], root)
  }

  wantedOf(name: string): Offer['sites'][number]['current'] {
    return this.offer?.sites.find(site => site.name === name)?.current
  }

  /** Throws the Fault of `putZone`. */
  #requireAdmitted({ name, sites }: ZoneCopy, bytes: number): void {
    const isOffered = this.offer?.zones.some(zone => zone.name === name)
    const refusal = isOffered ? this.#options.conflictOf(name) : 'it is not offered'
    if (refusal !== undefined) throw new Fault('access/denied', refusal)
    const others = [...this.zones.values()].filter(zone => zone.copy.name !== name)
    const hosts = sites.flatMap(site => site.hosts)
    const otherHosts = others.flatMap(zone => zone.copy.sites.flatMap(site => site.hosts))
    if (
      hosts.some(one => !isWithinDomain(one, name)) ||
      hosts.length + otherHosts.length > partnerLimits.hostsMax
    )
      throw new Fault('input/invalid', 'it has too many hosts, or one outside the domain')
    if (bytesOf(others) + bytes > zonesBytesMax)
      throw new Fault('store/full', `the zones of a partner may have ${sizeText(zonesBytesMax)} in all`)
    if (bytesOf(others) + bytes + bytesOf(this.sites.values()) > this.#options.diskBytes())
      throw this.#overQuota()
  }

  #overQuota(): Fault {
    return new Fault('store/full', `it exceeds the disk quota of ${sizeText(this.#options.diskBytes())}`)
  }
}

const bytesOf = (copies: Iterable<{ readonly bytes: number }>): number =>
  [...copies].reduce((sum, { bytes }) => sum + bytes, 0)
