// The mirrors of all owners at one edge of a host: it stores them, runs their tasks, and keeps the table current.

import * as v from 'valibot'
import { Fault, withoutFault } from '../../../base/fault.ts'
import type { StateFile } from '../../../base/io/state-file.ts'
import type { Infer } from '../../../base/schema.ts'
import { isWithinDomain } from '../../../base/text/within-domain.ts'
import type { BaseHost } from '../../../services/host.ts'
import {
  type savedContact,
  type savedCopies,
  sitesFile,
  zonesFile,
} from '../../../services/partners/copy-files.ts'
import type { MirrorTable } from '../../../services/partners/mirror-table.ts'
import type { PartnerWire } from '../../../services/partners/partner-wire.ts'
import type { Partnerships } from '../../../services/partners/partnerships.ts'
import type { CopyStore } from './copy-store.ts'
import { HeldCopies, type HeldZone, restoreZone } from './held-copies.ts'
import type { HostedTraffic } from './hosted-traffic.ts'
import { Mirror } from './mirror.ts'
import { type AlarmOptions, OwnerAlarms } from './owner-alarms.ts'

export interface MirrorsOptions extends AlarmOptions {
  readonly host: BaseHost
  readonly partnerships: Partnerships
  readonly table: MirrorTable
  readonly store: CopyStore
  readonly wire: PartnerWire
  readonly traffic: HostedTraffic
}

interface Restored {
  readonly copies: Infer<typeof savedCopies>
  readonly zones: readonly HeldZone[]
  readonly contact: Infer<typeof savedContact>
}

const overlap = (domain: string, other: string): boolean =>
  other !== '' && (isWithinDomain(domain, other) || isWithinDomain(other, domain))

export class Mirrors {
  readonly table: MirrorTable
  readonly #options: MirrorsOptions
  readonly #alarms: OwnerAlarms
  /** By partnership. */
  readonly #mirrors = new Map<string, Mirror>()
  /** Tasks that are running, as their kind and partnership. */
  readonly #running = new Set<string>()
  #files!: Record<'zones' | 'sites', StateFile<unknown>>
  #hasHadMirrors = false

  private constructor(options: MirrorsOptions) {
    this.#options = options
    this.table = options.table
    this.#alarms = new OwnerAlarms(options)
  }

