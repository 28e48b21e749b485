// Decides whether a client could rely on the very bytes or the entity tag of a response.
//
// Accept-Encoding does not tell: clients of S3 send "gzip" to get stored bytes as they are, and save what arrives. Sync
// clients compare the tag of a download with that in a listing.

import { memoized } from '../semantics/memoized.ts'
import { fieldValue, hasField, type IngressRequest, type IngressResponse } from '../semantics/message.ts'

/** Object stores and file servers describe stored bytes with these fields. */
const isOfStoredFile = memoized(name =>
  /^(x-(amz|goog|ms|bz|oss)-.*|x-object-.*|dav|oc-.*|content-md5|signature|(.*-)?(digest|checksum)(-.*)?)$/i.test(
    name,
  ),
)
const signedUrl = /[?&](x-amz-signature|x-goog-signature|signature|sig|temp_url_sig)=/i
const pagePart = /^(text\/(html|css)|(text|application)\/javascript|application\/wasm|image\/|font\/)/i

export function isHarmlessToCompress(request: IngressRequest, { fields }: IngressResponse): boolean {
  const { method, target } = request
  if (method !== 'GET' && method !== 'HEAD' && method !== 'POST') return false
  if (/^\s*attachment/i.test(fieldValue(fields, 'content-disposition') ?? '')) return false
  // Only browsers send this field, and they always decode. With "empty", a script reads the response and its fields.
  const destination = fieldValue(request.fields, 'sec-fetch-dest')
  if (destination !== undefined && destination !== 'empty') return true
  if (fields.some(field => isOfStoredFile(field[0]))) return false
  if (destination === undefined && (hasField(request.fields, 'authorization') || signedUrl.test(target)))
    return false
  const tag = fieldValue(fields, 'etag')
  return tag === undefined || tag.startsWith('W/') || pagePart.test(fieldValue(fields, 'content-type') ?? '')
}
