// The beginning or the undoing of an experiment: acts on edges, and reports what they are then observed to do.

import { realClock } from '../../../base/io/clock.ts'
import { listed } from '../../../base/text/counted.ts'
import type { Network, NetworkEdge } from '../../../client/network/network-profile.ts'
import type { DevnetEvent } from '../../../dashboard/server/devnet-api.ts'
import type { EdgeProcesses } from '../edge-processes.ts'
import type { Order } from '../ipc-message.ts'
import { type EdgeView, listsInDns } from '../observe.ts'

export interface Experiment {
  /** Returns how many edges must serve in a devnet of this size. */
  edgesMin(edges: number): number
  /** Why fewer are not enough. */
  readonly needs: string
  isSuitable?(edge: EdgeView): boolean
  begin(trial: Trial): Promise<void>
  /** The injected fault has ended before. */
  undo(trial: Trial): Promise<void>
}

export interface Surroundings {
  readonly network: Network
  readonly processes: EdgeProcesses
  /** Whether an experiment applies to the edge. */
  isInUse(edge: number): boolean
  /** Resolves with the views of the next observation. */
  nextViews(signal: AbortSignal): Promise<readonly EdgeView[]>
}

export interface TrialOptions extends Surroundings {
  readonly edge: NetworkEdge
  readonly peer: string
  readonly signal: AbortSignal
  /** `at` is a time of `realClock`. */
  report(event: DevnetEvent): void
  onLate(): void
}

export interface Sight {
  readonly own: EdgeView
  /** The other edges that run, even if they were too slow for this observation. Never empty. */
  readonly others: readonly EdgeView[]
}

/** Returns the text of the event once it has happened. */
type Check = (sight: Sight) => string | false | undefined | Promise<string | false | undefined>

/** A result that is missing after this time is reported. A busy machine may still show it until `trialMsMax`. */
export const patienceMs = 60_000
export const trialMsMax = 300_000

/** Ends a trial whose result is missing, after the timeline has said so. */
export class MissedResult extends Error {}

export class Trial {
  readonly edge: NetworkEdge
  readonly peer: string
  /** `edge 3`. */
  readonly name: string
  readonly devnet: Surroundings
  readonly signal: AbortSignal
  readonly #options: TrialOptions
  readonly #startedAt = realClock.now()
  /** Resolves when all events expected so far have been reported, or are late. */
  #earlierEvents: Promise<unknown> = Promise.resolve()

  constructor(options: TrialOptions) {
    this.#options = this.devnet = options
    this.edge = options.edge
    this.peer = options.peer
    this.name = `edge ${options.edge.number}`
    this.signal = options.signal
  }

  order(order: Order): void {
    this.signal.throwIfAborted()
    this.devnet.processes.send(this.edge.number, order)
  }

  /** Reports the action from which the following events are measured. */
  announce(text: string, tone: DevnetEvent['tone']): void {
    this.#options.report({ at: this.#startedAt, text, tone })
  }

  say(text: string, tone: DevnetEvent['tone'] = 'plain'): void {
    this.signal.throwIfAborted()
    const at = realClock.now()
    this.#options.report({ at, afterMs: at - this.#startedAt, text, tone })
  }

  fail(text: string): never {
    this.say(text, 'bad')
    throw new MissedResult()
  }

  async look(): Promise<Sight> {
    const views = await this.devnet.nextViews(this.signal)
    const own = views.find(({ number }) => number === this.edge.number)!
    const isRunning = ({ number }: EdgeView): boolean => this.devnet.processes.stateOf(number) === 'running'
    const others = views.filter(view => view !== own && isRunning(view))
    return others.length > 0 ? { own, others } : this.fail('no other edge is running')
  }

  /** Returns the other edges that are in DNS. One slow answer hides some, so it waits a while for enough of them. */
  async serving(isEnough: (edges: readonly EdgeView[]) => boolean): Promise<EdgeView[]> {
    const endsAt = realClock.now() + patienceMs / 2
    for (;;) {
      const { others } = await this.look()
      const serving = others.filter(
        ({ address, status }) => status && others.every(view => listsInDns(view, address)),
      )
      if (isEnough(serving) || realClock.now() >= endsAt) return serving
    }
  }

  /**
   * Waits for an event and reports it, or reports `missed` if it takes too long. Concurrent calls report in their
   * order, because an effect may be observed before its cause.
   */
  async expect(missed: string, check: Check, tone?: DevnetEvent['tone']): Promise<void> {
    const causes = this.#earlierEvents
    const { promise, resolve: release } = Promise.withResolvers<void>()
    this.#earlierEvents = causes.then(() => promise)
    try {
      const text = await this.#waitFor(check, () => {
        this.say(missed, 'bad')
        this.#options.onLate()
        release()
      })
      await causes
      this.say(text, tone)
    } finally {
      release()
    }
  }

  async #waitFor(check: Check, onLate: () => void): Promise<string> {
    const lateAt = Math.max(this.#startedAt + patienceMs, realClock.now() + patienceMs / 6)
    for (let isLate = false; ;) {
      const text = await check(await this.look())
      if (text) return text
      if (!isLate && realClock.now() >= lateAt) {
        isLate = true
        onLate()
      }
      if (isLate && realClock.now() - this.#startedAt >= trialMsMax) throw new MissedResult()
    }
  }
}

/** Returns `edge 2` or `edges 1, 2, 4`. */
export function edgesText(edges: readonly { readonly number: number }[]): string {
  return `${edges.length === 1 ? 'edge' : 'edges'} ${listed(edges.map(({ number }) => `${number}`))}`
}
