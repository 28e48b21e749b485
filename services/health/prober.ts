// Runs the checks of this edge when they are due, and keeps its verdict for each target.

import { type CheckResult, CheckResults } from '../../base/health-checks/check-results.ts'
import type { Clock } from '../../base/io/clock.ts'
import { printableText } from '../../base/text/printable-text.ts'
import type { ProbeContext, Target, Verdict } from './target.ts'

export interface ProberOptions {
  readonly clock: Clock
  readonly contextOf: (target: Target) => ProbeContext & { readonly isFailing: boolean }
  /** Called when a verdict has changed. */
  readonly onChange: () => void
  readonly onBug: (error: unknown) => void
}

interface Run {
  target: Target
  readonly results: CheckResults
  verdict: Verdict | undefined
  dueAt: number
  isRunning: boolean
  usesTls: boolean
  /** Until this time, the verdict keeps its reason. */
  reasonKeptUntilAt: number
}

export const reasonLengthMax = 300
/** With more targets, each is checked less often. */
const runningMax = 512
/** Checks with TLS in one round. Their handshakes take the time of the main thread. */
const handshakesMax = 64
/** Each new reason is a message to every edge, and a server may answer differently each time. */
const reasonKeptMs = 30_000
/** A check that is due within this time runs now, and not a whole round later. */
const slackMs = 300
const beatMs = 100

export class Prober {
  readonly #options: ProberOptions
  #runs = new Map<string, Run>()
  #running = 0
  /** Total time for which the event loop was blocked while checks ran. */
  #stalledMs = 0
  #beatAt: number | undefined

  constructor(options: ProberOptions) {
    this.#options = options
  }

  verdictOf(key: string): Verdict | undefined {
    return this.#runs.get(key)?.verdict
  }

  setTargets(targets: readonly Target[]): void {
    const runOf = (target: Target): Run => {
      const known = this.#runs.get(target.key)
      if (known !== undefined) return Object.assign(known, { target })
      const results = new CheckResults(target.pace, this.#options.contextOf(target).isFailing)
      return {
        target,
        results,
        verdict: undefined,
        dueAt: 0,
        isRunning: false,
        usesTls: false,
        reasonKeptUntilAt: 0,
      }
    }
    this.#runs = new Map(targets.map(target => [target.key, runOf(target)]))
  }

  /** Call it once a second. */
  round(): void {
    const now = this.#options.clock.now()
    const due = [...this.#runs.values()].filter(run => !run.isRunning && run.dueAt <= now + slackMs)
    let handshakes = 0
    for (const run of due.sort((a, b) => a.dueAt - b.dueAt)) {
      if (this.#running >= runningMax) return
      if (!run.usesTls || handshakes++ < handshakesMax) void this.#check(run).catch(this.#options.onBug)
    }
  }

  async #check(run: Run): Promise<void> {
    const { clock, contextOf } = this.#options
    const { intervalS, retryS = intervalS, tlsIntervalS = intervalS } = run.target.pace
    const beganAt = clock.now()
    const stalledBeforeMs = this.#stalledSoFarMs()
    run.isRunning = true
    run.dueAt = beganAt + 1000 * retryS
    this.#running++
    if (this.#beatAt === undefined) this.#beat()
    const result = await run.target.probe(contextOf(run.target)).finally(() => {
      run.isRunning = false
      this.#running--
    })
    if (result === undefined) return
    // The response may have been waiting for this edge.
    if (result.isTimeout && this.#stalledSoFarMs() - stalledBeforeMs > (clock.now() - beganAt) / 3) return
    run.usesTls = result.usedTls === true
    this.#add(run, result)
    if (result.state !== 'failing' && run.verdict?.state === result.state)
      run.dueAt = beganAt + 1000 * (run.usesTls ? tlsIntervalS : intervalS)
  }

  #add(run: Run, { state, reason, isServing = false }: CheckResult): void {
    if (state !== 'not-checked') run.results.add(state === 'healthy')
    if (state !== 'not-checked' && run.results.isFailing !== (state === 'failing')) return
    const shown = printableText(reason).slice(0, reasonLengthMax)
    const { verdict } = run
    const now = this.#options.clock.now()
    const isSame = verdict?.state === state && verdict.isServing === isServing
    if (isSame && (verdict.reason === shown || now < run.reasonKeptUntilAt)) return
    run.reasonKeptUntilAt = isSame ? now + reasonKeptMs : 0
    run.verdict = { state, reason: shown, isServing }
    this.#options.onChange()
  }

  #stalledSoFarMs(): number {
    const lateMs = this.#options.clock.now() - (this.#beatAt ?? Number.POSITIVE_INFINITY)
    return this.#stalledMs + (lateMs > beatMs ? lateMs : 0)
  }

  #beat(): void {
    const { clock } = this.#options
    this.#stalledMs = this.#stalledSoFarMs()
    this.#beatAt = this.#running === 0 ? undefined : clock.now() + beatMs
    if (this.#running > 0) clock.after(beatMs, () => this.#beat())
  }
}
