// Keys in which the bits of four attributes take turns (z-order: Orenstein and Merrett, 1984). All machines that have
// at least some of each attribute are then in a few ranges of keys.
//
// Each letter has one bit of every attribute, the highest bits first. The letters are the sixteen that take the least
// room in the P-Grid (overlay/pgrid/key.ts), so that a key is about as long as its bits.

export type Levels = readonly [number, number, number, number]

/** All keys that begin with `first` or `last`, and those between them. */
export interface KeyRange {
  readonly first: string
  readonly last: string
}

/** The letters have the same order as the digits that they stand for. */
export const letters = 'acdefhilmnoprstu'
const attributes = 4
const levelBits = 4
const keyBits = attributes * levelBits
/** Smaller blocks would take milliseconds, and join the ranges of others in any case. */
const blockBitsMin = 6
export const levelMax = 2 ** levelBits - 1

export function zKey(levels: Levels): string {
  let bits = 0
  for (let bit = levelBits - 1; bit >= 0; bit--)
    for (const level of levels) bits = 2 * bits + ((level >> bit) & 1)
  return textOf(bits)
}

/**
 * Returns at most `countMax` ranges, the highest keys first. They contain all keys whose levels reach `least`, and some
 * others in the smallest gaps, because a few ranges cost less than many.
 */
export function rangesFrom(least: Levels, countMax: number): KeyRange[] {
  const exact = joined([...blocksFrom(0, keyBits, least)])
  const gaps = exact.slice(1).map(([from], i) => from - exact[i]![1])
  const widest = gaps.toSorted((a, b) => b - a)[countMax - 1] ?? 0
  const ranges: [number, number][] = []
  for (const [i, [from, to]] of exact.entries()) {
    const last = ranges.at(-1)
    if (last !== undefined && gaps[i - 1]! <= widest) last[1] = to
    else ranges.push([from, to])
  }
  return ranges.reverse().map(([from, to]) => ({ first: textOf(from), last: textOf(to) }))
}

/** The largest blocks of 2^bits keys from `from` in which all levels reach `least`, or some levels of a small block. */
function* blocksFrom(from: number, bits: number, least: Levels): Generator<[from: number, to: number]> {
  const to = from + 2 ** bits - 1
  if (reaches(from, least) || (bits === blockBitsMin && reaches(to, least))) yield [from, to]
  else if (reaches(to, least)) {
    yield* blocksFrom(from, bits - 1, least)
    yield* blocksFrom(from + 2 ** (bits - 1), bits - 1, least)
  }
}

/** A block has the lowest of its levels at its first key, and the highest at its last one. */
function reaches(key: number, least: Levels): boolean {
  return least.every((level, attribute) => {
    let own = 0
    for (let bit = 0; bit < levelBits; bit++)
      own = 2 * own + ((key >> (keyBits - 1 - bit * attributes - attribute)) & 1)
    return own >= level
  })
}

/** Neighbouring blocks as one range. */
function joined(blocks: readonly [number, number][]): [from: number, to: number][] {
  const ranges: [number, number][] = []
  for (const [from, to] of blocks) {
    const last = ranges.at(-1)
    if (last !== undefined && last[1] + 1 === from) last[1] = to
    else ranges.push([from, to])
  }
  return ranges
}

function textOf(bits: number): string {
  return lettersOf(bits.toString(16).padStart(levelBits, '0'))
}

/** Hexadecimal digits in the letters of these keys. */
export function lettersOf(digits: string): string {
  return digits.replace(/./g, digit => letters[Number.parseInt(digit, 16)]!)
}
