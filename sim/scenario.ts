// A scenario: a named simulation that returns figures for a seed, each within bounds or not.
//
// Figures are periods, frames and members, never wall time. `paper` is the value of the SWIM paper or of a
// repetition of its experiment. The error for a figure out of bounds names the command that repeats the run.

export type Figure = {
  readonly name: string
  readonly value: number
  readonly min: number
  readonly max: number
  readonly paper?: string
  /** Marks a mean of random values. With several seeds, only the overall mean must be within the bounds. */
  readonly isMean?: true
}

export type Outcome = { readonly figures: readonly Figure[]; readonly hash: string }

export type Scenario = {
  readonly name: string
  /** One sentence. */
  readonly description: string
  /** Groups with more than `sizeMax` members are left out: a large one takes most of the time. */
  simulate(seed: number, sizeMax?: number): Outcome
}

function isWithin({ min, max }: Figure, value: number): boolean {
  return value >= min && value <= max // false for NaN
}

/**
 * The errors of one run, each with the command that repeats it; empty if there are none. Includes failed
 * checks.
 */
export function errorsOf(
  scenario: Scenario,
  seed: number,
  { isOneOfMany = false, sizeMax }: { isOneOfMany?: boolean; sizeMax?: number } = {},
): { outcome?: Outcome; errors: string[] } {
  const replay = `replay: npm run sim -- swim --scenario ${scenario.name} --seed ${seed}`
  try {
    const outcome = scenario.simulate(seed, sizeMax)
    const errors = outcome.figures
      .filter(figure => !isWithin(figure, figure.value) && !(figure.isMean && isOneOfMany))
      .map(
        ({ name, value, min, max }) =>
          `${scenario.name}: ${name} is ${value}, not ${min} to ${max}; ${replay}`,
      )
    return { outcome, errors }
  } catch (error) {
    return { errors: [`${scenario.name}: ${(error as Error).message}; ${replay}`] }
  }
}

/** The errors of the means over several seeds. */
export function errorsOfMeans(scenario: Scenario, outcomes: readonly Outcome[]): string[] {
  return (outcomes[0]?.figures ?? []).flatMap((figure, i) => {
    const value = mean(outcomes.map(outcome => outcome.figures[i]!.value))
    if (!figure.isMean || isWithin(figure, value)) return []
    return [`${scenario.name}: ${figure.name} is ${value} over all seeds, not ${figure.min} to ${figure.max}`]
  })
}

export function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}

export function meanOfEach<Row extends object>(rows: readonly Row[]): Row {
  const names = Object.keys(rows[0]!) as (keyof Row)[]
  return Object.fromEntries(names.map(name => [name, mean(rows.map(row => Number(row[name])))])) as Row
}

/** The value that `share` of all values do not exceed; `Infinity` without values. */
export function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] ?? Number.POSITIVE_INFINITY
}
