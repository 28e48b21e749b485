// Says in one word where a response came from, for the request log and the statistics of a site.

import { memoized } from '../semantics/memoized.ts'
import { fieldValue, type IngressResponse } from '../semantics/message.ts'

export function cacheResultOf(response: IngressResponse): string {
  const from = response.source?.()?.from
  if (from === 'function') return 'function'
  if (response.representation !== undefined) return 'file'
  // The field of a hit has the remaining lifetime, so it is not worth remembering.
  if (response.isRelayed && from === 'memory') return 'hit'
  const result = resultOfField(fieldValue(response.fields, 'cache-status') ?? '')
  return result === 'stale' && response.status >= 500 ? 'miss' : result
}

/** The last member of Cache-Status is that of this edge. Its name is in lower case for responses of origins. */
const resultOfField = memoized(all => {
  const [ofFile, ofOrigin] = [all.lastIndexOf('INXT;'), all.lastIndexOf('inxt;')]
  if (ofFile > ofOrigin) return 'file'
  if (ofOrigin < 0) return 'edge'
  const text = all.slice(ofOrigin)
  if (text.includes('; hit')) return 'hit'
  if (/fwd=(bypass|method)/.test(text)) return 'bypass'
  if (text.includes('fwd=stale; fwd-status=304')) return 'revalidated'
  return text.includes('fwd=stale; fwd-status=5') ? 'stale' : 'miss'
})
