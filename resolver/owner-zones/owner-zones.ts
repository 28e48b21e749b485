// The zones that owners published, as this edge serves them. For each name with a zone hash on chain, the edge reads
// the content, validates it, and replaces the previous version between two queries.
//
// The previous version stays while a new one is missing, broken, expired, early or older. The later serial wins (RFC
// 1982); for equal serials, the version that the chain named later. A new owner's zone replaces the old one in any
// case, and so does any valid version after signatures expired. The served versions are saved for the next start. A
// name without a zone hash loses its zone at once, an expired name at the next `reconcile`.
//
// The log of a domain may name a zone too. The label of such an entry is the key of that log.

import { ClockHistory } from '../../base/clock-history.ts'
import { sharedBytes } from '../../base/cross-thread-arrays.ts'
import { isFault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'
import type { Log } from '../../base/io/log.ts'
import type { Meter } from '../../base/meter.ts'
import type { ValidateZone } from '../dnssec/io/validation-workers.ts'
import { type PublishedFiles, publishedApex, type Refusal } from '../dnssec/validate-publication.ts'
import { withSource } from '../replica/zone-sources.ts'
import { type Name, nameText } from '../wire/name.ts'
import type { Zone } from '../zone/zone.ts'
import { evictionsFor, NameCounts } from './owner-limits.ts'
import { isBehind, pauseMs, refusalOf } from './rejected-versions.ts'
import {
  openValidated,
  type SavedZone,
  type ServedZone,
  statusOf,
  type ZoneClaim,
  type ZoneEntry,
  type ZoneStatus,
} from './zone-entry.ts'
import { freshnessOf, freshnessTexts } from './zone-freshness.ts'

export interface OwnerZonesOptions {
  /** Returns the current entry on chain; undefined for a name that expired or has no zone. */
  claimOf(label: string): ZoneClaim | undefined
  /** Returns all names with a zone. It is called when there is room again for zones that were left out. */
  labels(): Iterable<string>
  /** Faults: content/*, bytes/*. */
  read(root: string): Promise<PublishedFiles>
  readonly validate: ValidateZone
  /** Returns whether the owner of `label` may publish the zone `apex` (lower case). */
  serves(apex: Name, label: string): boolean
  /** Adds the addresses of the site to an unsigned zone. */
  withSite(zone: Zone, label: string): Zone
  /** Keeps the content of a served zone in the store. */
  retain(root: string): void
  /** Called when the result of `saved` changes. */
  save(): void
  /** Called when the owner replaces a name's zone; `before` is undefined if it had none. */
  replaced?(label: string, before: Zone | undefined): void
  readonly clock: Clock
  /** The system's clock in ms, which may jump, unlike `clock`. */
  readonly wallNow: () => number
  /** Owners have no shares, so a new zone never displaces another one. */
  readonly isOneTeam?: boolean
  readonly zonesMax: number
  /** Limit for the total published size of all zones. */
  readonly bytesMax: number
  /** Up to this total, a zone that was served before `bytesMax` fell stays, and can be replaced by one no larger. */
  readonly keptBytesMax?: number
  readonly log: Log
  readonly meter: Meter
}

/**
 * Zones loaded and validated concurrently, apart from the slow queue. Unavailable content blocks a slot for a minute,
 * so one owner may not take all slots.
 */
const loadsMax = 4
const loadsPerOwnerMax = 2

/** Maximum ratio of a validated zone's size to its published size. */
export const packedPerByte = 4

export class OwnerZones {
  readonly #options: OwnerZonesOptions
  readonly #entries = new Map<string, ZoneEntry>()
  /** Versions last served, in this run or an earlier one. */
  readonly #saved: Map<string, SavedZone>
  readonly #loads = new Map<string, Promise<void>>()
  /** The owners of the names in `#loads` whose zones are not in the slow queue. */
  readonly #loading = new Map<string, string>()
  readonly #actions: (() => void)[] = []
  #hasLeftOut = false
  #isClosed = false
  #zones: readonly Zone[] = []
  readonly #clockHistory: ClockHistory
  #jumpCount = 0

  constructor(options: OwnerZonesOptions, saved: readonly SavedZone[]) {
    this.#options = options
    this.#saved = new Map(saved.map(zone => [zone.label, zone]))
    this.#clockHistory = new ClockHistory(() => options.clock.now(), options.wallNow)
  }

  /** Returns all served zones. It is the same array until a zone is replaced. */
  zones(): readonly Zone[] {
    return this.#zones
  }

  /** Returns the content of served versions and of versions that the chain names. Somebody must store it. */
  roots(): ReadonlySet<string> {
    const roots = new Set<string>()
    for (const { claim, saved, served } of this.#entries.values()) {
      for (const root of [claim.root, saved?.root, served?.root]) if (root !== undefined) roots.add(root)
    }
    return roots
  }

  /** Whether `zonesMax` keeps zones out, whose content `roots` then lacks. */
  get hasLeftOut(): boolean {
    return this.#hasLeftOut
  }

  /** Returns the sites whose zone is, or was until recently, the content with this root. */
  sitesOf(root: string): string[] {
    return [...this.#entries].flatMap(([label, { claim, saved, served }]) =>
      [claim.root, saved?.root, served?.root].includes(root) ? (claim.site ?? label) : [],
    )
  }

  /** Versions that the next start must know, including those not loaded yet. */
  saved(): readonly SavedZone[] {
    return [...this.#saved.values()].filter(({ label }) => this.#entries.has(label))
  }

  status(): readonly ZoneStatus[] {
    return [...this.#entries.values()].map(entry => statusOf(entry, this.#nowS()))
  }

  /** Updates names; `areChanged` if they changed on chain a moment ago. */
  refresh(labels: Iterable<string>, areChanged = false): void {
    const { claimOf, zonesMax, meter } = this.#options
    let counts: NameCounts | undefined
    for (const label of labels) {
      const entry = this.#entries.get(label)
      const claim = entry === undefined ? claimOf(label) : undefined
      if (entry !== undefined) this.#follow(entry)
      else if (claim === undefined) continue
      else if (this.#entries.size < zonesMax) this.#enter(label, claim, areChanged)
      else {
        counts ??= new NameCounts(Array.from(this.#entries.values(), ({ claim }) => claim.owner))
        if (!this.#options.isOneTeam && this.#displace(claim.owner, counts)) this.#enter(label, claim, false)
        this.#hasLeftOut = true
        meter.count('zones.refused.too-many')
      }
    }
    this.#advance()
  }

  /** Removes the latest name of the owner with the most names, if that is not `owner`. */
  #displace(owner: string, counts: NameCounts): boolean {
    const largest = counts.displacedBy(owner)
    const last = [...this.#entries.values()].findLast(({ claim }) => claim.owner === largest)
    if (last === undefined) return false
    this.#entries.delete(last.label)
    counts.add(last.claim.owner, -1)
    counts.add(owner, 1)
    return true
  }

  /** Returns whether the chain names a zone for `label` of which no version is served. */
  isPending(label: string): boolean {
    return this.#entries.get(label)?.served === undefined && this.#options.claimOf(label) !== undefined
  }

  /** Whether the zone `apex` may be the one that is named for `label` and not served yet. */
  awaits(label: string, apex: Name): boolean {
    const entry = this.#entries.get(label)
    if (entry === undefined) return this.#options.claimOf(label) !== undefined
    // A first version has not replaced anything until it is loaded.
    if (entry.served !== undefined || (entry.isFirst && entry.refused === undefined)) return false
    return entry.read?.root !== entry.claim.root || entry.read.apex === apex
  }

  /** Returns the labels of which no version is served. */
  awaited(): string[] {
    return [...this.#entries.values()].filter(({ served }) => served === undefined).map(({ label }) => label)
  }

  /** Calls `action` whenever a zone may have changed. */
  onChange(action: () => void): void {
    this.#actions.push(action)
  }

  /** The version that is in use for `label`, even while its domain is not delegated. */
  zoneOf(label: string): Zone | undefined {
    return this.#entries.get(label)?.served?.zone
  }

  /** Checks all zones again, because time passed or the result of `serves` changed. */
  reconcile(): void {
    this.#checkClock()
    for (const entry of this.#entries.values()) {
      this.#follow(entry)
      this.#logFreshness(entry)
    }
    if (this.#hasLeftOut && this.#entries.size < this.#options.zonesMax) {
      this.#hasLeftOut = false
      this.refresh(this.#options.labels())
    }
    this.#advance()
  }

  usage(): { count: number; bytes: number } {
    const bytes = [...this.#entries.values()].reduce((sum, { served }) => sum + (served?.bytes ?? 0), 0)
    return { count: this.#entries.size, bytes }
  }

  /** Resolves when no zone is being read or validated. */
  async idle(): Promise<void> {
    while (this.#loads.size > 0) await Promise.all(this.#loads.values())
  }

  /** Starts no further loads and does not log those that end early. */
  close(): Promise<void> {
    this.#isClosed = true
    return this.idle()
  }

  #nowS(): number {
    return Math.floor(this.#options.wallNow() / 1000)
  }

  #enter(label: string, claim: ZoneClaim, isChanged: boolean): void {
    const saved = this.#saved.get(label)
    const isOld = saved !== undefined && saved.root !== claim.root && saved.owner === claim.owner
    // Zones that were left out are not new.
    const isFirst = isChanged && saved === undefined && !this.#hasLeftOut
    const state = {
      isFirst,
      served: undefined,
      refused: undefined,
      failures: 0,
      isSlow: false,
      freshness: 'fresh',
    } as const
    this.#entries.set(label, { label, claim, saved: isOld ? saved : undefined, ...state })
  }

  /** Starts loads that are due while there is capacity, then updates the served zones. */
  #advance(): void {
    if (this.#isClosed) return
    for (const entry of this.#entries.values()) {
      if (this.#loading.size >= loadsMax) break
      if (this.#loads.has(entry.label) || !this.#isDue(entry)) continue
      const owners = [...this.#loading.values()].filter(owner => owner === entry.claim.owner)
      if (owners.length < loadsPerOwnerMax) this.#begin(entry)
    }
    this.#refresh()
  }

  #checkClock(): void {
    const { log, meter } = this.#options
    if (this.#jumpCount === this.#clockHistory.jumpCount()) return
    this.#jumpCount = this.#clockHistory.jumpCount()
    log.warn({}, 'the clock jumped; validating zones again')
    meter.count('zones.clock-jumped')
    for (const { refused } of this.#entries.values()) {
      if (refused?.refusal === 'early' || refused?.refusal === 'expired') refused.retryAt = 0
    }
  }

  #follow(entry: ZoneEntry): void {
    const claim = this.#options.claimOf(entry.label)
    if (claim === undefined) {
      this.#entries.delete(entry.label)
      if (this.#saved.delete(entry.label)) this.#options.save()
      if (entry.served)
        this.#options.log.info(
          { label: entry.label },
          'a zone is no longer served, because its name has none',
        )
      return
    }
    if (claim.root !== entry.claim.root) entry.failures = 0
    entry.claim = claim
    if (entry.served?.root === claim.root) entry.refused = undefined
  }

  #isDue({ label, claim, served, refused, saved }: ZoneEntry): boolean {
    if (saved !== undefined) return true
    if (served?.root === claim.root && (served.site === claim.site || refused !== undefined)) return false
    if (refused?.root !== claim.root) return true
    const { apex, retryAt } = refused
    return apex === undefined ? this.#options.clock.now() >= retryAt : this.#options.serves(apex, label)
  }

  #begin(entry: ZoneEntry): void {
    const claim = entry.saved ?? entry.claim
    this.#loading.set(entry.label, entry.claim.owner)
    const done = this.#load(entry, claim)
      .catch(error => {
        if (!isFault(error))
          this.#options.log.error({ err: error, label: entry.label }, 'loading a zone failed unexpectedly')
        this.#refuse(entry, claim.root, isFault(error) ? refusalOf(error) : 'broken', String(error.message))
      })
      .finally(() => {
        // One attempt only: if the saved version is unavailable, the version on chain is loaded.
        entry.saved = undefined
        this.#loads.delete(entry.label)
        this.#loading.delete(entry.label)
        // Moves the zone to the end of the queue, so that frequent changes of one zone do not delay others.
        if (this.#entries.get(entry.label) === entry) {
          this.#entries.delete(entry.label)
          this.#entries.set(entry.label, entry)
        }
        this.#advance()
      })
    this.#loads.set(entry.label, done)
  }

  async #load(entry: ZoneEntry, claim: ZoneClaim): Promise<void> {
    const { label } = entry
    const { read, serves, validate, bytesMax, withSite } = this.#options
    const refuse = (refusal: Refusal, why: string, apex?: Name): void =>
      this.#refuse(entry, claim.root, refusal, why, apex)
    const files = await read(claim.root)
    const apex = publishedApex(files.zone)
    entry.read = { root: claim.root, apex }
    if (!serves(apex, label)) return refuse('foreign', `${nameText(apex)} does not belong to ${label}`, apex)
    let bytes = files.zone.length + (files.addresses?.length ?? 0)
    const noRoom = (): string =>
      `${bytes} octets, and no other owner uses more of the ${bytesMax} of zones.totalBytesMax`
    if (this.#evictions(entry, claim, bytes) === undefined) return refuse('too large', noRoom())
    const choice = { isSlow: entry.isSlow, onSlow: () => this.#useSlowQueue(entry) }
    let result = await validate(files, this.#nowS(), choice)
    // Without a DS record at the parent, expired signatures do no harm, and the records are better than none.
    if ('refusal' in result && result.validAtS !== undefined && entry.served === undefined)
      result = await validate(files, result.validAtS, choice)
    if ('refusal' in result) return refuse(result.refusal, result.why)
    const { zone: validated } = result
    // With `$GENERATE`, a few octets become many records.
    bytes = Math.max(bytes, Math.ceil(validated.packed.octets.length / packedPerByte))
    const before = entry.served?.root === claim.root ? undefined : entry.served
    const why = isBehind(validated, claim, before, this.#nowS())
    if (why !== undefined) return refuse('older', why)
    const site = entry.claim.site ?? label
    const { packed, isSigned } = validated
    const addresses = files.addresses && sharedBytes(files.addresses)
    const bare = openValidated(validated, { addresses }, site)
    const source = { kind: 'file', packed, addresses, site, isSigned } as const
    const zone = withSource(isSigned ? bare : withSite(bare, site), source)
    // The name may have lost its zone in the meantime, and other zones may have taken the room.
    if (this.#entries.get(label) !== entry) return
    const evicted = this.#evictions(entry, claim, bytes)
    if (evicted === undefined) return refuse('too large', noRoom())
    for (const other of evicted) this.#evict(other)
    this.#install(entry, { ...entry.claim, ...claim, validated, bytes, zone })
  }

  /** Frees capacity for other zones. */
  #useSlowQueue(entry: ZoneEntry): void {
    entry.isSlow = true
    this.#loading.delete(entry.label)
    this.#advance()
  }

  /** Returns the zones that make room for a version of `entry`; undefined if it must not displace any. */
  #evictions(entry: ZoneEntry, { owner, root }: ZoneClaim, bytes: number): readonly ZoneEntry[] | undefined {
    const held = [...this.#entries.values()].flatMap(other =>
      other === entry || other.served === undefined
        ? []
        : [{ entry: other, owner: other.served.owner, size: other.served.bytes }],
    )
    const { bytesMax, keptBytesMax = 0 } = this.#options
    const isKept = root === this.#saved.get(entry.label)?.root || bytes <= (entry.served?.bytes ?? 0)
    const evicted = evictionsFor(held, { owner, size: bytes }, Math.max(bytesMax, isKept ? keptBytesMax : 0))
    if (evicted?.length === 0) return []
    this.#options.meter.count('zones.full')
    return this.#options.isOneTeam ? undefined : evicted?.map(({ entry }) => entry)
  }

  #evict(entry: ZoneEntry): void {
    entry.served = undefined
    this.#options.meter.count('zones.evicted')
    this.#refuse(entry, entry.claim.root, 'too large', 'it made room for an owner who uses less')
  }

  #install(entry: ZoneEntry, served: ServedZone): void {
    const { log, meter, retain, save } = this.#options
    const { label } = entry
    const { validated, zone, sequence, root, owner } = served
    const before = entry.served
    const from = before?.validated.serial
    const isReplaced = before === undefined ? entry.isFirst : before.owner === owner
    Object.assign(entry, { served, isFirst: false, refused: undefined, failures: 0, freshness: 'fresh' })
    this.#refresh()
    if (isReplaced) this.#options.replaced?.(label, before?.zone)
    meter.count('zones.replaced')
    const { serial: to, records } = validated
    log.info(
      { zone: nameText(zone.apex), label, from, to, sequence, records },
      'serving a new version of a zone',
    )
    retain(root)
    this.#logFreshness(entry)
    this.#saved.set(label, { label, root, sequence, owner })
    save()
  }

  #refuse(entry: ZoneEntry, root: string, refusal: Refusal, why: string, apex?: Name): void {
    if (this.#isClosed) return
    const { clock, log, meter } = this.#options
    const { label, served, refused: known } = entry
    const retryAt = clock.now() + pauseMs(refusal, entry.failures++)
    entry.refused = { root, refusal, why, retryAt, ...(apex && { apex }) }
    if (known?.root === root && known.refusal === refusal) return
    meter.count(`zones.refused.${refusal.replace(' ', '-')}`)
    log.warn(
      { label, root, refusal, why, serving: served?.validated.serial },
      'a version of a zone was refused',
    )
  }

  #refresh(): void {
    const now = new Map<Name, Zone>()
    for (const { served, label } of this.#entries.values()) {
      if (served === undefined || now.has(served.zone.apex)) continue
      if (this.#options.serves(served.zone.apex, label)) now.set(served.zone.apex, served.zone)
    }
    const next = [...now.values()]
    const isSame = next.length === this.#zones.length && next.every((zone, i) => zone === this.#zones[i])
    if (!isSame) this.#zones = next
    for (const action of this.#actions) action()
  }

  #logFreshness(entry: ZoneEntry): void {
    const { served, label } = entry
    if (served === undefined) return
    const { freshness, endsAt } = freshnessOf(served.validated.spans, this.#nowS())
    if (freshness === entry.freshness) return
    entry.freshness = freshness
    if (freshness === 'fresh') return
    // A valid older version is better than an expired one.
    if (freshness === 'expired' && entry.refused?.refusal === 'older') entry.refused.retryAt = 0
    this.#options.meter.count(`zones.${freshness}`)
    const level = freshness === 'warning' ? 'warn' : 'error'
    const zone = nameText(served.zone.apex)
    this.#options.log[level](
      { zone, label, endsAt: new Date(endsAt ?? 0).toISOString() },
      freshnessTexts[freshness],
    )
  }
}
