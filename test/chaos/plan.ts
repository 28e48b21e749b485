// Draws the faults from a seed before the run starts, so that a failure can be reproduced.
//
// The plan does not know which edge holds what. The run skips faults that would take the last healthy provider of a
// site and logs them; the rest is the same sequence for the same seed. (Random faults as in Basiri and others, "Chaos
// Engineering", IEEE Software 2016; the plan is apart from its execution as in Jepsen.)

import { integerBelow, type Random, sample, seededRandom } from '../../base/random.ts'

/** The action of each fault, for the log. */
export const faultKinds = {
  kill: 'killed (SIGKILL), started again at the end',
  freeze: 'stopped (SIGSTOP), continued at the end',
  slow: 'sends blocks to other edges at 1 kB/s',
  lie: 'flips one byte of what it sends to other edges, of one answer in two',
  full: 'its disk has no room left',
  rot: 'a tenth of its blocks truncated, flipped, unreadable or gone',
  loss: 'killed, and half of its blocks gone when it starts again',
} as const

export type FaultKind = keyof typeof faultKinds

export interface PlannedFault {
  /** Relative to the first fault. */
  readonly atMs: number
  readonly durationMs: number
  readonly kind: FaultKind
  /** Edges are numbered from 1. */
  readonly edge: number
  /** The fault makes its own random choices with this seed. */
  readonly seed: number
}

export interface Plan {
  /** Edges that sometimes lie, and never count as healthy providers. */
  readonly liars: readonly number[]
  /** The earliest fault comes first. */
  readonly faults: readonly PlannedFault[]
}

/** Edge 1 is never killed, so that the memory of one process can be followed. */
export const lasting = 1
/**
 * Edge 2 keeps every new version and suffers no fault, so that new sites do not prevent the faults of other edges.
 */
export const referenceEdge = 2
const liarsCount = 2
const gapMs = 4000
/** The time until an edge has recovered from its fault. An edge has one fault at a time. */
const startMs = 5000
const lengthsMs: Readonly<Record<FaultKind, { readonly min: number; readonly max: number }>> = {
  kill: { min: 1000, max: 8000 },
  freeze: { min: 5000, max: 20_000 },
  slow: { min: 10_000, max: 30_000 },
  lie: { min: 10_000, max: 30_000 },
  full: { min: 10_000, max: 30_000 },
  rot: { min: 1000, max: 1000 },
  loss: { min: 1000, max: 8000 },
}

export function planFaults(options: { seed: number; edges: number; spanMs: number }): Plan {
  const random = seededRandom(options.seed)
  const all = Array.from({ length: options.edges }, (_, i) => i + 1)
  const numbers = all.filter(number => number !== referenceEdge)
  const liars = sample(
    random,
    numbers.filter(number => number !== lasting),
    liarsCount,
  ).sort()
  const faults: PlannedFault[] = []
  const wellAt = new Map<number, number>()
  for (let atMs = 0; atMs < options.spanMs; atMs += gapBetween(random)) {
    const kinds = Object.keys(faultKinds) as FaultKind[]
    const kind = kinds[integerBelow(random, kinds.length)]!
    const fit = kind === 'lie' ? liars : numbers.filter(number => number !== lasting || !isDeadly(kind))
    const able = fit.filter(number => (wellAt.get(number) ?? 0) <= atMs)
    if (able.length === 0) continue
    const edge = able[integerBelow(random, able.length)]!
    const { min, max } = lengthsMs[kind]
    const durationMs = min + integerBelow(random, max - min + 1)
    wellAt.set(edge, atMs + durationMs + startMs)
    faults.push({ atMs: Math.round(atMs), durationMs, kind, edge, seed: integerBelow(random, 2 ** 31) })
  }
  return { liars, faults }
}

/** Times of a Poisson process, in which faults also come in quick succession. */
function gapBetween(random: Random): number {
  return -gapMs * Math.log(1 - random.next())
}

function isDeadly(kind: FaultKind): boolean {
  return kind === 'kill' || kind === 'loss'
}
