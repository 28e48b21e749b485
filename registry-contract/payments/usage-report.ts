// The signed report of an edge for one period. Commands read its prices when an owner chooses edges.
//
// The lists are filled only while a network pays through the contract of release 0.2.0 (reported-earnings.ts).

import * as v from 'valibot'
import { utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { hex, type Infer, parse, recordOf, wholeNumber } from '../../base/schema.ts'
import { isSignedByEdge } from '../names/edge-owner.ts'
import { priceNames } from './prices.ts'

export const nearMax = 8
export const verifiedMax = 64
export const usesMax = 10_000

const text = (pattern: RegExp) => v.pipe(v.string(), v.regex(pattern))
const keys = (countMax: number) => v.pipe(v.array(hex(32)), v.maxLength(countMax))
const word = text(/^[a-z0-9-]{1,63}$/)
const use = v.object({ site: word, payer: hex(20), service: word, unit: word, amount: wholeNumber })

export function useKey({ site, payer, service, unit }: Infer<typeof use>): string {
  return `${site} ${payer} ${service} ${unit}`
}

const usageReport = v.object({
  chainId: wholeNumber,
  peerKey: hex(32),
  owner: hex(20),
  address: text(/^[0-9a-f.:]{2,45}$/),
  /** Start of the period, in seconds since the epoch. */
  start: wholeNumber,
  /** INXT wei as decimal strings. */
  prices: recordOf(v.picklist(priceNames), text(/^\d{1,30}$/)),
  /** Keys of the nearest edges that were alive in the period. */
  near: keys(nearMax),
  /** Edges that sent data matching its hash. */
  verified: keys(verifiedMax),
  uses: v.pipe(
    v.array(use),
    v.maxLength(usesMax),
    v.check(uses => new Set(uses.map(useKey)).size === uses.length, 'a use is listed twice'),
  ),
  signature: hex(64),
})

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

/** Fault `bytes/malformed` for anything but a report that the edge signed. */
export function checkReport(json: unknown): UsageReport {
  const report = parse(usageReport, json, 'bytes/malformed', 'the usage report')
  if (isSignedByEdge(report.peerKey, reportBytes(report), report.signature)) return report
  throw new Fault('bytes/malformed', `the signature of the usage report of ${report.peerKey} is not valid`)
}
