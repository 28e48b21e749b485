// What the secondaries of a domain get from this edge: fixed versions of the zone, their differences, and NOTIFY.
//
// A version is made in slices when a secondary first asks for its serial. So a domain without secondaries costs
// nothing.
//
// Generated records can change without the serial, and differ between edges. A version is then made again, because
// updates act on the present records. A difference goes only to a secondary that got its serial from this edge, and
// only if that serial had a single version.

import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { runInSlices } from '../../base/io/yield.ts'
import type { Work } from '../../base/work-in-steps.ts'
import { serialOf, soaOf } from '../../resolver/transfer/axfr-messages.ts'
import { createJournal, type Difference, type Journal } from '../../resolver/transfer/ixfr-journal.ts'
import type { Name } from '../../resolver/wire/name.ts'
import type { Rrset } from '../../resolver/zone/rrset.ts'
import { createUnavailableZone, type Zone } from '../../resolver/zone/zone.ts'
import type { BaseHost } from '../host.ts'
import type { Built } from './built-zones.ts'
import type { DomainSockets } from './io/domain-sockets.ts'
import type { ZoneSecrets } from './zone-secrets.ts'

export interface SecondariesOptions {
  readonly host: BaseHost
  readonly secrets: ZoneSecrets
  readonly sockets: Pick<DomainSockets, 'notify'>
  readonly permits: (address: string) => boolean
}

interface Version {
  /** The next owner of the domain gets neither these records nor their differences. */
  readonly owner: string
  readonly zone: Zone
  readonly journal: Journal
  /** The latest transfers of the journal's versions, as address and serial. */
  readonly sent: Set<string>
  readonly madeAt: number
  /** Summary of the surroundings, which generated records depend on. */
  readonly around: string
  /** Whether another version had the same serial. */
  readonly isRemade: boolean
}

/** A zone without listed secondaries keeps its serial, but its signatures must not expire in a transfer. */
const versionMsMax = 86_400_000
/** A transfer waits this long for the addresses of a new ALIAS, because they do not change the serial. */
const lookUpMs = 3000
const sentMax = 256

export class Secondaries {
  readonly #options: SecondariesOptions
  readonly #versions = new Map<string, Version>()
  readonly #notified = new Map<string, { serial: number; stop: AbortController; problems: string[] }>()
  /** Zones to announce once the edge listens, and is no test restore. */
  readonly #deferred = new Map<string, Built>()
  readonly #mutex = createKeyedMutex()
  #isListening = false

