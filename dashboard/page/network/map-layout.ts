// Places edges on a plane so that their distances match the round trips between them (stress majorisation, Gansner and
// others, 2004). The points of the last call are the start, so that the picture moves little between two reports.

export type Point = readonly [x: number, y: number]

const rounds = 60
/** Round trips below this look the same: their differences are noise. */
const floorMs = 0.5

/** `rttMs(i, k)` is undefined if it is unknown. The points lie within the unit square. */
export function layOut(
  size: number,
  rttMs: (from: number, to: number) => number | undefined,
  before: readonly Point[] = [],
): Point[] {
  const points = Array.from({ length: size }, (_, i): Point => before[i] ?? circle(i, size))
  const wanted = (i: number, k: number): number | undefined => {
    const known = [rttMs(i, k), rttMs(k, i)].filter(ms => ms !== undefined)
    return known.length === 0
      ? undefined
      : Math.max(floorMs, known.reduce((sum, ms) => sum + ms, 0) / known.length)
  }
  const distances = points.map((_, i) => points.map((_, k) => (i === k ? undefined : wanted(i, k))))
  const known = distances.flat().filter(ms => ms !== undefined)
  if (known.length === 0) return points
  const unit = Math.max(...known)
  for (let round = 0; round < rounds; round++)
    for (let i = 0; i < size; i++) points[i] = moved(i, points, distances[i]!, unit)
  // An edge without round trips, such as a dead one, keeps its place and does not affect the scale.
  const isLinked = distances.map(row => row.some(ms => ms !== undefined))
  const fit = fitting(points.filter((_, i) => isLinked[i]))
  return points.map((point, i) => (isLinked[i] ? fit(point) : point))
}

/**
 * Scales points from the unit square to a rectangle, and moves those apart that are nearer than `gap`. One distant edge
 * would otherwise make all others cover each other.
 */
export function spreadOver([width, height]: Point, points: readonly Point[], gap: number): Point[] {
  const spread = points.map(([x, y]): Point => [x * width, y * height])
  const within = (value: number, max: number): number => Math.min(max, Math.max(0, value))
  for (let round = 0; round < rounds; round++)
    for (let i = 0; i < spread.length; i++)
      for (const [k, [otherX, otherY]] of spread.entries()) {
        const [x, y] = spread[i]!
        const overlap = gap - Math.hypot(x - otherX, y - otherY)
        if (i === k || overlap <= 0) continue
        // The slight turn frees points that are pressed against a border.
        const angle = Math.atan2(y - otherY, x - otherX) + 0.1
        const step = overlap / 2
        spread[i] = [within(x + step * Math.cos(angle), width), within(y + step * Math.sin(angle), height)]
      }
  return spread
}

function circle(i: number, size: number): Point {
  const angle = (2 * Math.PI * i) / size
  return [0.5 + 0.5 * Math.cos(angle), 0.5 + 0.5 * Math.sin(angle)]
}

/** Returns the weighted mean of the positions that fit the round trip to each other edge. Near edges weigh more. */
function moved(
  i: number,
  points: readonly Point[],
  ms: readonly (number | undefined)[],
  unit: number,
): Point {
  const [x, y] = points[i]!
  let sumX = 0
  let sumY = 0
  let sum = 0
  for (const [k, [otherX, otherY]] of points.entries()) {
    const wanted = ms[k]
    if (wanted === undefined) continue
    const length = wanted / unit
    const weight = 1 / length ** 2
    const distance = Math.hypot(x - otherX, y - otherY) || 1e-9
    sumX += weight * (otherX + (length * (x - otherX)) / distance)
    sumY += weight * (otherY + (length * (y - otherY)) / distance)
    sum += weight
  }
  return sum === 0 ? [x, y] : [sumX / sum, sumY / sum]
}

/** Returns the mapping that fits these points into the unit square. */
function fitting(points: readonly Point[]): (point: Point) => Point {
  const [left, right] = [Math.min(...points.map(([x]) => x)), Math.max(...points.map(([x]) => x))]
  const [top, bottom] = [Math.min(...points.map(([, y]) => y)), Math.max(...points.map(([, y]) => y))]
  const scale = 1 / Math.max(right - left, bottom - top, 1e-9)
  const [middleX, middleY] = [(left + right) / 2, (top + bottom) / 2]
  return ([x, y]) => [0.5 + (x - middleX) * scale, 0.5 + (y - middleY) * scale]
}