  static async open(options: MirrorsOptions): Promise<Mirrors> {
    const { partnerships } = options
    const all = new Mirrors(options)
    await all.#restore()
    // A damaged table may lack the partnerships of these copies.
    if (all.#mirrors.size > 0) partnerships.startTimers()
    partnerships.every(1000, 'serving the copies of partners', async () => all.#round())
    all.#update()
    return all
  }

  get(id: string): Mirror | undefined {
    return this.#mirrors.get(id)
  }

  all(): Mirror[] {
    return [...this.#mirrors.values()]
  }

  /** Creates the mirror if this edge has none yet. Fault access/denied. */
  require(id: string): Mirror {
    if (this.#hasEnded(id)) throw new Fault('access/denied', 'the partnership has ended')
    return this.#mirrors.get(id) ?? this.#add(id)
  }

  /** Refuses a domain of the host that would hide a copy. Fault access/denied. */
  requireFree(domain: string): void {
    for (const [id, { copies }] of this.#mirrors) {
      const held = [...copies.zones.keys()].find(name => overlap(domain, name))
      if (held === undefined) continue
      const owner = this.#options.partnerships.hostedById(id)?.name ?? id
      throw new Fault(
        'access/denied',
        `${domain} conflicts with the zone ${held} of the partner ${owner} (${id})`,
        {
          meaning: 'Nothing was changed. This network may have the last copy of that zone.',
          hint: `Only its owner can change it. \`inxt partner remove ${id}\` deletes all copies of that team.`,
        },
      )
    }
  }

  /** Resolves when the changes are in effect and on the disk. */
  async settle(): Promise<void> {
    this.#update()
    await Promise.all([this.#files.zones.saved(), this.#files.sites.saved()])
  }

  async #restore(): Promise<void> {
    const { host } = this.#options
    const zones = await host.openStateFile('partner-zones.json', {
      parse: json => (v.is(zonesFile, json) ? json.zones : undefined),
      text: () => {
        const all = [...this.#mirrors].flatMap(([id, { copies }]) =>
          copies.savedZones().map(one => [id, one]),
        )
        return JSON.stringify({ version: 1, zones: all })
      },
    })
    const sites = await host.openStateFile('partner-sites.json', {
      parse: json => (v.is(sitesFile, json) ? json.owners : undefined),
      text: () => {
        const owners = [...this.#mirrors].map(([id, { copies, contact }]) => [id, copies.saved(), contact])
        return JSON.stringify({ version: 1, owners })
      },
      // The URL of a webhook is a secret.
      mode: 0o600,
    })
    this.#files = { zones, sites }
    for (const [id, copies, contact] of sites.restored) {
      const saved = zones.restored.filter(([owner]) => owner === id)
      const held = await Promise.all(saved.map(([, zone]) => restoreZone(zone, host).catch(withoutFault)))
      this.#add(id, { copies, contact, zones: held.filter(zone => zone !== undefined) })
    }
    host.stack.defer(async () => {
      // Closing writes the files, which an edge without copies does not need.
      if (this.#hasHadMirrors) await Promise.all([zones.close(), sites.close()])
    })
  }

  #add(id: string, restored?: Restored): Mirror {
    const { host, partnerships, store, traffic, wire } = this.#options
    const copies = new HeldCopies(
      {
        host,
        store,
        wire,
        diskBytes: () => partnerships.hostedById(id)?.quota.diskBytes ?? 0,
        conflictOf: domain => this.#conflictOf(id, domain),
        onChange: what => {
          this.#files[what].write()
          // Visitors must have left a version before it is deleted.
          this.table.update(this.#mirrors)
        },
      },
      restored?.copies,
      restored?.zones,
    )
    const terms = {
      host,
      wire,
      isOverTraffic: () => traffic.isOverQuota(id),
      onChange: () => this.#files.sites.write(),
    }
    const mirror = new Mirror(terms, copies, restored?.contact)
    this.#mirrors.set(id, mirror)
    this.#hasHadMirrors = true
    return mirror
  }

  /** A zone above one of the host would answer for its DS records, and one below would hide its hosts. */
  #conflictOf(id: string, domain: string): string | undefined {
    const { settings, registry } = this.#options.host
    const own = [
      settings['edge.suffix'],
      settings['gateway.domain'],
      ...registry.claims().map(({ name }) => name),
    ]
    const ofOthers = [...this.#mirrors].flatMap(([other, { copies }]) =>
      other === id ? [] : [...copies.zones.keys()],
    )
    // A numeric last label could make a host that is the address of an edge.
    const isTaken =
      !/\.[a-z][^.]*$/.test(domain) || [...own, ...ofOthers].some(other => overlap(domain, other))
    return isTaken ? 'the partner serves this name, or one above or below it' : undefined
  }

  /** A partnership that a damaged table lacks has not ended. */
  #hasEnded(id: string): boolean {
    return this.#options.partnerships.hostedById(id)?.endedBy !== undefined
  }

  #update(): void {
    for (const [id, { copies }] of this.#mirrors) {
      if (this.#hasEnded(id)) copies.follow(undefined)
      else copies.enforce()
    }
    this.table.update(this.#mirrors)
  }

  #round(): void {
    if (this.#mirrors.size === 0) return
    this.#update()
    for (const [id, mirror] of this.#mirrors) {
      if (mirror.copies.isEmpty && !this.#running.has(`fetch ${id}`)) {
        this.#mirrors.delete(id)
        this.#files.sites.write()
        continue
      }
      const owner = this.#options.partnerships.hostedById(id)?.name ?? ''
      const isOverTraffic = this.#options.traffic.isOverQuota(id)
      this.#start(`fetch ${id}`, () => mirror.copies.work())
      this.#start(`probe ${id}`, () => mirror.probe())
      this.#start(`report ${id}`, () => this.#alarms.report(owner, mirror, isOverTraffic))
      this.#files.sites.touch()
    }
  }

  #start(task: string, run: () => Promise<void>): void {
    if (this.#running.has(task)) return
    this.#running.add(task)
    run()
      .catch(withoutFault)
      .catch(err => this.#options.host.log.error({ err }, 'serving a partner failed because of a bug'))
      .finally(() => this.#running.delete(task))
  }
}