  constructor(options: SecondariesOptions) {
    this.#options = options
    options.host.stack.defer(() => {
      for (const { stop } of this.#notified.values()) stop.abort()
    })
  }

  /** Returns the version that `prepare` made last, or the present zone for its SOA alone. */
  zoneOf(built: Built, isWhole: boolean): Zone {
    const zone = isWhole ? this.#versionOf(built)?.zone : built.zone
    return zone !== undefined && !built.zone.isUnavailable ? zone : createUnavailableZone(built.log.apex)
  }

  /** Returns undefined if the secondary at `address` needs the whole zone. */
  changesSince(
    domain: string,
    zone: Zone,
    serial: number,
    address: string,
  ): readonly Difference[] | undefined {
    const version = this.#versions.get(domain)
    return version?.sent.has(`${address} ${serial}`) ? version.journal.since(zone, serial) : undefined
  }

  noteSent(domain: string, zone: Zone, address: string): void {
    const sent = this.#versions.get(domain)?.sent
    if (sent === undefined) return
    sent.add(`${address} ${serialOf(soaOf(zone))}`)
    if (sent.size > sentMax) sent.delete(sent.values().next().value!)
  }

  /** Makes a version of the present zone, unless it has one. Throws a Fault for invalid records. */
  prepare(domain: string, present: () => Built | undefined): Promise<void> {
    return this.#mutex(domain, async () => {
      const { clock, date } = this.#options.host
      const endsAt = clock.now() + lookUpMs
      while (present()?.isLookingUp && clock.now() < endsAt)
        await new Promise<void>(resolve => clock.after(100, resolve))
      const built = present()
      if (built === undefined || built.zone.isUnavailable) return
      const last = this.#versionOf(built)
      const isRemade = last !== undefined && serialOf(soaOf(last.zone)) === serialOf(soaOf(built.zone))
      const around = JSON.stringify(built.content?.around ?? null)
      if (isRemade && last.around === around && Math.abs(date() - last.madeAt) < versionMsMax) return
      const zone = await runInSlices(fixedCopy(built.transferred?.() ?? built.zone))
      const continues = last !== undefined && !last.isRemade && !isRemade
      const journal = continues ? last.journal : createJournal()
      const sent = continues ? last.sent : new Set<string>()
      if (continues) await runInSlices(journal.record(last.zone, zone))
      const { owner } = built.log.id
      if (present()?.log.id.owner === owner)
        this.#versions.set(domain, { owner, zone, journal, sent, madeAt: date(), around, isRemade })
    })
  }

  /** Announces the zone if its serial is new. */
  notify(built: Built): void {
    const { host, secrets, permits, sockets } = this.#options
    const { log, zone } = built
    if (!this.#isListening || host.mayBeTestRestore()) return void this.#deferred.set(log.id.domain, built)
    this.#deferred.delete(log.id.domain)
    const { secondaries = [] } = log.settings
    const last = this.#notified.get(log.id.domain)
    if (secondaries.length === 0 || zone.isUnavailable) return void this.#stopNotifying(log.id.domain)
    const soa = soaOf(zone)
    if (last?.serial === serialOf(soa)) return
    last?.stop.abort()
    const now = { serial: serialOf(soa), stop: new AbortController(), problems: [] as string[] }
    this.#notified.set(log.id.domain, now)
    const keys = secrets.tsigKeys(log)
    for (const to of secondaries) {
      const key = keys.get(to.key)
      const from = host.addresses.listening.find(
        address => address.includes(':') === to.address.includes(':'),
      )
      if (key === undefined || from === undefined) continue
      if (permits(to.address)) void sockets.notify({ to, from, soa, key }, now.stop.signal, host.log)
      else
        now.problems.push(`has the secondary ${to.address}, which gets no NOTIFY: see origin.privateNetworks`)
    }
  }

  /** Call it when the edge listens. A secondary whose transfer is refused tries again only after an hour. */
  startNotifying(): void {
    this.#isListening = true
    this.round()
  }

  round(): void {
    if (!this.#isListening || this.#options.host.mayBeTestRestore()) return
    for (const built of this.#deferred.values()) this.notify(built)
  }

  forget(domain: string): void {
    this.#deferred.delete(domain)
    this.#stopNotifying(domain)
    this.#versions.delete(domain)
  }

  problemsOf(domain: string): readonly string[] {
    return this.#notified.get(domain)?.problems ?? []
  }

  #versionOf({ log: { id } }: Built): Version | undefined {
    const version = this.#versions.get(id.domain)
    return version?.owner === id.owner ? version : undefined
  }

  #stopNotifying(domain: string): void {
    this.#notified.get(domain)?.stop.abort()
    this.#notified.delete(domain)
  }
}

/** The copy is for transfers only: it has no empty non-terminals and no proofs. */
function* fixedCopy(zone: Zone): Work<Zone> {
  const all: Rrset[] = []
  const byName = new Map<Name, readonly Rrset[]>()
  for (const set of zone.sets!()) {
    all.push(set)
    byName.set(set.name, (byName.get(set.name) ?? []).concat(set))
    yield
  }
  const soa = zone.soa(zone.apex)
  return {
    apex: zone.apex,
    soa: () => soa,
    sets: () => all,
    node(name) {
      const sets = byName.get(name)
      return sets && { empty: false, sets, rrset: type => sets.find(set => set.type === type) }
    },
  }
}
