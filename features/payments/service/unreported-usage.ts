// The part of the meter's sums (services/usage/api/usage.ts) that the ledger does not contain yet.

import { priceOf } from '../../../registry-contract/payments/prices.ts'
import type { UsageReader } from '../../../services/usage/api/usage.ts'

export interface SiteUse {
  readonly site: string
  /** Owner of the site. */
  readonly payer: string
  readonly service: string
  readonly unit: string
  readonly amount: number
}

/** The sums that were read before, by day and kind of use. */
export type Counted = Readonly<Record<string, Readonly<Record<string, number>>>>

/** Reports near midnight may still add to the day before. */
const daysRead = 2

export interface NewUsage {
  readonly uses: readonly SiteUse[]
  /** `counted` after these uses have been recorded. */
  readonly counted: Counted
}

/**
 * Leaves out units without a price, such as errors. `ownerOf` returns undefined for a site without an owner, whose use
 * nobody pays. Amounts are rounded down.
 */
export function newUsage(
  usage: UsageReader,
  before: Counted,
  ownerOf: (site: string) => string | undefined,
): NewUsage {
  const amounts = new Map<string, SiteUse>()
  const days = usage.days().slice(-daysRead)
  const counted = days.map(day => {
    const priced = usage.read(day).filter(use => priceOf(use) !== undefined)
    const sums = priced.map(({ site, service, unit, amount }) => {
      const key = `${site} ${service} ${unit}`
      const total = Math.floor(amount)
      const added = Math.max(0, total - (before[day]?.[key] ?? 0))
      const payer = ownerOf(site)
      if (added > 0 && payer !== undefined) {
        const sum = added + (amounts.get(key)?.amount ?? 0)
        amounts.set(key, { site, payer, service, unit, amount: sum })
      }
      return [key, total] as const
    })
    return [day, Object.fromEntries(sums)] as const
  })
  return { uses: [...amounts.values()], counted: Object.fromEntries(counted) }
}
