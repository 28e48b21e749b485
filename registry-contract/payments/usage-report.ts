// What an edge reports for one period: what sites used of it, its prices, and what it knows about other edges.
//
// Reports are public and signed by the edge's Ed25519 key, so that anybody can compute what edges earned
// (calculate-earnings.ts). An edge's own report hardly counts for its own earnings: the others' reports do.

import * as v from 'valibot'
import { utf8 } from '../../base/bytes.ts'
import { hex, type Infer, recordOf, wholeNumber } from '../../base/schema.ts'
import { priceNames } from './prices.ts'

export const nearMax = 8
export const verifiedMax = 64
export const usesMax = 10_000

const text = (pattern: RegExp) => v.pipe(v.string(), v.regex(pattern))
const keys = (countMax: number) => v.pipe(v.array(hex(32)), v.maxLength(countMax))

const siteUse = v.object({
  site: text(/^[a-z0-9-]{1,63}$/),
  /** The owner of the site pays. */
  payer: hex(20),
  service: text(/^[a-z]{1,20}$/),
  unit: text(/^[a-z-]{1,20}$/),
  /** base/usage.ts defines the units. */
  amount: wholeNumber,
})

export const usageReport = v.object({
  chainId: wholeNumber,
  /** Key, owner and address are those of the edge in the registry. */
  peerKey: hex(32),
  owner: hex(20),
  address: text(/^[0-9a-f.:]{2,45}$/),
  /** The period begins at this time, in seconds since the epoch. */
  start: wholeNumber,
  /** The prices are INXT wei in decimal digits. */
  prices: recordOf(v.picklist(priceNames), text(/^\d{1,30}$/)),
  /** These edges were alive throughout the period, and have the shortest measured round trips. */
  near: keys(nearMax),
  /** These edges were alive throughout the period, and sent data that matched its hash. */
  verified: keys(verifiedMax),
  uses: v.pipe(
    v.array(siteUse),
    v.maxLength(usesMax),
    v.check(uses => new Set(uses.map(useKey)).size === uses.length, 'lists a use twice'),
  ),
  signature: hex(64),
})

export type SiteUse = Infer<typeof siteUse>
export type UsageReport = Infer<typeof usageReport>

/** The bytes that the edge signs: all fields but the signature, in a fixed order. */
export function reportBytes(report: Omit<UsageReport, 'signature'>): Uint8Array {
  const { chainId, peerKey, owner, address, start, prices, near, verified, uses } = report
  const listed = priceNames.map(name => prices[name] ?? '0')
  const rows = uses.map(({ site, payer, service, unit, amount }) => [site, payer, service, unit, amount])
  return utf8(
    `INXT usage report\n${JSON.stringify([chainId, peerKey, owner, address, start, listed, near, verified, rows])}`,
  )
}

/** Names what was used, without the amount. */
export function useKey({ site, payer, service, unit }: SiteUse): string {
  return `${site} ${payer} ${service} ${unit}`
}

/** The period that contains a time; both in seconds. */
export function periodStart(at: number, periodS: number): number {
  return Math.floor(at / periodS) * periodS
}
