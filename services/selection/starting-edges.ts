// Keeps an edge out of DNS answers from its arrival or return in gossip until its HTTP port answers.
//
// An edge needs the other edges to open its services, so it is a member seconds before it listens. An edge behind a
// closed firewall can still send, so each of its announcements revives it for a few seconds.

import { isFault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { Withdrawals } from '../../overlay/health/withdrawals.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { LiveEdge } from '../live-edges.ts'
import { monitoringApi } from '../monitoring/api.ts'

interface Options {
  readonly clock: Pick<Clock, 'now' | 'after'>
  /** Never rejects. */
  readonly isListening: (edge: LiveEdge) => Promise<boolean>
  readonly onReady: () => void
}

type Member = { readonly id: PeerId; readonly incarnation: number }
type Run = { readonly seenAt: number; incarnation: number; isStarting: boolean }

/** After this time, a closed port is left to the probes, where no single edge decides. */
const startMsMax = 60_000
const pauseMs = 200
/** The incarnation begins as the start time in seconds. Within a run, it rises in smaller steps than this. */
const restartStep = 5

export class StartingEdges {
  readonly #options: Options
  readonly #openedAt: number
  #runs = new Map<PeerId, Run>()
  #isClosed = false

  constructor(options: Options) {
    this.#options = options
    this.#openedAt = options.clock.now()
  }

  /** Returns `edges` itself if none or all of them are starting. `others` lacks this edge. */
  readyAmong(edges: readonly LiveEdge[], others: readonly Member[]): readonly LiveEdge[] {
    const incarnations = new Map(others.map(({ id, incarnation }) => [id, incarnation]))
    const runs = new Map<PeerId, Run>()
    for (const edge of edges) {
      const incarnation = incarnations.get(edge.peer)
      if (incarnation !== undefined) runs.set(edge.peer, this.#runOf(edge, incarnation))
    }
    this.#runs = runs
    const ready = edges.filter(({ peer }) => !runs.get(peer)?.isStarting)
    return ready.length === 0 || ready.length === edges.length ? edges : ready
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
  }

  #runOf(edge: LiveEdge, incarnation: number): Run {
    const known = this.#runs.get(edge.peer)
    if (known !== undefined && incarnation < known.incarnation + restartStep)
      return Object.assign(known, { incarnation })
    // At its own start, this edge meets all others for the first time.
    const isStarting = !this.#isRecent(this.#openedAt) || this.#isRecent(1000 * incarnation)
    const run = { seenAt: this.#options.clock.now(), incarnation, isStarting }
    if (run.isStarting) void this.#awaitPort(edge, run)
    return run
  }

  #isRecent(at: number): boolean {
    return Math.abs(this.#options.clock.now() - at) < startMsMax
  }

  async #awaitPort(edge: LiveEdge, run: Run): Promise<void> {
    const { clock, isListening, onReady } = this.#options
    if (this.#isClosed) return
    const isOpen = await isListening(edge)
    if (this.#isClosed || this.#runs.get(edge.peer) !== run) return
    run.isStarting = !isOpen && this.#isRecent(run.seenAt)
    if (run.isStarting) clock.after(pauseMs, () => void this.#awaitPort(edge, run))
    else onReady()
  }
}

/** Any answer counts. The edge's withdrawals are recorded first, so that a restart does not lift them. */
export function isListening(edge: LiveEdge, withdrawals: Pick<Withdrawals, 'set'>): Promise<boolean> {
  return callEdge(edge, monitoringApi.condition, { timeoutMs: 2000 }).then(
    ({ peer, withdrawal }) => {
      if (peer === edge.peer) withdrawals.set(peer, withdrawal)
      return true
    },
    error => !isFault(error, 'net/unreachable'),
  )
}
