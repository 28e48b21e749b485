// The report of an edge to another one about the traffic that it sends there: parameters of a URL, signed with its key.
//
// Without a signature anybody could report so much traffic that others avoid an edge. The time is only compared with
// that of the last report, so no clock must be right.

import { fromHex, toHex, utf8 } from '../../base/bytes.ts'
import { type PeerId, publicKeyOf } from '../../overlay/peer-id.ts'
import type { Sign, Verify } from '../../overlay/signature.ts'

export interface LoadReport {
  readonly from: PeerId
  /** Times per second that answers of `from` name the receiver. */
  readonly traffic: number
  /** The highest penalty of an edge that `from` knows (resolver/selection/load-price.ts). */
  readonly penaltyMs: number
  /** Milliseconds since 1970, higher in each report. */
  readonly at: number
}

const fields = ['from', 'traffic', 'penalty', 'at'] as const

function signedText(to: PeerId, query: URLSearchParams): Uint8Array {
  return utf8(['inxt load report', to, ...fields.map(field => query.get(field) ?? '')].join('\n'))
}

export function writeReport(to: PeerId, { from, traffic, penaltyMs, at }: LoadReport, sign: Sign): string {
  const query = new URLSearchParams({
    from,
    traffic: traffic.toFixed(3),
    penalty: penaltyMs.toFixed(3),
    at: `${Math.round(at)}`,
  })
  query.set('signature', toHex(sign(signedText(to, query))))
  return `${query}`
}

/** Undefined for a report that is not from one of `edges`, not for `to`, or not valid. */
export function readReport(
  to: PeerId,
  query: URLSearchParams,
  edges: readonly { readonly peer: PeerId }[],
  verify: Verify,
): LoadReport | undefined {
  const from = query.get('from')
  const signature = fromHex(query.get('signature') ?? '')
  if (from === null || signature === undefined || !edges.some(({ peer }) => peer === from)) return undefined
  const [traffic, penaltyMs, at] = ['traffic', 'penalty', 'at'].map(field => Number(query.get(field) ?? ''))
  if (!Number.isFinite(traffic! + penaltyMs! + at!) || traffic! < 0 || penaltyMs! < 0) return undefined
  if (!verify(publicKeyOf(from), signedText(to, query), signature)) return undefined
  return { from, traffic: traffic!, penaltyMs: penaltyMs!, at: at! }
}
