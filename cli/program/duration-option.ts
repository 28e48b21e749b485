// Durations of the command line: `30s`, `5min`, `1.5h`, `1d`.

import { InvalidArgumentError } from 'commander'
import { parseQuantity, quantityText } from '../../base/text/units.ts'

/** About 2,700 years, so that a date this far ahead is still valid. */
const secondsMax = 1_000_000 * 86_400

/** Accepts whole seconds. The unit is required, because the name of a flag does not imply one. */
export function durationMs(text: string): number {
  const seconds = /\D$/.test(text) && parseQuantity(text, 's')
  if (!seconds || seconds > secondsMax)
    throw new InvalidArgumentError('It must be a duration such as 30s, 10m, 2h or 1d.')
  return 1000 * seconds
}

export const shortDurationMs = (text: string): number =>
  /^\d{1,9}ms$/.test(text) ? Number.parseInt(text, 10) : durationMs(text)

/** For a flag whose bare number counts units of `unitS` seconds. Returns that count, which may be 0. */
export const durationIn =
  (unitS: number) =>
  (text: string): number => {
    const count = /^\d{1,9}$/.test(text) ? Number(text) : durationMs(text) / 1000 / unitS
    if (!Number.isInteger(count))
      throw new InvalidArgumentError(`It must be a multiple of ${quantityText(unitS, 's')}.`)
    return count
  }
