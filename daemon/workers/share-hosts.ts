// Keeps the host tables of the workers current.
//
// Threads have all domains, and the sites that visitors have asked for. Only differences are sent, so a change of one
// name leaves all others warm.

import { isDeepStrictEqual } from 'node:util'
import type { Clock } from '../../base/io/clock.ts'
import { alignedMs } from '../../base/io/interval.ts'
import { createEpoch } from '../../base/io/threads/leased-answers.ts'
import type { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import type { Sites } from '../../edge/dependencies.ts'
import type { DomainSites } from '../../services/domains/domain-sites.ts'
import {
  type HostChanges,
  hostsChanged,
  type NetworkFacts,
  type SiteRecord,
  sharedHostMemory,
  wantSite,
} from './host-protocol.ts'
import { NameFilter } from './name-filter.ts'

export interface HostSources {
  readonly sites: Pick<Sites, 'find' | 'pending' | 'earlierCode' | 'earlierRoots' | 'rulesOf' | 'unpaidCause'>
  /** Returns the labels of the registry, including expired ones. */
  readonly labels: () => Iterable<string>
  readonly termOf: (label: string) => Pick<SiteRecord, 'tenure' | 'expiresAt'>
  readonly domains: () => ReadonlyMap<string, DomainSites>
  readonly facts: () => NetworkFacts
  readonly edgeAddresses: () => readonly string[]
  readonly clock: Pick<Clock, 'after'>
  readonly sitesMax?: number
}

/** A record takes some 400 bytes in each thread. */
const sitesMaxDefault = 20_000
/** After a change that names no site, this many records are compared at a time. */
const sweep = { sites: 250, pauseMs: 25 }
/** Some changes have no event, such as a corrected clock. */
const patrol = { sites: 50, pauseMs: 1000 }

export class SharedHosts implements Disposable {
  readonly #group: ThreadGroup
  readonly #sources: HostSources
  readonly #epoch = createEpoch()
  readonly #names = new NameFilter()
  readonly #records = new Map<string, SiteRecord>()
  #domains: ReadonlyMap<string, DomainSites>
  #facts: NetworkFacts
  #edgeAddresses: readonly string[]
  #cursor = this.#records.keys()
  #uncheckedCount = 0
  #cancelStep = (): void => {}
  #isClosed = false

  constructor(group: ThreadGroup, sources: HostSources) {
    this.#group = group
    this.#sources = sources
    this.#domains = sources.domains()
    this.#facts = sources.facts()
    this.#edgeAddresses = sources.edgeAddresses()
    for (const label of sources.labels()) this.#names.add(label)
    group.each(link =>
      link.send(hostsChanged, {
        epoch: this.#epoch[0]!,
        sites: [...this.#records],
        domains: [...this.#domains],
        facts: this.#facts,
        edgeAddresses: this.#edgeAddresses,
      }),
    )
    group.handle(sharedHostMemory, () => ({ epoch: this.#epoch, names: this.#names.memory }))
    group.handle(wantSite, label => this.#add(label))
    this.#step()
  }

  namesChanged(labels: readonly string[]): void {
    for (const label of labels) this.#names.add(label)
    this.refresh(labels)
  }

  /** Publishes what has changed for these sites, by default for all, and for the network. */
  refresh(labels: Iterable<string> = this.#records.keys()): void {
    const sites: [string, SiteRecord][] = []
    for (const label of labels) {
      const before = this.#records.get(label)
      const record = before && this.#read(label)
      if (record !== undefined && !isSame(before!, record)) sites.push([label, record])
    }
    const facts = this.#sources.facts()
    if (!isDeepStrictEqual(facts, this.#facts)) this.#publish({ sites, facts: (this.#facts = facts) })
    else if (sites.length > 0) this.#publish({ sites })
  }

  /** Anything may have changed. With many sites, the comparison is spread over time. */
  networkChanged(): void {
    const edgeAddresses = this.#sources.edgeAddresses()
    if (!isDeepStrictEqual(edgeAddresses, this.#edgeAddresses))
      this.#publish({ edgeAddresses: (this.#edgeAddresses = edgeAddresses) })
    const isSweeping = this.#uncheckedCount > 0
    this.#uncheckedCount = this.#records.size
    if (isSweeping) this.refresh([])
    else this.#step()
  }

  domainsChanged(): void {
    const [before, now] = [this.#domains, this.#sources.domains()]
    const domains = [...new Set([...before.keys(), ...now.keys()])]
      .map(domain => [domain, now.get(domain)] as const)
      .filter(([domain, sites]) => !isDeepStrictEqual(before.get(domain), sites))
    this.#domains = now
    if (domains.length > 0) this.#publish({ domains })
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#cancelStep()
  }

  #add(label: string): void {
    // The record is on its way, because another thread has asked first.
    if (this.#records.has(label)) return
    // A running sweep passes this record too.
    if (this.#uncheckedCount > 0) this.#uncheckedCount++
    const sites: [string, SiteRecord | undefined][] = [[label, this.#read(label)]]
    if (this.#records.size > (this.#sources.sitesMax ?? sitesMaxDefault)) {
      const oldest = this.#records.keys().next().value!
      this.#records.delete(oldest)
      // From now on its changes are not published, so no thread may go on using it.
      this.#publish({ sites: [...sites, [oldest, undefined]] })
    } else for (const link of this.#group.links) link.send(hostsChanged, { sites, epoch: this.#epoch[0]! })
  }

  #read(label: string): SiteRecord {
    const { sites, termOf } = this.#sources
    const pending = sites.pending?.(label)
    void pending?.then(() => this.refresh([label]))
    const found = sites.find(label)
    const version = typeof found === 'string' ? undefined : found
    const earlierRoots = (version && sites.earlierRoots?.(label, version.root)) ?? []
    const record = {
      found,
      unpaidCause: found === 'unpaid' ? sites.unpaidCause?.(label) : undefined,
      isPending: pending !== undefined,
      earlierCode: version && sites.earlierCode?.(label, version.root),
      earlierRoots,
      rules: sites.rulesOf?.(label),
      ...termOf(label),
    }
    this.#records.set(label, record)
    return record
  }

  /** A thread that sees the new epoch waits for the message, which must therefore leave at once. */
  #publish(changes: HostChanges): void {
    const epoch = (Atomics.add(this.#epoch, 0, 1) + 1) | 0
    void this.#group.broadcast(hostsChanged, { ...changes, epoch })
    for (const link of this.#group.links) link.flush()
  }

  #step(): void {
    this.#cancelStep()
    if (this.#isClosed) return
    const count = Math.min(this.#records.size, (this.#uncheckedCount > 0 ? sweep : patrol).sites)
    const labels: string[] = []
    while (labels.length < count) {
      const { value } = this.#cursor.next()
      if (value === undefined) this.#cursor = this.#records.keys()
      else labels.push(value)
    }
    this.refresh(labels)
    this.#uncheckedCount = Math.max(0, this.#uncheckedCount - count)
    const { pauseMs } = this.#uncheckedCount > 0 ? sweep : patrol
    this.#cancelStep = this.#sources.clock.after(alignedMs(pauseMs), () => this.#step())
  }
}

const isSame = ({ rules, ...a }: SiteRecord, { rules: others, ...b }: SiteRecord): boolean =>
  rules === others && JSON.stringify(a) === JSON.stringify(b)
