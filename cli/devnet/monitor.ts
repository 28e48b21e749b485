// Follows a running devnet for its page and its terminal.
//
// Visits are real traffic, which edges count and bill. So they are made only while a page is open, or while the network
// reacts to an exit or a start.

import { Fault } from '../../base/fault.ts'
import { dateOf, delay, realClock } from '../../base/io/clock.ts'
import type { Network } from '../../client/network/network-profile.ts'
import { localUrls } from '../../client/publish/site-urls.ts'
import {
  type DevnetControls,
  type DevnetEdge,
  type DevnetEvent,
  type DevnetOverview,
  devnetSite,
  type Visit,
} from '../../dashboard/server/devnet-api.ts'
import { faultLines } from '../terminal.ts'
import type { EdgeProcesses } from './edge-processes.ts'
import { type EdgeView, listsInDns, type Observation, observe, standingIn } from './observe.ts'
import { Timeline } from './timeline.ts'

/** Pause between observations, which limits the precision of the times in events. */
const pauseMs = { reacting: 100, watched: 500 }
/** How long a page counts as open after its last request. */
const watchedMs = 3000
const visitsKept = 40
const eventsKept = 100

export class DevnetMonitor implements DevnetControls, AsyncDisposable {
  readonly #network: Network
  readonly #processes: EdgeProcesses
  readonly #host: string
  readonly #timeline: Timeline
  readonly #stopping = new AbortController()
  #events: readonly DevnetEvent[] = []
  #visits: readonly Visit[] = []
  #root: string | undefined
  #turn = 0
  #watchedUntil = 0
  /** Latest complete observation, or the first one after a time without any; undefined while none are made. */
  #latest: Promise<Observation> | undefined
  #observing: Promise<void> | undefined

  constructor(network: Network, processes: EdgeProcesses, onEvent: (event: DevnetEvent) => void) {
    this.#network = network
    this.#processes = processes
    this.#host = `${devnetSite}.${network.suffix}`
    const report = (event: DevnetEvent): void => {
      const dated = { ...event, at: dateOf(event.at) }
      this.#events = [...this.#events, dated].slice(-eventsKept)
      onEvent(dated)
    }
    this.#timeline = new Timeline(this.#host, report)
    processes.on('starting', edge => this.#timeline.starting(edge, realClock.now()))
    processes.on('failed', (_, error) => {
      const [what, , hint] = faultLines(error)
      report({ at: realClock.now(), text: `${what}. ${hint}`, tone: 'bad' })
    })
    processes.on('ready', (edge, pid) => {
      this.#timeline.ready(edge, pid, realClock.now())
      void this.#wake()
    })
    processes.on('exited', (edge, reason) => {
      this.#timeline.exited(edge, reason, realClock.now())
      void this.#wake()
    })
  }

  kill(edge: number): Promise<void> {
    return this.#processes.kill(edge)
  }

  start(edge: number): void {
    // A failure is reported as an event.
    this.#processes.start(edge).catch(() => {})
  }

  async begin(): Promise<void> {
    throw new Fault('input/invalid', 'this devnet has no experiments')
  }

  async undo(): Promise<void> {}

  async overview(): Promise<DevnetOverview> {
    this.#watchedUntil = realClock.now() + watchedMs
    const { views } = await this.#wake()
    return {
      host: this.#host,
      url: localUrls([`http://${this.#host}/`], this.#network)[0],
      edges: views.map(view => this.#describe(view, views)),
      experiments: [],
      visits: this.#visits,
      events: this.#events,
    }
  }

  #describe(own: EdgeView, views: readonly EdgeView[]): DevnetEdge {
    const { number, address, status } = own
    const standings = views.filter(view => view !== own).map(view => standingIn(view, address))
    return {
      number,
      address,
      process: this.#processes.stateOf(number),
      isAnswering: status !== undefined,
      gossip: (['dead', 'suspect', 'alive'] as const).find(standing => standings.includes(standing)),
      isInDns: views.some(view => listsInDns(view, address)),
      holdsSite: status?.content.holds.some(root => root === this.#root) ?? false,
      path: status?.grid.path,
      rttMs: undefined,
      score: undefined,
    }
  }

  /** Begins to observe, unless that is under way. */
  #wake(): Promise<Observation> {
    if (this.#latest === undefined) {
      this.#latest = this.#observe()
      this.#observing = this.#keepObserving()
    }
    return this.#latest
  }

  async #keepObserving(): Promise<void> {
    const { signal } = this.#stopping
    await this.#latest
    while (this.#timeline.isWaiting || realClock.now() < this.#watchedUntil) {
      await delay(this.#timeline.isWaiting ? pauseMs.reacting : pauseMs.watched, signal)
      if (signal.aborted) return
      this.#latest = Promise.resolve(await this.#observe())
    }
    this.#latest = undefined
  }

  async #observe(): Promise<Observation> {
    const observation = await observe(this.#network.edges, this.#host, this.#turn++)
    this.#root = observation.root ?? this.#root
    this.#visits = [...this.#visits, observation.visit].slice(-visitsKept)
    this.#timeline.observed(observation, edge => this.#processes.stateOf(edge) === 'running')
    return observation
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort()
    await this.#observing
  }
}
