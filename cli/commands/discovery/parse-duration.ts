// Durations of the command line: `30s`, `10m`, `2h`, `1d`.

import { InvalidArgumentError } from 'commander'

const unitMs = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 }

export function durationMs(text: string): number {
  const [, count, unit] = /^(\d{1,6})([smhd])$/.exec(text) ?? []
  if (count === undefined || count === '0')
    throw new InvalidArgumentError('It must be a duration such as 30s, 10m, 2h or 1d.')
  return Number(count) * unitMs[unit as keyof typeof unitMs]
}
