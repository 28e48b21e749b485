// Round trips between cities: measured ones if the file is available, otherwise synthetic ones.

import { readFileSync } from 'node:fs'
import type { Rtts } from '../grid/lookups.ts'
import { matrixPath } from './measured-matrices.ts'

/** Two peers in the same city. */
const cityMs = 2

export function measuredRtts(): Rtts {
  const rows = readRows()
  if (rows === undefined) return syntheticRtts
  const count = rows.length
  return {
    name: 'wonder242',
    rttMs(a, b) {
      const ms = a % count === b % count ? cityMs : rows[a % count]![b % count]!
      return ms > 0 ? ms : 150 // a gap in the measurements, whose median is 141
    },
  }
}

/** Positions on a square of 160 ms, with an access delay of up to 20 ms each. */
export const syntheticRtts: Rtts = {
  name: 'synthetic',
  rttMs(a, b) {
    if (a === b) return cityMs
    const [ax, ay, bx, by] = [a % 160, (a * 7919) % 160, b % 160, (b * 7919) % 160]
    return cityMs + Math.hypot(ax - bx, ay - by) + ((a * 31) % 20) + ((b * 31) % 20)
  },
}

function readRows(): Float64Array[] | undefined {
  const file = matrixPath('wonder242_min.csv')
  if (file === undefined) return undefined
  const lines = readFileSync(file, 'utf8').trim().split('\n')
  return lines.map(line => Float64Array.from(line.split(','), cell => Number(cell) || 0))
}
