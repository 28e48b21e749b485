// What an edge remembers of purges across a restart, and whether that is enough to use its saved responses.
//
// Other edges accept purges while this one is down. Their counts reveal those purges only if no count was lost. So each
// edge reports the id of its run, and the id of its history, which changes if it loses its counts
// (docs/design/origins.md).

import * as v from 'valibot'
import type { Infer } from '../../base/schema.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { type Mark, purgeCount } from './purge-counts.ts'

const { site, source, number } = purgeCount.entries
const witness = v.object({ run: source, history: source })
const file = v.object({
  history: source,
  marks: v.array(v.object({ site, source, number })),
  witnesses: v.array(v.tuple([v.string(), witness])),
})

export type Witness = Infer<typeof witness>

/** Among this many edges, one has almost always kept running. */
export const witnessesMax = 32

export class PurgeHistory {
  readonly id: string
  /** Counts of the earlier runs, the oldest first. */
  readonly marks: readonly Mark[]
  /** Other edges as this one last saw them. */
  readonly #witnesses: Map<string, Witness>

  /** Without usable `json`, a new history begins with this run. */
  constructor(json: unknown, run: string) {
    const saved = v.is(file, json) ? json : undefined
    this.id = saved?.history ?? run
    this.marks = saved?.marks ?? []
    this.#witnesses = new Map(saved?.witnesses)
  }

  /**
   * Returns whether the edges that were `heard` know every purge since the last run, or undefined while others may
   * still answer. An edge that is starting is heard, but proves nothing.
   */
  judge(heard: ReadonlyMap<string, Witness | undefined>, registered: readonly PeerId[]): boolean | undefined {
    const isSame = (peer: string, part: keyof Witness): boolean =>
      this.#witnesses.has(peer) && this.#witnesses.get(peer)![part] === heard.get(peer)?.[part]
    const all = [...registered, ...this.#witnesses.keys()]
    if (all.some(peer => isSame(peer, 'run')) || all.every(peer => isSame(peer, 'history'))) return true
    return registered.every(peer => heard.has(peer)) ? false : undefined
  }

  has(peer: PeerId): boolean {
    return this.#witnesses.has(peer)
  }

  /** Returns whether the peer is new or has restarted. */
  note(peer: PeerId, present: Witness | undefined): boolean {
    const known = this.#witnesses.get(peer)
    if (present === undefined || known?.run === present.run) return false
    if (known === undefined && this.#witnesses.size >= witnessesMax) return false
    this.#witnesses.set(peer, present)
    return true
  }

  /** Forgets the edges that have left the network. Returns whether there were any. */
  keepOnly(registered: readonly PeerId[]): boolean {
    const gone = new Set(this.#witnesses.keys()).difference(new Set(registered))
    for (const peer of gone) this.#witnesses.delete(peer)
    return gone.size > 0
  }

  text(marks: readonly Mark[]): string {
    return JSON.stringify({ history: this.id, marks, witnesses: [...this.#witnesses] })
  }
}
