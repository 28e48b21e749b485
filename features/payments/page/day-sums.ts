// Sums of the usage, by day and by cause.

import { dayMs } from '../../../base/time-units.ts'
import type { UseOfDay } from '../overviews/payment-sums.ts'

export function sumOf(rows: readonly { readonly wei: string }[]): string {
  return `${rows.reduce((sum, { wei }) => sum + BigInt(wei), 0n)}`
}

export interface Bar {
  readonly day: string
  readonly wei: string
}

/** The last `count` days up to `today`, oldest first, also those without an amount. */
export function barsOf(rows: readonly UseOfDay[], today: number, count: number): Bar[] {
  const days = Array.from({ length: count }, (_, i) =>
    new Date(today - (count - 1 - i) * dayMs).toISOString().slice(0, 10),
  )
  return days.map(day => ({ day, wei: sumOf(rows.filter(row => row.day === day)) }))
}

/** A cause is the total cost of one site and service. */
export interface Cause extends Omit<UseOfDay, 'day'> {
  /** The shares of all causes add up to 1. */
  readonly share: number
}

export function sumsByCause(rows: readonly UseOfDay[]): Cause[] {
  const total = Math.max(1, Number(sumOf(rows)))
  const groups = Map.groupBy(rows, ({ site, service }) => `${site} ${service}`)
  return [...groups.values()]
    .map(group => {
      const [{ site, service }] = group as [UseOfDay]
      const wei = sumOf(group)
      return { site, service, wei, share: Number(wei) / total }
    })
    .sort((a, b) => b.share - a.share)
}
