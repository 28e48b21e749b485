// The experiments of a devnet: which can begin, on which edges, and how they end (docs/design/code.md).
//
// An edge is in one experiment at most, so that each result has one cause.

import { within } from '../../../base/concurrency/within.ts'
import { Fault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import {
  type DevnetEvent,
  type DevnetExperiment,
  type ExperimentName,
  experimentNames,
} from '../../../dashboard/server/devnet-api.ts'
import { faultLines } from '../../terminal.ts'
import { type EdgeView, listsInDns } from '../observe.ts'
import { type Experiment, MissedResult, type Surroundings, Trial } from './trial.ts'

type Phase = 'begin' | 'undo' | 'abandon'

/** The latest trial of an experiment. */
interface Run {
  readonly edge: number
  readonly peer: string
  readonly phase: Phase
  readonly stop: AbortController
  outcome: DevnetExperiment['outcome']
  ended?: Promise<void> | undefined
}

/** How long the devnet's stop waits for the publication of a trial. */
const abandonMsMax = 15_000

export class Experiments implements AsyncDisposable {
  readonly #all: Readonly<Record<ExperimentName, Experiment>>
  readonly #devnet: Surroundings
  readonly #report: (event: DevnetEvent) => void
  readonly #runs = new Map<ExperimentName, Run>()
  #isClosed = false

  constructor(
    all: Readonly<Record<ExperimentName, Experiment>>,
    devnet: Omit<Surroundings, 'isInUse'>,
    report: (event: DevnetEvent) => void,
  ) {
    this.#all = all
    this.#devnet = { ...devnet, isInUse: edge => experimentNames.some(name => this.#edgeOf(name) === edge) }
    this.#report = report
  }

  /** Whether further observations are needed. */
  get isWaiting(): boolean {
    return [...this.#runs.values()].some(({ ended }) => ended !== undefined)
  }

  describe(name: ExperimentName, views: readonly EdgeView[]): DevnetExperiment {
    const edge = this.#edgeOf(name)
    const { outcome } = this.#runs.get(name) ?? {}
    if (edge !== undefined) return { name, edge, outcome, candidates: [], obstacle: '' }
    return { name, edge, outcome, ...this.#prospectsOf(name, views) }
  }

  /** Throws Fault input/invalid. */
  begin(name: ExperimentName, wanted: number | undefined, views: readonly EdgeView[]): void {
    const { edge: present, candidates, obstacle } = this.describe(name, views)
    if (this.#isClosed || (present !== undefined && present === (wanted ?? present))) return
    if (present !== undefined)
      throw new Fault('input/invalid', `undo the experiment on edge ${present} first`)
    if (obstacle !== '') throw new Fault('input/invalid', obstacle)
    const edge = wanted ?? candidates[0]!
    if (!candidates.includes(edge))
      throw new Fault(
        'input/invalid',
        `this experiment can begin only on these edges: ${candidates.join(', ')}`,
      )
    this.#run(name, 'begin', { edge, peer: views.find(({ number }) => number === edge)!.status!.peer })
  }

  undo(name: ExperimentName): void {
    const run = this.#runs.get(name)
    if (run?.phase !== 'begin') return
    this.#devnet.processes.send(run.edge, { inject: null })
    this.#run(name, 'undo', run)
  }

  /** An injected fault ends with its process. */
  exited(edge: number): void {
    for (const [name, run] of this.#runs) {
      if (run.edge !== edge || !isUnfinished(run)) continue
      const text = `the experiment on edge ${edge} has ended with its process`
      this.#report({ at: realClock.now(), experiment: name, text, tone: 'plain' })
      this.#run(name, 'abandon', run)
    }
  }

  #edgeOf(name: ExperimentName): number | undefined {
    const run = this.#runs.get(name)
    return run?.phase === 'begin' ? run.edge : undefined
  }

  #prospectsOf(name: ExperimentName, views: readonly EdgeView[]) {
    const { edgesMin, needs, isSuitable = () => true } = this.#all[name]
    const { processes, isInUse } = this.#devnet
    const refused = (obstacle: string) => ({ candidates: [], obstacle })
    const needed = edgesMin(views.length)
    if (views.length < needed)
      return refused(`${needs}, so start the devnet with \`--edges ${needed}\` or more`)
    const running = views.filter(({ number, status }) => status && processes.stateOf(number) === 'running')
    const serving = running.filter(({ address }) => running.every(view => listsInDns(view, address)))
    if (serving.length < needed) {
      const remedies = views.filter(view => !serving.includes(view)).map(view => this.#remedyFor(view))
      return refused(
        `${needs}, so ${needed} edges must be in DNS, not ${serving.length}: ${remedies.join('; ')}`,
      )
    }
    // The others still know of the last experiment on an edge, and may be slower to react to another one.
    const wasUsed = (edge: number): number => Number([...this.#runs.values()].some(run => run.edge === edge))
    const candidates = serving
      .filter(view => !isInUse(view.number) && isSuitable(view))
      .map(({ number }) => number)
      .sort((a, b) => wasUsed(a) - wasUsed(b) || b - a)
    if (candidates.length > 0) return { candidates, obstacle: '' }
    return refused('no suitable edge is free; undo another experiment, or start all edges')
  }

  /** Says how an edge gets back into DNS. */
  #remedyFor({ number }: EdgeView): string {
    if (this.#devnet.processes.stateOf(number) === 'stopped') return `start edge ${number}`
    if (this.#devnet.isInUse(number)) return `undo the experiment on edge ${number}`
    return `wait for edge ${number} (ten minutes if it has lied), or restart the devnet`
  }

  #run(name: ExperimentName, phase: Phase, { edge, peer }: Pick<Run, 'edge' | 'peer'>): void {
    const before = this.#runs.get(name)
    before?.stop.abort()
    const hasResult = phase !== 'abandon'
    const run: Run = { edge, peer, phase, stop: new AbortController(), outcome: undefined }
    this.#runs.set(name, run)
    const settle = (outcome: Run['outcome']): void => {
      if (hasResult) run.outcome = outcome
    }
    const trial = new Trial({
      ...this.#devnet,
      edge: this.#devnet.network.edges.find(({ number }) => number === edge)!,
      peer,
      signal: run.stop.signal,
      report: event => this.#report({ ...event, experiment: name }),
      onLate: () => settle('missed'),
    })
    const perform = async (): Promise<void> => {
      try {
        settle('waiting')
        if (hasResult) await this.#all[name][phase](trial)
        settle('shown')
      } catch (error) {
        settle('missed')
        if (!(run.stop.signal.aborted || error instanceof MissedResult))
          trial.say(faultLines(error)[0]!, 'bad')
      }
      run.stop.abort()
      // A publication of the earlier trial cannot be interrupted.
      await before?.ended
      run.ended = undefined
    }
    run.ended = perform()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    for (const [name, run] of this.#runs) {
      if (!isUnfinished(run)) continue
      this.#devnet.processes.send(run.edge, { inject: null })
      this.#run(name, 'abandon', run)
    }
    const runs = [...this.#runs.values()]
    await within(realClock, abandonMsMax, Promise.all(runs.map(({ ended }) => ended)))
    for (const { stop } of runs) stop.abort()
  }
}

function isUnfinished({ phase, ended }: Run): boolean {
  return phase === 'begin' || (phase === 'undo' && ended !== undefined)
}
