// Recognises pictures, styles, scripts and fonts that the edge could cache if they had a lifetime.

import { type Field, fieldValue, hasField, type IngressRequest } from '../semantics/message.ts'
import { fieldKindOf } from './credentials.ts'
import { freshnessOf, noHeuristic } from './response-age.ts'
import { forbidsStoring, isOffered } from './storable.ts'

export const assetExtensions = 'css js mjs png jpg jpeg gif webp avif svg ico woff woff2 ttf otf'.split(' ')

/** Takes a path without a query. */
export const isAssetPath = (path: string): boolean =>
  assetExtensions.includes(path.slice(path.lastIndexOf('.') + 1))

/** Whether a response is not cached, and a cache rule with a lifetime would change that. */
export function lacksLifetime(response: {
  readonly status: number
  readonly fields: readonly Field[]
}): boolean {
  if (response.status !== 200 || hasField(response.fields, 'set-cookie')) return false
  const freshness = freshnessOf(response, { requestedAt: 0, receivedAt: 0 }, noHeuristic)
  return !forbidsStoring(freshness) && !isOffered({ ...response, freshness }, {})
}

/**
 * Whether this request went to the origin for lack of a lifetime. Requests with cookies count, because on a site with
 * sessions a browser sends no others.
 */
export function isUncachedAsset(
  path: string,
  request: Pick<IngressRequest, 'method' | 'fields'>,
  response: Parameters<typeof lacksLifetime>[0],
): boolean {
  if (request.method !== 'GET' || !isAssetPath(path)) return false
  if (request.fields.some(([name]) => fieldKindOf(name) === 'secret')) return false
  const how = fieldValue(response.fields, 'cache-status')?.split(',').at(-1) ?? ''
  return /fwd=(uri|vary)-miss/.test(how) && !how.includes('; stored') && lacksLifetime(response)
}
