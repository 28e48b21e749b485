// Finds the notes of kept versions and previews that this edge has missed, because it was off or joined later.
//
// Without a note, an edge does not store the versions in it, and they would be lost with the edges that do.

import { hash } from 'node:crypto'
import { peerApi } from '../../base/api/peers.ts'
import { withoutFault } from '../../base/fault.ts'
import { delay, realClock } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { Network } from '../live-network.ts'
import type { KeptVersions } from './kept-versions.ts'

export interface ComparisonOptions {
  readonly network: Pick<Network, 'liveEdges' | 'nearest' | 'name'> & {
    readonly overlay: { readonly peer: string }
  }
  readonly kept: Pick<KeptVersions, 'labels' | 'notesOf'>
  /** Reads the notes of a name from an edge, and adds those that are new. Returns whether the edge answered. */
  readonly readNotes: (edge: LiveEdge, name: string) => Promise<boolean>
}

const neighboursMax = 3
/** A publisher can skip an edge that never counts as dead, for example while its clock is wrong. */
const comparedAgainMs = 30_000
/** An edge announces itself before its HTTP port is open. */
const retryMs = 10_000
/** The route for notes answers 50 requests a second. */
const pauseMs = 25

export class NoteComparison {
  readonly #options: ComparisonOptions
  readonly #comparedAt = new Map<string, number>()

  constructor(options: ComparisonOptions) {
    this.#options = options
  }

  /** Returns a digest for each name with notes. */
  digests(): [string, string][] {
    return this.#options.kept.labels().flatMap(label => {
      const digest = this.#digestOf(label)
      return digest === undefined ? [] : [[label, digest]]
    })
  }

  /** Makes all neighbours due. */
  forget(): void {
    this.#comparedAt.clear()
  }

  /** Compares with one neighbour that is new, has returned, or was compared long ago. */
  async compareNext(signal: AbortSignal): Promise<void> {
    const { network, readNotes } = this.#options
    const others = network.liveEdges().filter(({ peer }) => peer !== network.overlay.peer)
    const live = new Set<string>(others.map(({ peer }) => peer))
    for (const [peer, at] of this.#comparedAt)
      if (!live.has(peer) || at + comparedAgainMs <= realClock.now()) this.#comparedAt.delete(peer)
    if (this.#comparedAt.size >= neighboursMax) return
    const [edge] = network.nearest(
      others.filter(({ peer }) => !this.#comparedAt.has(peer)),
      1,
    )
    if (edge === undefined) return
    this.#comparedAt.set(edge.peer, realClock.now())
    const repeatSoon = (): void =>
      void this.#comparedAt.set(edge.peer, realClock.now() - comparedAgainMs + retryMs)
    const answer = await callEdge(edge, peerApi.noteDigests, { signal }).catch(withoutFault)
    if (answer === undefined) return repeatSoon()
    for (const [name, digest] of answer.names) {
      if (signal.aborted) return
      if (network.name(name) === undefined || this.#digestOf(name) === digest) continue
      if (!(await readNotes(edge, name))) return repeatSoon()
      await delay(pauseMs, signal)
    }
  }

  #digestOf(label: string): string | undefined {
    const times = this.#options.kept.notesOf(label).map(({ at }) => at)
    return times.length === 0 ? undefined : hash('sha256', times.join(), 'base64url').slice(0, 12)
  }
}
