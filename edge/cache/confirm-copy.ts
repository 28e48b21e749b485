// Revalidates a copy with a request as its client sent it, with its credentials and its range. Nothing is stored.

import type { Meter } from '../../base/meter.ts'
import { discard, noBody } from '../semantics/body.ts'
import type { IngressRequest } from '../semantics/message.ts'
import { type FetchFromOrigin, isError, type Outcome, type RequestCoalescer } from './request-coalescing.ts'
import { isValidatorField, tagConditionFor } from './revalidation.ts'
import { isCookie } from './storable.ts'
import type { Stored } from './stored-response.ts'

export interface Fetching {
  readonly key: string
  readonly request: IngressRequest
  readonly fetchOrigin: FetchFromOrigin
}

/** `owner` is a request that the copy matches. */
export async function confirmCopy(
  { coalescer: { fallback }, meter }: { coalescer: RequestCoalescer; meter: Meter },
  { key, request, fetchOrigin }: Fetching,
  copy: Stored,
  owner: IngressRequest,
): Promise<Outcome> {
  const condition = copy.freshness.isChanged ? undefined : tagConditionFor(copy.fields)
  const fields = condition && [...request.fields.filter(field => !isValidatorField(field)), ...condition]
  meter.count('cache.misses')
  const response = await fetchOrigin({ fields: fields ?? request.fields, body: noBody })
  const { status } = response
  const isConfirmed = status === 304 && condition !== undefined
  const stored = isConfirmed ? copy : isError(status) && fallback.insteadOfError(key, owner)
  if (!stored) return { kind: 'passed', response }
  discard(response.body)
  return { kind: 'stored', stored, status, cookies: isConfirmed ? response.fields.filter(isCookie) : [] }
}
