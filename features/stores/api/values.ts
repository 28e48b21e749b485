// The routes for the stored values of a site. Keys are in the body, so that no log of URLs contains them.

import * as v from 'valibot'
import { defineRoutes } from '../../../base/api/route.ts'
import { about, nonNegative } from '../../../base/schema.ts'

export const valueBytesMax = 25 * 1024 * 1024
const messageBytesMax = 4 * 1024 + 4 * Math.ceil(valueBytesMax / 3)
export const listedKeysMax = 1000
export const keyBytesMax = 512
/** Limit of a key with the prefix of its namespace. */
export const storedKeyBytesMax = keyBytesMax + 128
/** A KV namespace that no binding can name. */
export const reservedNamespace = 'inxt.kv'
/** Key of the namespaces that any version has used, one on each line. */
export const namesKey = `${reservedNamespace}:namespaces`

const keyText = v.pipe(
  v.string(),
  v.maxBytes(storedKeyBytesMax, `must have at most ${storedKeyBytesMax} bytes`),
)
const key = v.pipe(keyText, v.minLength(1, 'must not be empty'))
const value = about(
  v.pipe(v.string(), v.regex(/^[A-Za-z0-9+/]*={0,2}$/, 'must be base64')),
  'The bytes in base64.',
)
const replaces = about(
  v.optional(v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/, 'must be a SHA-256 hash in hex'))),
  'The SHA-256 hash that the stored value must have, or a new one is refused. A deletion ignores it.',
)

export const valuesApi = defineRoutes({
  list: {
    method: 'POST',
    path: '/inxt/values/<name>/list',
    summary: 'Lists the keys in the store of a site, in the order of their bytes.',
    caller: 'publisher',
    action: 'values',
    bytesMax: 8 * 1024,
    body: v.object({
      prefix: keyText,
      after: about(keyText, 'The value of `next` in the previous response, or empty.'),
      countMax: v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(listedKeysMax)),
    }),
    response: v.object({
      keys: v.array(v.object({ key: v.string(), expiresAt: v.optional(nonNegative) })),
      next: about(v.optional(v.string()), 'Absent after the last key.'),
    }),
  },
  get: {
    method: 'POST',
    path: '/inxt/values/<name>/get',
    summary: 'Returns a stored value as functions see it.',
    caller: 'publisher',
    action: 'values',
    bytesMax: 4 * 1024,
    body: v.object({ key }),
    response: v.object({ value }),
    responseBytesMax: messageBytesMax,
  },
  home: {
    method: 'POST',
    path: '/inxt/values/<name>/home',
    summary:
      'Returns the home edge of a site, which leads its stores, databases and buckets, or names another.',
    caller: 'publisher',
    action: 'values',
    bytesMax: 1024,
    body: v.object({ edge: about(v.optional(v.string()), 'The address of the new home edge.') }),
    response: v.object({
      home: about(v.optional(v.string()), 'An address. Absent before the first use of a store.'),
      leaders: about(v.array(v.string()), 'The addresses of the edges that lead the stores now.'),
    }),
  },
  put: {
    method: 'POST',
    path: '/inxt/values/<name>/put',
    summary:
      'Stores a value, or deletes its key for null. An existing key keeps its metadata and its expiry.',
    caller: 'publisher',
    action: 'values',
    bytesMax: messageBytesMax,
    body: v.object({ key, value: v.nullable(value), replaces }),
    response: v.object({}),
  },
})
