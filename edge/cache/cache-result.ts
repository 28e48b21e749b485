// Says in one word where a response came from, for the request log and the statistics of a site.

import { fieldValue, type IngressResponse } from '../semantics/message.ts'

/** The last member of Cache-Status is that of this edge. Its name is in lower case for responses of origins. */
export function cacheResultOf({ status, fields, source, representation }: IngressResponse): string {
  if (source?.()?.from === 'function') return 'function'
  if (representation !== undefined) return 'file'
  const all = fieldValue(fields, 'cache-status') ?? ''
  const [ofFile, ofOrigin] = [all.lastIndexOf('INXT;'), all.lastIndexOf('inxt;')]
  if (ofFile > ofOrigin) return 'file'
  if (ofOrigin < 0) return 'edge'
  const text = all.slice(ofOrigin)
  if (text.includes('; hit')) return 'hit'
  if (/fwd=(bypass|method)/.test(text)) return 'bypass'
  if (text.includes('fwd=stale; fwd-status=304')) return 'revalidated'
  return text.includes('fwd=stale; fwd-status=5') && status < 500 ? 'stale' : 'miss'
}
