// The routes for the objects of a site. Keys are in the body, so that no log of URLs contains them.

import * as v from 'valibot'
import { defineRoutes, numberParameter } from '../../../base/api/route.ts'
import { about, type Infer, wholeNumber } from '../../../base/schema.ts'
import { bucketName } from '../../../edge/sites/link-options.ts'

export const readBytesMax = 1024 * 1024
export const putBytesMax = 256 * 1024 * 1024
/** 8 KiB of metadata can take several times as much in JSON. */
const headBytesMax = 128 * 1024

const key = v.pipe(v.string(), v.maxBytes(1024, 'must have at most 1024 bytes'))
const bucket = {
  bucket: bucketName,
  isPreview: about(v.boolean(), 'Previews have buckets of their own.'),
}
const forOwners = { method: 'POST', caller: 'publisher', action: 'values', bytesMax: 16 * 1024 } as const

const text = v.optional(v.string())
/** The names are those of workerd's protocol, which sends large numbers as text. */
export const objectMetadata = v.object({
  httpFields: v.optional(
    v.object({
      contentType: text,
      contentLanguage: text,
      contentDisposition: text,
      contentEncoding: text,
      cacheControl: text,
      cacheExpiry: v.optional(
        v.pipe(v.union([v.string(), v.number()]), v.transform(Number), v.safeInteger()),
      ),
    }),
  ),
  customFields: v.optional(v.array(v.object({ k: v.string(), v: v.string() }))),
})
export type ObjectMetadata = Infer<typeof objectMetadata>

export const objectHead = v.object({ ...bucket, key, contentType: text, ...objectMetadata.entries })

export const objectsApi = defineRoutes({
  buckets: {
    ...forOwners,
    path: '/inxt/objects/<name>/buckets',
    summary: 'Lists the first 100 buckets of a site that contain an object.',
    body: v.object({ isPreview: bucket.isPreview }),
    response: v.object({
      buckets: v.array(v.string()),
      bound: about(
        v.optional(v.array(v.string())),
        'The buckets that the live version binds, if it binds any.',
      ),
    }),
  },
  list: {
    ...forOwners,
    path: '/inxt/objects/<name>/list',
    summary: 'Lists the objects in a bucket of a site, in the order of their keys.',
    body: v.object({
      ...bucket,
      prefix: key,
      after: about(key, 'The value of `next` in the previous response, or empty.'),
      countMax: v.pipe(wholeNumber, v.minValue(1), v.maxValue(1000)),
    }),
    response: v.object({
      objects: v.array(v.object({ key: v.string(), sizeBytes: wholeNumber, uploadedAt: v.number() })),
      next: about(v.optional(v.string()), 'Absent after the last key.'),
    }),
  },
  read: {
    ...forOwners,
    path: '/inxt/objects/<name>/read',
    summary: 'Returns up to 1 MiB of an object.',
    body: v.object({ ...bucket, key, offset: wholeNumber }),
    response: v.object({
      version: about(v.string(), 'Changes when the object is replaced.'),
      sizeBytes: wholeNumber,
      bytes: about(v.string(), 'The bytes from the offset on, in base64.'),
    }),
  },
  put: {
    ...forOwners,
    path: '/inxt/objects/<name>/put',
    summary:
      'Stores an object. The body has JSON with `bucket`, `isPreview`, `key` and optionally `contentType`, ' +
      '`httpFields` and `customFields`, then the bytes.',
    query: v.object({
      headBytes: numberParameter(2, headBytesMax),
      sizeBytes: numberParameter(0, putBytesMax),
    }),
    body: 'application/octet-stream',
    bytesMax: headBytesMax + putBytesMax,
    response: v.object({}),
  },
  delete: {
    ...forOwners,
    path: '/inxt/objects/<name>/delete',
    summary: 'Deletes an object.',
    body: v.object({ ...bucket, key }),
    response: v.object({}),
  },
})
