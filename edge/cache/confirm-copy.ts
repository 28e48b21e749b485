// Revalidates a copy with a request as its client sent it, with its credentials and its range. Nothing is stored.

import type { Meter } from '../../base/meter.ts'
import { discard, noBody } from '../semantics/body.ts'
import type { IngressRequest } from '../semantics/message.ts'
import { type FetchFromOrigin, isError, type Outcome, type RequestCoalescer } from './request-coalescing.ts'
import { freshnessOf, noHeuristic } from './response-age.ts'
import { isValidatorField, tagConditionFor, updatedFields, withDate } from './revalidation.ts'
import { isCookie } from './storable.ts'
import type { Stored } from './stored-response.ts'

export interface Fetching {
  readonly key: string
  readonly request: IngressRequest
  readonly fetchOrigin: FetchFromOrigin
}

/** `owner` is a request that the copy matches. */
export async function confirmCopy(
  { coalescer: { fallback }, meter, now }: { coalescer: RequestCoalescer; meter: Meter; now: () => number },
  { key, request, fetchOrigin }: Fetching,
  copy: Stored,
  owner: IngressRequest,
): Promise<Outcome> {
  const condition = copy.freshness.isChanged ? undefined : tagConditionFor(copy.fields)
  const fields = condition && [...request.fields.filter(field => !isValidatorField(field)), ...condition]
  meter.count('cache.misses')
  const requestedAt = now()
  const response = await fetchOrigin({ fields: fields ?? request.fields, body: noBody })
  const { status } = response
  if (status === 304 && condition !== undefined) {
    discard(response.body)
    const receivedAt = now()
    const confirmed = withDate(response.fields, receivedAt).filter(field => !isCookie(field))
    const updated = { ...copy, fields: updatedFields(copy.fields, confirmed), prepared: undefined }
    const freshness = freshnessOf(updated, { requestedAt, receivedAt }, noHeuristic)
    return {
      kind: 'stored',
      stored: { ...updated, freshness },
      status,
      cookies: response.fields.filter(isCookie),
    }
  }
  const stale = isError(status) ? fallback.insteadOfError(key, owner) : undefined
  if (stale === undefined) return { kind: 'passed', response }
  discard(response.body)
  return { kind: 'stored', stored: stale, status, cookies: [] }
}
