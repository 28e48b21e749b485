// Keeps the replica of one DNS thread up to date, by sending what differs from the last update.

import type { Link } from '../../../base/io/threads/link.ts'
import { zoneUpdates } from '../../../resolver/replica/zone-updates.ts'
import type { Zone } from '../../../resolver/zone/zone.ts'
import { type SiteCopy, type Snapshot, toThread, type Update } from './messages.ts'

export interface PublishedState {
  /** Returns values that keep their object identity until they change. */
  readonly snapshot: () => Snapshot
  readonly zones: () => readonly Zone[]
  readonly labels: () => Iterable<string>
  readonly siteOf: (label: string) => SiteCopy | undefined
}

/** Batch size, which takes the thread about a millisecond. */
const sitesPerUpdate = 500
/** A larger change, such as a new snapshot of the registry, would hold up queries as one update. */
const changedSitesMax = 5000

export class Publisher {
  readonly #link: Link
  readonly #state: PublishedState
  readonly #lastSent: Int32Array
  readonly #labels = new Set<string>()
  #snapshot: Partial<Snapshot> = {}
  #zones: readonly Zone[] = []
  #clearsSites = false
  /** Number of the latest run of `publishAll`, which supersedes earlier ones. */
  #run = 0

  constructor(link: Link, state: PublishedState, lastSent: Int32Array) {
    this.#link = link
    this.#state = state
    this.#lastSent = lastSent
  }

  /** Includes these sites in the next update. */
  add(labels: Iterable<string>): void {
    for (const label of labels) this.#labels.add(label)
  }

  /** The update applies to every query that arrives after the call. Resolves when the thread has applied it. */
  async publish(): Promise<void> {
    if (this.#labels.size > changedSitesMax) return this.publishAll()
    const snapshot = this.#state.snapshot()
    const zones = this.#state.zones()
    const changed = Object.entries(snapshot).filter(
      ([key, value]) => this.#snapshot[key as keyof Snapshot] !== value,
    )
    if (changed.length === 0 && zones === this.#zones && this.#labels.size === 0 && !this.#clearsSites) return
    const update: Update = {
      number: (this.#lastSent[0]! + 1) | 0,
      snapshot: Object.fromEntries(changed),
      zones: zones === this.#zones ? new Map() : zoneUpdates(this.#zones, zones),
      clearsSites: this.#clearsSites,
      sites: Array.from(this.#labels, label => [label, this.#state.siteOf(label)]),
    }
    const applied = this.#link.call(toThread.update, update)
    this.#link.flush()
    Atomics.store(this.#lastSent, 0, update.number)
    this.#snapshot = snapshot
    this.#zones = zones
    this.#clearsSites = false
    this.#labels.clear()
    await applied
  }

  /** Sends the first update at once, and further names in batches. */
  async publishAll(): Promise<void> {
    const run = ++this.#run
    this.#clearsSites = true
    this.#labels.clear()
    for (const label of this.#state.labels()) {
      if (this.#labels.add(label).size >= sitesPerUpdate) await this.publish()
      if (run !== this.#run) return
    }
    const applied = this.publish()
    if (run === this.#run) this.#link.send(toThread.allNamesSent, undefined)
    await applied
  }
}
