// The tables of the Lifeguard paper for the product, with the same cells and seeds for each configuration, so
// that ratios are comparable.
//
// The paper's Interval grid has 9 counts × 6 durations × 8 gaps with ten repeats each. `cells` selects an even
// share of it in steps of about 0.618 of its size, so that every count, duration and gap occurs. The Threshold
// runs, which measure detection times, combine the counts with the two durations that are longer than a
// suspicion.

import { quantile } from '../scenario.ts'
import { type Cell, lifeguardTuning, simulateInterval, simulateThreshold, swimTuning } from './experiment.ts'

const counts = [1, 4, 8, 12, 16, 20, 24, 28, 32]
const durationsMs = [128, 512, 2048, 8192, 16_384, 32_768]
const gapsMs = [1, 4, 16, 64, 256, 1024, 4096, 16_384]
const grid = counts.flatMap(frozen =>
  durationsMs.flatMap(durationMs => gapsMs.map(gapMs => ({ frozen, durationMs, gapMs }))),
)
export const gridSize = grid.length

/** `inxt` is Lifeguard with the product's extensions. */
export const configurations = {
  swim: swimTuning,
  lifeguard: lifeguardTuning,
  inxt: { ...lifeguardTuning, isExtended: true },
  inxtFast: { ...lifeguardTuning, isExtended: true, suspicionAlpha: 4 },
} as const
export type Configuration = keyof typeof configurations

/** Has no factor in common with 432, so the steps reach every cell once. */
const step = 265

/** An even share of the grid, 0 to 1. Each cell has its own seed. */
export function cells(share: number, seed: number): Cell[] {
  return Array.from({ length: Math.round(share * gridSize) }, (_, i) => {
    const index = (i * step) % gridSize
    return { ...grid[index]!, seed: Math.imul(seed, 1_000_003) + index }
  })
}

export type Row = {
  readonly fp: number
  readonly fpHealthy: number
  readonly frames: number
  readonly bytes: number
  readonly firstMs: readonly number[]
}

export function simulateRow(of: Configuration, share: number, repeats: number, seed: number): Row {
  const tuning = configurations[of]
  const row = { fp: 0, fpHealthy: 0, frames: 0, bytes: 0, firstMs: [] as number[] }
  for (const cell of cells(share, seed)) {
    const found = simulateInterval(cell, tuning)
    row.fp += found.fp
    row.fpHealthy += found.fpHealthy
    row.frames += found.frames
    row.bytes += found.bytes
  }
  for (const cell of thresholdCells(repeats, seed)) {
    row.firstMs.push(...simulateThreshold(cell, tuning))
  }
  return row
}

function thresholdCells(repeats: number, seed: number): Cell[] {
  return Array.from({ length: repeats }, (_, repeat) =>
    counts.flatMap(frozen =>
      [16_384, 32_768].map(durationMs => ({
        frozen,
        durationMs,
        gapMs: 0,
        seed: Math.imul(seed + repeat, 1_000_003) + frozen + durationMs,
      })),
    ),
  ).flat()
}

export type Figures = {
  fpPercent: number
  fpHealthyPercent: number
  firstDetectMedianMs: number
  swimFirstDetectMedianMs: number
  messagesPercent: number
}

/** Percentages refer to plain SWIM in the same run. */
export function figuresOf(row: Row, swim: Row): Figures {
  return {
    fpPercent: (100 * row.fp) / swim.fp,
    fpHealthyPercent: (100 * row.fpHealthy) / swim.fpHealthy,
    firstDetectMedianMs: quantile(row.firstMs, 0.5),
    swimFirstDetectMedianMs: quantile(swim.firstMs, 0.5),
    messagesPercent: (100 * row.frames) / swim.frames,
  }
}
