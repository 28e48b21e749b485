// The signed prices of an edge for one period. Commands read them when an owner chooses edges.

import * as v from 'valibot'
import { utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { hex, type Infer, parse, recordOf, wholeNumber } from '../../base/schema.ts'
import { isSignedByEdge } from '../names/edge-owner.ts'
import { priceNames } from './prices.ts'

const text = (pattern: RegExp) => v.pipe(v.string(), v.regex(pattern))
const usageReport = v.object({
  chainId: wholeNumber,
  peerKey: hex(32),
  owner: hex(20),
  address: text(/^[0-9a-f.:]{2,45}$/),
  /** Start of the period, in seconds since the epoch. */
  start: wholeNumber,
  /** INXT wei as decimal strings. */
  prices: recordOf(v.picklist(priceNames), text(/^\d{1,30}$/)),
  signature: hex(64),
})

type UsageReport = Infer<typeof usageReport>

/** The bytes that the edge signs: all fields but the signature, in a fixed order, and three empty lists. */
export function reportBytes(report: Omit<UsageReport, 'signature'>): Uint8Array {
  const { chainId, peerKey, owner, address, start, prices } = report
  const listed = priceNames.map(name => prices[name] ?? '0')
  return utf8(
    `INXT usage report\n${JSON.stringify([chainId, peerKey, owner, address, start, listed, [], [], []])}`,
  )
}

/** Fault `bytes/malformed` for anything but a report that the edge signed. */
export function checkReport(json: unknown): UsageReport {
  const report = parse(usageReport, json, 'bytes/malformed', 'the usage report')
  if (isSignedByEdge(report.peerKey, reportBytes(report), report.signature)) return report
  throw new Fault('bytes/malformed', `the signature of the usage report of ${report.peerKey} is not valid`)
}
