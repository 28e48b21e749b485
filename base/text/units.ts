// Sizes and durations with units, such as `128MiB` and `30s`, as people type them in settings and flags.
//
// Libraries guess where this parser must refuse: parse-duration reads `1,5h` as 15 hours, and `5M` as 5 minutes.

/** Bytes in each unit of size. "M" and "mb" are left out, because programs disagree on what they mean. */
const sizes = new Map([
  ['TiB', 1024n ** 4n],
  ['GiB', 1024n ** 3n],
  ['MiB', 1024n ** 2n],
  ['KiB', 1024n],
  ['TB', 1000n ** 4n],
  ['GB', 1000n ** 3n],
  ['MB', 1000n ** 2n],
  ['kB', 1000n],
  ['KB', 1000n],
  ['B', 1n],
])

/** Milliseconds in each unit of time. */
const durations = new Map([
  ['d', 86_400_000n],
  ['h', 3_600_000n],
  ['m', 60_000n],
  ['min', 60_000n],
  ['s', 1000n],
  ['ms', 1n],
])

/** For each unit of a setting: the suffixes that a value may have, and the factor of a number without a suffix. */
const scales: Partial<Record<string, readonly [suffixes: ReadonlyMap<string, bigint>, factor: bigint]>> = {
  bytes: [sizes, 1n],
  ms: [durations, 1n],
  s: [durations, 1000n],
}

/** Converts `1.5s` to 1500 for a setting in ms. Returns undefined unless the result is a whole number of `unit`. */
export function parseQuantity(text: string, unit: string): number | undefined {
  if (/^\d+$/.test(text)) return Number(text)
  const [, whole, fraction = '', suffix = ''] = /^(\d{1,20})(?:\.(\d{1,20}))? ?([a-zA-Z]+)$/.exec(text) ?? []
  const [suffixes, base = 1n] = scales[unit] ?? []
  const factor = suffixes?.get(suffix)
  if (factor === undefined) return undefined
  // Integers keep the result exact: 1.1 * 1000 is not 1100 in floating point.
  const dividend = BigInt(`${whole}${fraction}`) * factor
  const divisor = 10n ** BigInt(fraction.length) * base
  return dividend % divisor === 0n ? Number(dividend / divisor) : undefined
}

/** Writes a value in the largest unit that divides it, so that `parseQuantity` returns the same value. */
export function quantityText(value: number, unit: string): string {
  const [suffixes, base = 1n] = scales[unit] ?? []
  if (suffixes === undefined || value === 0) return `${value}`
  const total = BigInt(value) * base
  const [suffix, factor] = [...suffixes]
    .filter(([, factor]) => total % factor === 0n)
    .reduce((best, next) => (next[1] > best[1] ? next : best))
  return `${total / factor}${suffix}`
}

/** The allowed values in words: "a duration from 50ms to 1m". */
export function rangeText({ unit, min, max }: { unit: string; min: number; max: number }): string {
  const kind = unit === 'bytes' ? 'a size' : unit === 'ms' || unit === 's' ? 'a duration' : 'a whole number'
  const range = `${kind} from ${quantityText(min, unit)} to ${quantityText(max, unit)}`
  return unit === 's' ? `${range}, in whole seconds` : range
}

/** The suffixes that a setting accepts, for an error message. It is empty for a setting without any. */
export function suffixesOf(unit: string): string[] {
  return [...(scales[unit]?.[0].keys() ?? [])]
}
