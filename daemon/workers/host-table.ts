// A worker's snapshot of hosts and sites. Only the first request for a registered name asks the main thread.

import { boundedCache } from '../../base/cache-bound.ts'
import { Fault } from '../../base/fault.ts'
import type { Epoch } from '../../base/io/threads/leased-answers.ts'
import type { Link } from '../../base/io/threads/link.ts'
import type { Sites } from '../../edge/dependencies.ts'
import { closestDomain, type DomainSites, siteInDomain } from '../../services/domains/domain-sites.ts'
import {
  type HostChanges,
  hostsChanged,
  type NetworkFacts,
  type SiteRecord,
  sharedHostMemory,
  wantSite,
} from './host-protocol.ts'
import { NameFilter } from './name-filter.ts'

const evictedMax = 5000

export class HostTable {
  readonly #link: Link
  readonly #epoch: Epoch
  readonly #names: NameFilter
  readonly #records = new Map<string, SiteRecord>()
  /** Records that only the requests in progress still use. */
  readonly #evicted = boundedCache<string, SiteRecord>(evictedMax)
  readonly #domains = new Map<string, DomainSites>()
  readonly #waiting = new Map<string, PromiseWithResolvers<void>>()
  #nextChange = Promise.withResolvers<void>()
  #knownEpoch = 0
  facts!: NetworkFacts
  tunnelHosts: ReadonlySet<string> = new Set()
  edgeAddresses: ReadonlySet<string> = new Set()

  static async open(link: Link): Promise<HostTable> {
    const { epoch, names } = await link.call(sharedHostMemory, undefined)
    return new HostTable(link, epoch, new NameFilter(names))
  }

  private constructor(link: Link, epoch: Epoch, names: NameFilter) {
    this.#link = link
    this.#epoch = epoch
    this.#names = names
    link.handle(hostsChanged, changes => {
      const isChange = changes.epoch !== this.#knownEpoch
      this.#knownEpoch = changes.epoch
      this.#apply(changes)
      if (!isChange) return
      this.#nextChange.resolve()
      this.#nextChange = Promise.withResolvers()
    })
  }

  /** Returns a promise while a change is on its way. So no thread shows an older state than another one has shown. */
  catchUp(epoch = Atomics.load(this.#epoch, 0)): Promise<void> | undefined {
    if (((epoch - this.#knownEpoch) | 0) <= 0) return undefined
    return this.#nextChange.promise.then(() => this.catchUp(epoch))
  }

  /** Number of the last change that this thread has. */
  get epoch(): number {
    return this.#knownEpoch
  }

  mayExist(label: string): boolean {
    return this.#names.mayHave(label)
  }

  recordOf(label: string): SiteRecord | undefined {
    return this.#records.get(label) ?? this.#evicted.peek(label)
  }

  /** Returns a promise if `find` must not be called yet. */
  readonly pending = (label: string): Promise<void> | undefined => {
    const record = this.#records.get(label)
    if (record === undefined ? !this.mayExist(label) : !record.isPending) return undefined
    if (!this.#waiting.has(label)) {
      this.#waiting.set(label, Promise.withResolvers())
      if (record === undefined) this.#link.send(wantSite, label)
    }
    return this.#waiting.get(label)!.promise
  }

  readonly find: Sites['find'] = label => {
    const record = this.#records.get(label) ?? (this.mayExist(label) ? this.#required(label) : undefined)
    return record !== undefined && Date.now() < record.expiresAt ? record.found : 'unknown'
  }

  /** The label of a CID has no owner. */
  readonly tenureOf = (label: string): string =>
    this.#records.get(label)?.tenure ?? (this.mayExist(label) ? this.#required(label).tenure : label)

  readonly rulesOf = (label: string): SiteRecord['rules'] => this.#required(label).rules

  readonly unpaidCause = (label: string): string | undefined => this.#required(label).unpaidCause

  readonly earlierCode = (label: string, root: string): SiteRecord['earlierCode'] => {
    const record = this.recordOf(label)
    return typeof record?.found === 'object' && record.found.root === root ? record.earlierCode : undefined
  }

  readonly earlierRoots = (label: string, root: string): readonly string[] => {
    const record = this.recordOf(label)
    return typeof record?.found === 'object' && record.found.root === root ? record.earlierRoots : []
  }

  readonly labelOfDomain = (host: string): string | undefined => {
    const domain = closestDomain(this.#domains, host)
    return domain === undefined ? undefined : siteInDomain(host, domain, this.#domains.get(domain)!)
  }

  /** Guessing would skip the access rules of a site, or mix the data of its owners. */
  #required(label: string): SiteRecord {
    const record = this.recordOf(label)
    if (record !== undefined) return record
    void this.pending(label)
    throw new Fault('net/limited', `this edge is still looking up the name ${label}`)
  }

  #apply({ sites = [], domains = [], facts, edgeAddresses }: HostChanges): void {
    for (const [label, record] of sites) {
      this.#evicted.delete(label)
      if (record === undefined) this.#evict(label)
      else this.#records.set(label, record)
      this.#waiting.get(label)?.resolve()
      this.#waiting.delete(label)
    }
    for (const [domain, named] of domains) {
      if (named === undefined) this.#domains.delete(domain)
      else this.#domains.set(domain, named)
    }
    if (edgeAddresses !== undefined) this.edgeAddresses = new Set(edgeAddresses)
    if (facts === undefined) return
    this.facts = facts
    this.tunnelHosts = new Set(facts.tunnelHosts)
  }

  #evict(label: string): void {
    this.#evicted.set(label, this.#records.get(label)!)
    this.#records.delete(label)
  }
}
