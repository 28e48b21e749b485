// The figure that a benchmark reports for several rounds.

/** Of an even number of values, returns the higher of the two in the middle. */
export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1]!
}
