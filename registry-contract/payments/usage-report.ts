// The signed report of release 42b76520, whose edges send it to all others at the end of each period.
//
// Its prices still matter: commands read them when an owner chooses edges, and edges of both versions apply `price-max`
// to them. A present edge leaves the lists empty, because the use of a site is private.

import { createPublicKey, verify } from 'node:crypto'
import * as v from 'valibot'
import { fromHex, utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { hex, type Infer, parse, recordOf, wholeNumber } from '../../base/schema.ts'
import { priceNames } from './prices.ts'

const text = v.string()

const usageReport = v.object({
  chainId: wholeNumber,
  peerKey: hex(32),
  owner: hex(20),
  address: text,
  /** The period begins at this time, in seconds since the epoch. */
  start: wholeNumber,
  /** The prices are INXT wei in decimal digits. */
  prices: recordOf(v.picklist(priceNames), v.pipe(text, v.regex(/^\d{1,30}$/))),
  near: v.array(text),
  verified: v.array(text),
  uses: v.array(v.object({ site: text, payer: text, service: text, unit: text, amount: wholeNumber })),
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
  const x = Buffer.from(fromHex(report.peerKey)!).toString('base64url')
  const key = createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' })
  if (verify(null, reportBytes(report), key, fromHex(report.signature)!)) return report
  throw new Fault('bytes/malformed', `the signature of the usage report of ${report.peerKey} is not valid`)
}
