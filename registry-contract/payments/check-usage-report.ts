// Checks what others send as usage reports: their fields, and the signature of the edge.

import { createPublicKey, verify } from 'node:crypto'
import { fromHex } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { parse } from '../../base/schema.ts'
import { reportBytes, type UsageReport, usageReport } from './usage-report.ts'

/** Fault `bytes/malformed` for anything but a report that the edge signed. */
export function checkReport(json: unknown): UsageReport {
  const report = parse(usageReport, json, 'bytes/malformed', 'the usage report')
  const x = Buffer.from(fromHex(report.peerKey)!).toString('base64url')
  const key = createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' })
  if (verify(null, reportBytes(report), key, fromHex(report.signature)!)) return report
  throw new Fault('bytes/malformed', `the signature of the usage report of ${report.peerKey} is not valid`)
}
