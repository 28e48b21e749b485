// Reads partial responses, and decides whether the resource that they are a part of may be cached.
//
// Media players and resumed downloads send only range requests. The cache stores no arbitrary parts (RFC 9111 §3.3,
// §3.4): it fetches a small resource as a whole, and a large one in slices (sliced-file.ts).

import {
  type Field,
  fieldValue,
  type IngressRequest,
  type IngressResponse,
  isNamed,
} from '../semantics/message.ts'
import type { ByteRange } from '../semantics/parse-range.ts'
import { freshnessOf, noHeuristic } from './response-age.ts'
import { withDate } from './revalidation.ts'
import { hasStatedLifetime, storable } from './storable.ts'

interface PartialExchange {
  readonly request: Pick<IngressRequest, 'method' | 'target' | 'fields' | 'proxied'>
  readonly response: {
    readonly status: number
    readonly fields: readonly Field[]
    readonly sizeBytes: number | undefined
  }
  /** In milliseconds. */
  readonly times: { readonly requestedAt: number; readonly receivedAt: number }
}

/**
 * Returns the size of the complete resource, if it is known and the resource is cacheable. A file without a stated
 * lifetime may be a one-time download, which the edge must not fetch by itself.
 */
export function cacheableBytesOf(
  { request, response, times }: PartialExchange,
  { sharesCookies }: { readonly sharesCookies: boolean },
): number | undefined {
  const whole = { status: 200, fields: withDate(response.fields, times.receivedAt) }
  const freshness = freshnessOf(whole, times, noHeuristic)
  const isCacheable =
    hasStatedLifetime(freshness) && storable({ request, response: whole, freshness, sharesCookies })
  return isCacheable ? totalBytesOf(response) : undefined
}

/** Returns a range from the first to the last byte, as video players request it, as a complete response. */
export function asComplete(response: IngressResponse): IngressResponse | undefined {
  const range = response.status === 206 ? contentRangeOf(response.fields) : undefined
  if (range === undefined || range.start > 0 || response.sizeBytes !== range.totalBytes) return undefined
  return {
    ...response,
    status: 200,
    fields: response.fields.filter(([name]) => !isNamed(name, 'content-range')),
  }
}

function totalBytesOf({ status, fields, sizeBytes }: PartialExchange['response']): number | undefined {
  // An origin may ignore the range and send everything (RFC 9110 §14.2).
  if (status === 200) return sizeBytes
  return status === 206 ? contentRangeOf(fields)?.totalBytes : undefined
}

export function contentRangeOf(fields: readonly Field[]): (ByteRange & { totalBytes: number }) | undefined {
  const parts = /^bytes (\d{1,15})-(\d{1,15})\/(\d{1,15})$/.exec(fieldValue(fields, 'content-range') ?? '')
  if (parts === null) return undefined
  const start = Number(parts[1])
  const end = Number(parts[2]) + 1
  const totalBytes = Number(parts[3])
  return start < end && end <= totalBytes ? { start, end, totalBytes } : undefined
}
