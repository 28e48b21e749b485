// An edge with owner zones for tests. Validation and zones are real; chain, content and clocks are simulated.

import { Fault } from '../../base/fault.ts'
import { silentLog } from '../../base/io/log.ts'
import { createMeter, type Meter } from '../../base/meter.ts'
import { seededRandom } from '../../base/random.ts'
import { signingKey } from '../dnssec/dnskey.ts'
import type { ValidateZone } from '../dnssec/io/validation-workers.ts'
import { presignAddresses } from '../dnssec/presigned-addresses.ts'
import { encodePresignedAddresses } from '../dnssec/presigned-addresses-codec.ts'
import { recordsOf } from '../dnssec/rrsig.ts'
import { defaultPlan, signZone } from '../dnssec/sign-zone.ts'
import { type PublishedFiles, validatePublication } from '../dnssec/validate-publication.ts'
import { type Name, nameText, parseName } from '../wire/name.ts'
import { masterText, readZone } from '../zone/parse-zone-file.ts'
import type { Zone } from '../zone/zone.ts'
import { OwnerZones } from './owner-zones.ts'
import type { SavedZone, ZoneClaim } from './zone-entry.ts'

export const day = 86_400
export const startS = 1_800_000_000

/** Returns a version of a zone, signed at `atS` for `days`. */
export function version(
  serial: number,
  more: { zone?: string; days?: number; atS?: number } = {},
): PublishedFiles {
  const { zone = 'site.inxt', days = 10, atS = startS } = more
  const apex = parseName(zone)
  const key = signingKey(apex, true, 15, new Uint8Array(32).fill(1))
  const text = `@ 300 SOA ns h ${serial} 7200 3600 1209600 300\n@ 300 NS ns.example.\n@ 300 A 192.0.2.1\n`
  const use = { key, isPublished: true, signsKeys: true, signsZone: true, isWanted: true }
  const plan = { ...defaultPlan, apex, keys: [use], lifetimeS: days * day, jitterS: 0 }
  const sets = signZone(readZone(text, apex).records, plan, atS, seededRandom(1))
  const validity = { inceptionAtS: atS - 3600, expirationAtS: atS + days * day }
  const edges = [{ ipv4: Uint8Array.of(192, 0, 2, 9) }]
  const bundle = presignAddresses({ owners: [apex], edges, sets: [[0]], serial, ttlS: 30, key, validity })
  const file = masterText(sets.flatMap(set => recordsOf(set, 1)))
  return { zone: Buffer.from(file, 'latin1'), addresses: encodePresignedAddresses(bundle) }
}

export const unsigned = (serial: number): PublishedFiles => ({
  zone: Buffer.from(
    `site.inxt. 300 SOA ns h ${serial} 7200 3600 1209600 300\nsite.inxt. 300 NS ns.example.\n`,
  ),
  addresses: undefined,
})

function serialOf(zone: Zone): number {
  const soa = zone.soa(zone.apex).data[0]
  return soa?.kind === 'authority' ? soa.serial : 0
}

export class World {
  isOneTeam = false
  keptBytesMax = 0
  readonly zonesMax: number
  readonly claims = new Map<string, ZoneClaim>()
  readonly content = new Map<string, PublishedFiles>()
  readonly domains = new Map<string, string>()
  readonly held: string[] = []
  readonly dressed: string[] = []
  readonly meter: Meter = createMeter()
  kept: readonly SavedZone[] = []
  wallS = startS
  steadyMs = 0
  bytesMax = 100_000
  reads = 0
  /** Number of requests to the chain. */
  queries = 0
  /** Blocks reads until it resolves. */
  gate: Promise<void> | undefined
  readonly order: string[] = []
  /** Names whose zone was replaced, with the previous serial. */
  readonly replaced: [label: string, before: number | undefined][] = []
  validate: ValidateZone = async (files, nowS) => validatePublication(files, nowS)
  onKept = (): void => {}
  zones: OwnerZones

  constructor(zonesMax = 3) {
    this.zonesMax = zonesMax
    this.zones = this.edge()
  }

  edge(): OwnerZones {
    const options = {
      claimOf: (label: string) => {
        this.queries++
        return this.claims.get(label)
      },
      read: async (root: string) => {
        this.reads++
        this.order.push(root)
        await this.gate
        const found = this.content.get(root)
        if (found === undefined) throw new Fault('content/missing', root)
        return found
      },
      labels: () => this.claims.keys(),
      validate: this.validate,
      serves: (apex: Name, label: string) =>
        nameText(apex) === `${label}.inxt.` || this.domains.get(nameText(apex)) === label,
      withSite: <T>(zone: T, label: string) => {
        this.dressed.push(label)
        return zone
      },
      replaced: (label: string, before: Zone | undefined) =>
        void this.replaced.push([label, before && serialOf(before)]),
      retain: (root: string) => void this.held.push(root),
      save: () => {
        this.kept = this.zones.saved()
        this.onKept()
      },
      clock: { now: () => this.steadyMs, after: () => () => {} },
      wallNow: () => this.wallS * 1000,
      zonesMax: this.zonesMax,
      isOneTeam: this.isOneTeam,
      bytesMax: this.bytesMax,
      keptBytesMax: this.keptBytesMax,
      log: silentLog,
      meter: this.meter,
    }
    return new OwnerZones(options, this.kept)
  }

  /** The chain names `root`, whose content is `files` if given. */
  async name(root: string, files?: PublishedFiles, { label = 'site', owner = 'A' } = {}): Promise<void> {
    if (files !== undefined) this.content.set(root, files)
    this.claims.set(label, { root, owner, sequence: (this.claims.get(label)?.sequence ?? 0) + 1 })
    this.zones.refresh([label], true)
    await this.zones.idle()
  }

  async pass(seconds: number): Promise<void> {
    this.wallS += seconds
    this.steadyMs += seconds * 1000
    this.zones.reconcile()
    await this.zones.idle()
  }

  async jump(seconds: number): Promise<void> {
    this.wallS += seconds
    this.zones.reconcile()
    await this.zones.idle()
  }

  async restart(): Promise<void> {
    this.zones = this.edge()
    this.zones.refresh(this.claims.keys())
    await this.zones.idle()
  }

  serials(): number[] {
    return this.zones.zones().map(serialOf)
  }

  refusals(): (string | undefined)[] {
    return this.zones.status().map(({ refused }) => refused?.refusal)
  }
}
