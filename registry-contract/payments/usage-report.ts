// What an edge reports for one period: what sites used of it, its prices, and what it knows about other edges.
//
// Reports are public and signed by the edge's Ed25519 key, so that anybody can compute what edges earned
// (calculate-earnings.ts). An edge's own report hardly counts for its own earnings: the others' reports do.

import { utf8 } from '../../base/bytes.ts'
import { type PriceName, priceNames } from './prices.ts'

export interface SiteUse {
  /** The site is named by its label. */
  readonly site: string
  /** The site's owner pays. The address is in lower case. */
  readonly payer: string
  readonly service: string
  readonly unit: string
  /** The amount is a whole number of units (base/usage.ts). */
  readonly amount: number
}

export interface UsageReport {
  readonly chainId: number
  /** It is 0x and 64 hexadecimal digits. */
  readonly peerKey: string
  /** Owner and address are those of the edge's entry in the registry. */
  readonly owner: string
  readonly address: string
  /** The period starts at this second since the epoch. */
  readonly start: number
  /** Each price is INXT wei as decimal text (prices.ts). */
  readonly prices: Readonly<Partial<Record<PriceName, string>>>
  /**
   * These are the keys of the nearest edges by measured round trip, among those that were alive throughout the period.
   */
  readonly near: readonly string[]
  /** These are the keys of such edges that sent this one data that matched its hash. */
  readonly verified: readonly string[]
  readonly uses: readonly SiteUse[]
  /** It is 0x and 128 hexadecimal digits. */
  readonly signature: string
}

export const nearMax = 8
export const verifiedMax = 64
export const usesMax = 10_000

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
