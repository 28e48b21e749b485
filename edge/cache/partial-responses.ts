// Decides whether a partial response justifies fetching the complete one.
//
// Media players and resumed downloads send only range requests, so a cache without partial responses would forward all
// of them. Instead of storing parts (RFC 9111 §3.3, §3.4) the cache fetches the whole once.

import { type Field, fieldLines } from '../semantics/message.ts'
import { freshnessOf, type Heuristic } from './response-age.ts'
import { withDate } from './revalidation.ts'
import { storable } from './storable.ts'

interface PartialExchange {
  readonly request: { readonly method: string; readonly fields: readonly Field[] }
  readonly response: {
    readonly status: number
    readonly fields: readonly Field[]
    readonly sizeBytes: number | undefined
  }
  /** Both times are in ms. */
  readonly times: { readonly requestedAt: number; readonly receivedAt: number }
}

/** Size of the complete resource in bytes; undefined if unknown or if the complete response would not be cacheable. */
export function wholeBytesOf(
  { request, response, times }: PartialExchange,
  { heuristic, sharesCookies }: { readonly heuristic: Heuristic; readonly sharesCookies: boolean },
): number | undefined {
  const total = totalBytesOf(response)
  if (total === undefined) return undefined
  const whole = { status: 200, fields: withDate(response.fields, times.receivedAt) }
  const freshness = freshnessOf(whole, times, heuristic)
  return storable({ request, response: whole, freshness, sharesCookies }) ? total : undefined
}

function totalBytesOf({ status, fields, sizeBytes }: PartialExchange['response']): number | undefined {
  // An origin may ignore the range and send everything (RFC 9110 §14.2).
  if (status === 200) return sizeBytes
  const ranges = fieldLines(fields, 'content-range')
  const total = /^bytes \d{1,15}-\d{1,15}\/(\d{1,15})$/.exec(ranges[0] ?? '')?.[1]
  return status === 206 && ranges.length === 1 && total !== undefined ? Number(total) : undefined
}
