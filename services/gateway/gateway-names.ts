// The roots of the names that a gateway serves, cached.
//
// An expired entry is looked up again. Its last root is served while that takes long or fails, so a site stays online
// when endpoints or routers do not. A root is dropped at once if the name is known to have another content or none.

import { domainToASCII } from 'node:url'
import { LRUCache } from 'lru-cache'
import { boundedCache } from '../../base/cache-bound.ts'
import { within } from '../../base/concurrency/within.ts'
import { Fault, isFault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'
import { formatCid } from '../../content/dag/cid.ts'
import { type ContentPath, MissingDnslinkFault, parseContentPath } from '../../content/ipfs/content-path.ts'
import type { IpfsClient } from '../../content/ipfs/io/ipfs-client.ts'
import type { EnsRecord } from '../../registry-contract/ens/io/ens.ts'
import { contentOf } from './io/open-ens.ts'

export interface NamedSite {
  readonly root: string
  /** Names (in ASCII) and CIDs that lead from the requested name to the root. */
  readonly steps: readonly ContentPath[]
  /** Undefined unless the requested name is an ENS name. */
  readonly record: EnsRecord | undefined
  readonly foundAt: number
}

export interface NameAnswer {
  /** If a fault is set too, the result of an earlier look-up. */
  readonly site: NamedSite | undefined
  readonly fault?: Fault
  /** Whether the name is invalid or has no content. */
  readonly isAbsent?: boolean
  readonly record?: EnsRecord | undefined
  readonly expiresAt: number
}

export interface NamesOptions {
  readonly lookUpEns: (name: string) => Promise<EnsRecord>
  readonly ipfs: Pick<IpfsClient, 'resolve'>
  readonly ttlMs: number
  readonly clock: Clock
  readonly onFault: (name: string, fault: Fault) => void
}

const namesMax = 20_000
/** More look-ups than one client can start before a source times out. */
const runningMax = 256
const staleMs = 24 * 3_600_000
/** How long a visitor waits for a newer root before the stale one is served. */
const refreshWaitMs = 1000
/** Minimum cache time of records, and the cache time of failures. */
const ttlMsMin = 2000

export class GatewayNames {
  readonly #options: NamesOptions
  /** Anybody can invent names, so those without a site cannot push the others out. */
  readonly #sites = boundedCache<string, NameAnswer>(namesMax)
  readonly #failures = new LRUCache<string, NameAnswer>({ max: namesMax / 10 })
  readonly #running = new Map<string, Promise<NameAnswer>>()

  constructor(options: NamesOptions) {
    this.#options = options
  }

  /** Returns the last answer, which may have expired. */
  last(name: string): NameAnswer | undefined {
    return this.#sites.get(name) ?? this.#failures.get(name)
  }

  /** Rejects only for a bug. */
  find(name: string): NameAnswer | Promise<NameAnswer> {
    const { clock } = this.#options
    const last = this.last(name)
    if (last !== undefined && clock.now() < last.expiresAt) return last
    const stale = last?.site !== undefined && clock.now() < last.site.foundAt + staleMs ? last : undefined
    const running = this.#running.get(name)
    if (running !== undefined) return stale ?? running
    if (this.#running.size >= runningMax) return stale ?? { site: undefined, fault: busy(), expiresAt: 0 }
    const started = this.#refresh(name, stale?.site).finally(() => this.#running.delete(name))
    this.#running.set(name, started)
    if (stale === undefined) return started
    return within(clock, refreshWaitMs, started).then(fresh => fresh ?? stale)
  }

  async #refresh(name: string, stale: NamedSite | undefined): Promise<NameAnswer> {
    const answer = await this.#lookUp(name, stale)
    this.#sites.delete(name)
    const cache = answer.site === undefined ? this.#failures : this.#sites
    cache.set(name, answer)
    return answer
  }

  async #lookUp(name: string, stale: NamedSite | undefined): Promise<NameAnswer> {
    const { lookUpEns, ipfs, clock, onFault } = this.#options
    let record: EnsRecord | undefined
    let start: ContentPath | undefined
    try {
      record = name.endsWith('.eth') ? await lookUpEns(name) : undefined
      start = record === undefined ? parseContentPath(`/ipns/${name}`) : contentOf(record)
      const { cid, ttlMs, steps } = await ipfs.resolve(start)
      const texts = record === undefined ? steps : [`/ipns/${record.name}`, ...steps]
      const site = { root: formatCid(cid), steps: texts.map(stepOf), record, foundAt: clock.now() }
      return {
        site,
        record,
        expiresAt: clock.now() + Math.min(this.#options.ttlMs, Math.max(ttlMsMin, ttlMs)),
      }
    } catch (fault) {
      if (!isFault(fault)) throw fault
      const isEmpty = record !== undefined && record.contenthash === undefined
      const isInvalid = fault.code === 'name/invalid' || (start === undefined && !name.endsWith('.eth'))
      // A missing IPNS record is not among these: its sources may only be down.
      const isAbsent = isEmpty || isInvalid || (fault instanceof MissingDnslinkFault && fault.domain === name)
      const isReplaced = record !== undefined && `${record.contenthash}` !== `${stale?.record?.contenthash}`
      if (!isAbsent) onFault(name, fault)
      const site = isAbsent || isReplaced ? undefined : stale
      return {
        site,
        fault,
        isAbsent,
        record,
        expiresAt: clock.now() + Math.min(this.#options.ttlMs, ttlMsMin),
      }
    }
  }
}

function stepOf(text: string): ContentPath {
  const step = parseContentPath(text)
  return step.kind === 'ipns' ? { ...step, name: domainToASCII(step.name) || step.name } : step
}

function busy(): Fault {
  return new Fault('net/limited', `The gateway is looking up ${runningMax} other names.`, {
    meaning: 'It limits concurrent lookups.',
    hint: 'Try again in a few seconds.',
  })
}
