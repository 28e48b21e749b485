// The DNS thread's copy of an edge's zones. A zone is opened at its first query, so an update of thousands is quick.

import { SortedMap } from '../../base/sorted-map.ts'
import { zoneOfRecords } from '../changes/build-served-zone.ts'
import type { LogContent } from '../changes/change-log.ts'
import type { ServerKnowledge } from '../changes/choose-servers.ts'
import { NameIndex } from '../changes/name-index.ts'
import { isPresigned, type SiteHosts, ZoneRecords } from '../changes/zone-records.ts'
import { ZoneSigner } from '../changes/zone-signer.ts'
import { presignedView } from '../changes/zone-view.ts'
import { openValidated } from '../owner-zones/zone-entry.ts'
import { openCopy } from '../transfer/copied-zone.ts'
import type { Name } from '../wire/name.ts'
import { withServices } from '../zone/dns-sd-zones.ts'
import { createDomainZone, withSiteAndServices } from '../zone/domain-zone.ts'
import type { Names } from '../zone/registered-names.ts'
import type { Ttls } from '../zone/suffix-zone.ts'
import { createUnavailableZone, type Zone } from '../zone/zone.ts'
import { leaveToMainThread } from './not-replicated.ts'
import type { LogUpdate, ZoneUpdate } from './zone-updates.ts'

interface ReplicaOptions {
  readonly names: Names
  readonly ttls: Ttls
  readonly nowS: () => number
}

interface LogCopy {
  readonly names: NameIndex
  readonly hosts: SiteHosts | undefined
  readonly signer: ZoneSigner
}

const knowledge: ServerKnowledge = {
  healthy: servers => (servers.some(({ entry }) => entry.check) ? leaveToMainThread() : servers),
  rttMs: leaveToMainThread,
}

export class ZoneReplica {
  readonly #options: ReplicaOptions
  readonly #byApex = new Map<Name, Zone>()
  readonly #logs = new Map<Name, LogCopy>()
  #zones: readonly Zone[] | undefined

  constructor(options: ReplicaOptions) {
    this.#options = options
  }

  /** Returns the same array until a zone changes. */
  readonly zones = (): readonly Zone[] => (this.#zones ??= [...this.#byApex.values()])

  apply(updates: ReadonlyMap<Name, ZoneUpdate>): void {
    for (const [apex, update] of updates) {
      if (update.kind !== 'log') this.#logs.delete(apex)
      if (update.kind === 'removed') this.#byApex.delete(apex)
      else this.#byApex.set(apex, this.#zoneOf(apex, update))
      this.#zones = undefined
    }
  }

  #zoneOf(apex: Name, update: ZoneUpdate): Zone {
    const { names, ttls } = this.#options
    switch (update.kind) {
      case 'log':
        return this.#zoneOfLog(apex, update)
      case 'generated':
        return new LazyZone(apex, () =>
          withServices(createDomainZone({ ...update, names, ttls }), update.site, names),
        )
      case 'file':
        return new LazyZone(apex, () => {
          const zone = openValidated(update, update, update.site)
          return update.isSigned ? zone : withSiteAndServices(zone, update.site, names, ttls)
        })
      case 'copy':
        return new LazyZone(apex, () => openCopy(update))
      case 'unavailable':
        return createUnavailableZone(apex)
      default:
        return new LazyZone(apex, leaveToMainThread)
    }
  }

  #zoneOfLog(apex: Name, update: LogUpdate): Zone {
    const { around, keys, settings, count } = update
    const earlier = this.#logs.get(apex)
    const names = (earlier?.names ?? new NameIndex(apex)).patched(update.names)
    const hosts = update.hosts
      ? { sites: update.hosts.sites, generated: new SortedMap<string>().patched(update.hosts.generated) }
      : earlier?.hosts
    const signer = earlier?.signer ?? new ZoneSigner()
    this.#logs.set(apex, { names, hosts, signer })
    const entriesOf: LogContent['entriesOf'] = (name, type) => names.entriesOf(name, type)
    const log = { apex, names, settings, count, entriesOf }
    return new LazyZone(apex, () => {
      if (isPresigned(log)) return presignedView(log)
      const signerFor = keys.length > 0 ? (records: number) => signer.for(keys, records) : undefined
      const content = new ZoneRecords(log, around, keys.length > 0, hosts)
      return zoneOfRecords(content, { ...this.#options, knowledge, signerFor })
    })
  }
}

class LazyZone implements Zone {
  readonly apex: Name
  readonly #open: () => Zone
  #zone: Zone | undefined

  constructor(apex: Name, open: () => Zone) {
    this.apex = apex
    this.#open = open
  }

  get denial() {
    return this.#opened().denial
  }

  node(name: Name, apex: Name) {
    return this.#opened().node(name, apex)
  }

  soa(apex: Name) {
    return this.#opened().soa(apex)
  }

  #opened(): Zone {
    return (this.#zone ??= this.#open())
  }
}
