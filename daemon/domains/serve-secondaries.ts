// What the secondaries of a domain get from this edge: fixed versions of the zone, their differences, and NOTIFY.
//
// A version is made when a secondary first asks for its serial. So a domain without secondaries costs nothing, and the
// records of a serial stay the same although signatures and edges change.

import { isIPv6 } from 'node:net'
import { runToEnd } from '../../base/work-in-steps.ts'
import type { TransferHandlerOptions } from '../../resolver/transfer/answer-transfers.ts'
import { recordsOf, serialOf, soaOf } from '../../resolver/transfer/axfr-messages.ts'
import { notify } from '../../resolver/transfer/io/notify.ts'
import { createJournal, type Journal } from '../../resolver/transfer/ixfr-journal.ts'
import { createZone } from '../../resolver/zone/build-zone.ts'
import { createUnavailableZone, type Zone } from '../../resolver/zone/zone.ts'
import { type EdgeContext, listenAddresses } from '../edge-context.ts'
import type { Built } from './built-zones.ts'
import type { ZoneSecrets } from './zone-secrets.ts'

export interface SecondariesOptions {
  readonly context: EdgeContext
  readonly secrets: ZoneSecrets
  readonly permits: (address: string) => boolean
}

interface Version {
  readonly zone: Zone
  readonly journal: Journal
  readonly madeAt: number
}

/** A zone without listed secondaries keeps its serial, but its signatures must not expire in a transfer. */
const versionMsMax = 86_400_000

export class Secondaries {
  readonly #options: SecondariesOptions
  readonly #versions = new Map<string, Version>()
  readonly #notified = new Map<string, { serial: number; stop: AbortController; problems: string[] }>()

  constructor(options: SecondariesOptions) {
    this.#options = options
    options.context.stack.defer(() => {
      for (const { stop } of this.#notified.values()) stop.abort()
    })
  }

  transferOptions(built: Built): Pick<TransferHandlerOptions, 'zones' | 'journal'> {
    const { domain } = built.log.id
    return {
      zones: () => [this.#versionOf(built)],
      journal: { since: (zone, serial) => this.#versions.get(domain)?.journal.since(zone, serial) },
    }
  }

  /** Announces the zone if its serial is new. */
  notify({ log, zone }: Built): void {
    const { context, secrets, permits } = this.#options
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
      const from = listenAddresses(context.settings).find(address => isIPv6(address) === isIPv6(to.address))
      if (key === undefined || from === undefined) continue
      if (permits(to.address)) void notify({ to, from, soa, key }, now.stop.signal, context.log)
      else
        now.problems.push(`has the secondary ${to.address}, which gets no NOTIFY: see origin.privateNetworks`)
    }
  }

  forget(domain: string): void {
    this.#stopNotifying(domain)
    this.#versions.delete(domain)
  }

  problemsOf(domain: string): readonly string[] {
    return this.#notified.get(domain)?.problems ?? []
  }

  #stopNotifying(domain: string): void {
    this.#notified.get(domain)?.stop.abort()
    this.#notified.delete(domain)
  }

  #versionOf({ log, zone, chosen }: Built): Zone {
    // A secondary would deny a host whose addresses are not known yet.
    if (zone.isUnavailable || [...chosen.values()].some(({ kind }) => kind === 'unknown'))
      return createUnavailableZone(log.apex)
    const last = this.#versions.get(log.id.domain)
    const isCurrent = last !== undefined && serialOf(soaOf(last.zone)) === serialOf(soaOf(zone))
    if (isCurrent && Math.abs(Date.now() - last.madeAt) < versionMsMax) return last.zone
    const fixed = createZone([...recordsOf(zone)].slice(0, -1), log.apex)
    const journal = last?.journal ?? createJournal()
    if (last !== undefined) runToEnd(journal.record(last.zone, fixed))
    this.#versions.set(log.id.domain, { zone: fixed, journal, madeAt: Date.now() })
    return fixed
  }
}
