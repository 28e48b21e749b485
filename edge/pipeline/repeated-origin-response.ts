// Which responses from the cache of an origin the one-second cache may repeat, and to which requests.
//
// The rules of HTTP caching depend on many fields of a request, so only requests with none of these get a repeated
// response. Cookies do not matter where the origin states the lifetime, and others are not repeated.

import type { Field, IngressRequest, IngressResponse } from '../semantics/message.ts'

/** A response that varies by any but `accept-encoding`, which is in the key, is not repeated. */
const harmlessFields = new Set([
  'accept',
  'accept-encoding',
  'accept-language',
  'connection',
  'cookie',
  'dnt',
  'host',
  'if-none-match',
  'priority',
  'referer',
  'save-data',
  'upgrade-insecure-requests',
  'user-agent',
])

export function isRepeatable({ sharedUntil, body, status }: IngressResponse, bodyBytesMax: number): boolean {
  return sharedUntil !== undefined && status === 200 && isSmall(body, bodyBytesMax)
}

function isSmall(body: IngressResponse['body'], bytesMax: number): boolean {
  return body instanceof Uint8Array && body.length <= bytesMax
}

export function mayRepeat({ sharedUntil }: IngressResponse, { fields, receivedAt }: IngressRequest): boolean {
  return sharedUntil !== undefined && receivedAt < sharedUntil && fields.every(isHarmless)
}

function isHarmless([name]: Field): boolean {
  const key = name.toLowerCase()
  return harmlessFields.has(key) || key.startsWith('sec-')
}
