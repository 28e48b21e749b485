// Keeps the targets that the live versions of sites name, such as their origins.

import { isFault } from '../../base/fault.ts'
import type { BaseHost } from '../host.ts'
import type { Target } from './target.ts'

export interface SiteTargetsOptions {
  /** Returns the sites that concern this edge. */
  readonly labels: () => Iterable<string> | Promise<Iterable<string>>
  /** Faults of reading the version, after which the earlier targets stay. */
  readonly load: (label: string, root: string) => Promise<readonly Target[]>
  /** If set, a site with targets is loaded again after this time. */
  readonly reloadMs?: number
}

interface Loaded {
  readonly version: string
  readonly targets: readonly Target[]
  readonly at: number
}

const roundMs = 2000
const retryMs = 10_000
const loadingMax = 8

export class SiteTargets {
  readonly #host: BaseHost
  readonly #options: SiteTargetsOptions
  readonly #sites = new Map<string, Loaded>()
  readonly #loading = new Map<string, Promise<void>>()
  readonly #retryAt = new Map<string, number>()
  #all: readonly Target[] | undefined

  constructor(host: BaseHost, options: SiteTargetsOptions) {
    this.#host = host
    this.#options = options
    host.every(roundMs, 'reading what sites want checked', () => this.#round())
  }

  static allSites({ registry }: BaseHost): string[] {
    return Array.from(registry.names(), ({ label }) => label)
  }

  /** Returns the same array until a target changes. */
  targets(): readonly Target[] {
    this.#all ??= [...this.#sites.values()].flatMap(({ targets }) => targets)
    return this.#all
  }

  /** Resolves when the live version of the site has been read, or reading it has failed. */
  async update(label: string): Promise<void> {
    await this.#loading.get(label)
    await this.#begin(label)
  }

  async #round(): Promise<void> {
    const labels = new Set(await this.#options.labels())
    for (const label of this.#sites.keys()) if (!labels.has(label)) this.#set(label, undefined)
    for (const [label, at] of this.#retryAt) if (this.#host.clock.now() >= at) this.#retryAt.delete(label)
    for (const label of labels) {
      if (this.#loading.size >= loadingMax) await Promise.race(this.#loading.values())
      if (!this.#host.stack.disposed) void this.#begin(label)
    }
  }

  #begin(label: string): Promise<void> | undefined {
    const { sites, clock, log } = this.#host
    const { load, reloadMs = Number.POSITIVE_INFINITY } = this.#options
    const root = sites.rootOf(label)
    if (root === undefined) return void this.#set(label, undefined)
    const version = `${sites.ownerOf(label)} ${root}`
    const known = this.#sites.get(label)
    const isOld = known !== undefined && known.targets.length > 0 && clock.now() >= known.at + reloadMs
    if ((known?.version === version && !isOld) || this.#retryAt.has(label)) return undefined
    const read = async (): Promise<void> => {
      try {
        this.#set(label, { version, targets: await load(label, root), at: clock.now() })
      } catch (err) {
        this.#retryAt.set(label, clock.now() + retryMs)
        const isExpected = isFault(err) || (err instanceof DOMException && err.name === 'TimeoutError')
        if (!isExpected)
          log.error({ err, site: label }, 'reading the targets of a site failed because of a bug')
      }
    }
    return this.#loading.getOrInsertComputed(label, () => read().finally(() => this.#loading.delete(label)))
  }

  #set(label: string, loaded: Loaded | undefined): void {
    if (this.#sites.get(label)?.targets.length || loaded?.targets.length) this.#all = undefined
    if (loaded === undefined) this.#sites.delete(label)
    else this.#sites.set(label, loaded)
  }
}
