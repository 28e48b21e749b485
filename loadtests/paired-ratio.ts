// The ratio of two costs on a machine whose speed varies, from a paired t interval of their logarithms.

export interface PairedRatio {
  /** Geometric mean of the rounds. */
  readonly ratio: number
  /** Bounds of the 95 % confidence interval. */
  readonly low: number
  readonly high: number
  readonly rounds: number
  /** Whether both bounds are within 5 % of the ratio. */
  readonly isPrecise: boolean
}

type Measure = () => Promise<number>

/** Fewer rounds too often agree by chance. */
export const roundsMin = 10
const marginMax = 1.05

/** Measures both until the ratio is precise, or for `roundsMax` rounds. */
export async function pairedRatio(
  ours: Measure,
  theirs: Measure,
  roundsMax: number,
  timing: 'in-turn' | 'at-once' = 'in-turn',
): Promise<PairedRatio> {
  const logarithms: number[] = []
  for (;;) {
    // The order changes, so that a drift of the machine's speed favours neither.
    const isOursFirst = logarithms.length % 2 === 0
    const begun = (isOursFirst ? ours : theirs)()
    if (timing === 'in-turn') await begun
    const [first, second] = await Promise.all([begun, (isOursFirst ? theirs : ours)()])
    logarithms.push(Math.log(isOursFirst ? first / second : second / first))
    if (logarithms.length < roundsMin) continue
    const found = estimate(logarithms)
    if (found.isPrecise || found.rounds >= roundsMax) return found
  }
}

function estimate(logarithms: readonly number[]): PairedRatio {
  const rounds = logarithms.length
  const mean = logarithms.reduce((sum, value) => sum + value) / rounds
  const variance = logarithms.reduce((sum, value) => sum + (value - mean) ** 2, 0) / (rounds - 1)
  const margin = Math.exp(studentQuantile(rounds - 1) * Math.sqrt(variance / rounds))
  const ratio = Math.exp(mean)
  return { ratio, low: ratio / margin, high: ratio * margin, rounds, isPrecise: margin <= marginMax }
}

/** Approximates the 97.5th percentile of Student's t distribution by its Cornish-Fisher expansion. */
function studentQuantile(degreesOfFreedom: number): number {
  return 1.96 + 2.372 / degreesOfFreedom + 2.823 / degreesOfFreedom ** 2
}
