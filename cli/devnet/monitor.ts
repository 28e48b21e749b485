// Follows a running devnet for its page and its terminal.
//
// Visits are real traffic, which edges log and bill. So they are made only while a page is open, or while the network
// reacts to an exit, a start or an experiment.

import { EventEmitter, once } from 'node:events'
import { dateOf, delay, realClock } from '../../base/io/clock.ts'
import type { Network } from '../../client/network/network-profile.ts'
import { localUrls } from '../../client/publish/site-urls.ts'
import {
  type DevnetControls,
  type DevnetEdge,
  type DevnetEvent,
  type DevnetOverview,
  devnetSite,
  type ExperimentName,
  experimentNames,
  type Visit,
} from '../../dashboard/server/devnet-api.ts'
import { faultLines } from '../terminal.ts'
import type { EdgeProcesses } from './edge-processes.ts'
import { coordinates } from './experiments/coordinates.ts'
import { Experiments } from './experiments/experiments.ts'
import { holder } from './experiments/holder.ts'
import { names } from './experiments/names.ts'
import { reputation } from './experiments/reputation.ts'
import {
  type EdgeView,
  listsInDns,
  type Observation,
  observe,
  prefersNearer,
  roundTripTo,
  scoreOf,
  standingIn,
} from './observe.ts'
import { Timeline } from './timeline.ts'

/** Pause between observations, which limits the precision of the times in events. */
const pauseMs = { reacting: 100, experimenting: 250, watched: 500 }
/** How long a page counts as open after its last request. */
const watchedMs = 3000
const visitsKept = 40
const eventsKept = 100

export class DevnetMonitor implements DevnetControls, AsyncDisposable {
  readonly #network: Network
  readonly #processes: EdgeProcesses
  readonly #host: string
  readonly #timeline: Timeline
  readonly #experiments: Experiments
  readonly #observations = new EventEmitter<{ views: [readonly EdgeView[]] }>().setMaxListeners(0)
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
    const nextViews = async (signal: AbortSignal): Promise<readonly EdgeView[]> =>
      (await once(this.#observations, 'views', { signal }))[0]
    const all = { coordinates, reputation, holder, names }
    this.#experiments = new Experiments(all, { network, processes, nextViews }, report)
    processes.on('starting', edge => this.#timeline.starting(edge, realClock.now()))
    processes.on('failed', (_, error) => {
      const [what, , hint] = faultLines(error)
      report({ at: realClock.now(), experiment: 'gossip', text: `${what}. ${hint}`, tone: 'bad' })
    })
    processes.on('ready', (edge, pid) => {
      this.#timeline.ready(edge, pid, realClock.now())
      void this.#wake()
    })
    processes.on('exited', (edge, reason) => {
      this.#timeline.exited(edge, reason, realClock.now())
      this.#experiments.exited(edge.number)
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

  async begin(experiment: ExperimentName, edge: number | undefined): Promise<void> {
    this.#watchedUntil = realClock.now() + watchedMs
    this.#experiments.begin(experiment, edge, (await this.#wake()).views)
    void this.#wake()
  }

  undo(experiment: ExperimentName): void {
    this.#experiments.undo(experiment)
    void this.#wake()
  }

  async overview(): Promise<DevnetOverview> {
    this.#watchedUntil = realClock.now() + watchedMs
    const { views } = await this.#wake()
    return {
      host: this.#host,
      url: localUrls([`http://${this.#host}/`], this.#network)[0],
      edges: views.map(view => this.#describe(view, views)),
      experiments: experimentNames.map(name => this.#experiments.describe(name, views)),
      visits: this.#visits,
      events: this.#events,
    }
  }

  #describe(own: EdgeView, views: readonly EdgeView[]): DevnetEdge {
    const { number, address, status, holdsSite } = own
    const others = views.filter(view => view !== own)
    const standings = others.map(view => standingIn(view, address))
    const explaining = others.filter(({ candidates }) => candidates !== undefined)
    return {
      number,
      address,
      process: this.#processes.stateOf(number),
      isAnswering: status !== undefined,
      gossip: (['dead', 'suspect', 'alive'] as const).find(standing => standings.includes(standing)),
      isInDns: (others.some(view => view.status) ? others : views).some(view => listsInDns(view, address)),
      isAvoided: explaining.length > 0 && explaining.every(view => prefersNearer(view, address)),
      holdsSite,
      path: status?.grid.path,
      rttMs: roundTripTo(others, address, 'predicted'),
      score: scoreOf(others, address),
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
    for (let state = this.#state(); state !== undefined; state = this.#state()) {
      await delay(pauseMs[state], signal)
      if (signal.aborted) return
      this.#latest = Promise.resolve(await this.#observe())
    }
    this.#latest = undefined
  }

  #state(): keyof typeof pauseMs | undefined {
    if (this.#timeline.isWaiting) return 'reacting'
    if (this.#experiments.isWaiting) return 'experimenting'
    return realClock.now() < this.#watchedUntil ? 'watched' : undefined
  }

  async #observe(): Promise<Observation> {
    const asksWhy = this.#experiments.isWaiting || realClock.now() < this.#watchedUntil
    const question = { host: this.#host, turn: this.#turn++, asksWhy, root: this.#root }
    const observation = await observe(this.#network.edges, question)
    this.#root = observation.root
    this.#visits = [...this.#visits, observation.visit].slice(-visitsKept)
    this.#timeline.observed(observation, edge => this.#processes.stateOf(edge) === 'running')
    this.#observations.emit('views', observation.views)
    return observation
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const ended = this.#experiments[Symbol.asyncDispose]()
    if (this.#experiments.isWaiting) void this.#wake()
    await ended
    this.#stopping.abort()
    await this.#observing
  }
}
