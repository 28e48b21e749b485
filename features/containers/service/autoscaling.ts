// Whether a machine runs an application beside those that always do, because its load is high. Each machine decides
// for itself from what the others say about their load, so there is no scheduler here either.
//
// The next machine of the list starts when the running ones have been busy for a while. The last one ends when the
// others could do all of the work at half of their capacity. Between the two limits nothing changes.

export interface AutoscalingView {
  /** Holds the loads of the running machines before this one in `autoscalingOrder`. A load of 1 is the limit. */
  readonly loads: readonly number[]
  /** Load of this machine; undefined if it does not run the application. */
  readonly own: number | undefined
  /** Whether an earlier machine in the order could start instead. */
  readonly isPreceded: boolean
  /** Whether a later machine in the order also runs the application. */
  readonly isFollowed: boolean
  /** Maximum number of machines that run the application. */
  readonly countMax: number
}

/**
 * The machines that always run the application, and then the others, the ones nearest to its visitors first. `visitors`
 * has the requests that edges sent, and `distanceMs` returns undefined for unknown distances.
 */
export function autoscalingOrder(
  { machines, count }: { readonly machines: readonly string[]; readonly count: number },
  visitors: Readonly<Record<string, number>>,
  distanceMs: (from: string, to: string) => number | undefined,
): readonly string[] {
  const costs = new Map(
    machines.map(machine => {
      const times = Object.entries(visitors).map(
        ([edge, requests]) => requests * (distanceMs(edge, machine) ?? unknownMs),
      )
      const requests = Object.values(visitors).reduce((sum, one) => sum + one, 0)
      const mean = times.reduce((sum, one) => sum + one, 0) / Math.max(1, requests)
      // Coarse rounding makes all machines agree on the order, and keeps it stable.
      return [machine, Math.round(Math.log2(nearMs + mean))]
    }),
  )
  const others = machines.slice(count).sort((a, b) => costs.get(a)! - costs.get(b)!)
  return [...machines.slice(0, count), ...others]
}

export interface AutoscalingTimes {
  /** How long the others must be busy before this machine starts. */
  readonly growMs: number
  /** How long the others must be able to do all the work before this machine stops. */
  readonly shrinkMs: number
}

const unknownMs = 1000
/** Differences below this do not matter. */
const nearMs = 10
const limits = { busy: 0.7, quiet: 0.5 }

export class Autoscaling {
  readonly #times: AutoscalingTimes
  #since: number | undefined

  constructor(times: AutoscalingTimes) {
    this.#times = times
  }

  /** Whether this machine is to run the application now. `now` is a steady clock in ms. */
  isNeeded({ loads, own, isPreceded, isFollowed, countMax }: AutoscalingView, now: number): boolean {
    const sum = loads.reduce((total, load) => total + load, 0)
    const isRunning = own !== undefined
    const hasCause = isRunning
      ? !isFollowed && loads.length > 0 && sum + own < limits.quiet * loads.length
      : !isPreceded && loads.length > 0 && loads.length < countMax && sum > limits.busy * loads.length
    if (!hasCause) this.#since = undefined
    else this.#since ??= now
    const isLong = hasCause && now - this.#since! >= (isRunning ? this.#times.shrinkMs : this.#times.growMs)
    if (isLong) this.#since = undefined
    return isRunning !== isLong
  }
}
