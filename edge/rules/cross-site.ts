// Recognizes the requests that a page of another site can make a visitor's browser send (Fetch Metadata).
//
// Any other client can claim the same, so these tests must never exempt a request from a rule.

import { fieldValue, hasField, type IngressRequest } from '../semantics/message.ts'

/** To a browser, the other sites below the suffix are `same-site`. */
export function isCrossSite({ fields }: IngressRequest): boolean {
  const site = fieldValue(fields, 'sec-fetch-site')
  return site === 'cross-site' || site === 'same-site'
}

/** Browsers send no Sec-Fetch-Site over plain HTTP, and some send only Origin for a WebSocket. */
export function mayBeCrossSite(request: IngressRequest): boolean {
  const { secure, fields } = request
  return (
    !secure || isCrossSite(request) || (hasField(fields, 'origin') && !hasField(fields, 'sec-fetch-site'))
  )
}
