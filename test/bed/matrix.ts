// The round trips of the test bed: a selection from a measured matrix, or else those between random points on a globe.

import { readFileSync } from 'node:fs'
import { type Random, seededRandom } from '../../base/random.ts'
import { matrixPath } from '../../sim/io/measured-matrices.ts'

/** Square and symmetric, in ms, 0 on the diagonal, without gaps. */
export type Rtts = readonly (readonly number[])[]

/** Round trips between `size` machines, the same at every call, and their source. */
export function testbedRtts(size: number): { rtts: Rtts; source: string } {
  const measured = matrixPath('wonder242_min.csv')
  if (measured === undefined) return { rtts: globe(size, seededRandom(12)), source: 'synthetic' }
  const rows = readFileSync(measured, 'utf8').trimEnd().split('\n')
  const matrix = rows.map(row => row.split(',').map(cell => (cell === '' ? undefined : Number(cell))))
  return { rtts: spread(matrix, size), source: 'wonder242' }
}

/**
 * Selects machines at equal distances in the list, which is not sorted by location. A machine with missing values is
 * replaced by the next.
 */
function spread(matrix: readonly (readonly (number | undefined)[])[], size: number): Rtts {
  const chosen: number[] = []
  for (let i = 0; i < matrix.length && chosen.length < size; i++) {
    const isDue = i >= (chosen.length * matrix.length) / (size + 1)
    if (isDue && chosen.every(other => matrix[i]![other] !== undefined)) chosen.push(i)
  }
  if (chosen.length < size) throw new Error(`the matrix has no ${size} machines without gaps`)
  return chosen.map(a => chosen.map(b => matrix[a]![b]!))
}

const earthRadiusKm = 6371
/** Light in glass fibre travels 100 km and back in 1 ms, and cables are twice as long as the great circle. */
const kmPerMs = 50

function globe(size: number, random: Random): Rtts {
  const points = Array.from({ length: size }, () => {
    const z = 2 * random.next() - 1
    const longitude = 2 * Math.PI * random.next()
    const ring = Math.sqrt(1 - z * z)
    return {
      x: ring * Math.cos(longitude),
      y: ring * Math.sin(longitude),
      z,
      accessMs: 2 + 8 * random.next(),
    }
  })
  return points.map(a =>
    points.map(b => {
      if (a === b) return 0
      const angle = Math.acos(Math.max(-1, Math.min(1, a.x * b.x + a.y * b.y + a.z * b.z)))
      return (angle * earthRadiusKm) / kmPerMs + a.accessMs + b.accessMs
    }),
  )
}
