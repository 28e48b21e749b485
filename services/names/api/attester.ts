// The routes at which an edge of an open network helps edges and resolvers whose Ethereum endpoints fail.

import * as v from 'valibot'
import { defineRoutes, numberParameter } from '../../../base/api/route.ts'
import { about, hex, type Infer, wholeNumber } from '../../../base/schema.ts'

/** Names are grouped by the first byte of their node. */
export const bucketCount = 256
/** Twice the average of a full table. */
export const bucketNamesMax = 16_384

const text = (lengthMax: number) => v.pipe(v.string(), v.maxLength(lengthMax))
const digest = text(32)

const chainView = v.object({
  height: about(wholeNumber, 'Newest block that the edge has read.'),
  names: about(digest, 'Digest of all names at that block.'),
  claims: about(digest, 'Digest of all claims to domains.'),
  edges: about(digest, 'Short digest of all edges, which the signature does not cover.'),
  sequence: about(v.optional(wholeNumber), 'Number of the last change of the name; 0 if it has none.'),
  hash: about(
    v.optional(hex(32)),
    'Hash of the block, if the record under the key cites it or may be outdated.',
  ),
})
export type ChainView = Infer<typeof chainView>

export const attesterApi = defineRoutes({
  view: {
    method: 'GET',
    path: '/inxt/witness',
    summary: 'Signs what the edge has read from its own endpoints. It refuses while these fail or lag.',
    caller: 'anybody',
    rate: { perS: 50, burst: 250 },
    query: v.object({
      nonce: about(text(32), 'Random text that the signature covers.'),
      key: about(v.optional(text(256)), 'Key of a name in the P-Grid.'),
      block: about(
        v.optional(v.pipe(numberParameter(0, Number.MAX_SAFE_INTEGER), v.integer())),
        'Number of the block to attest.',
      ),
    }),
    response: v.object({ ...chainView.entries, signature: about(text(86), 'Ed25519, in base64url.') }),
  },
  digests: {
    method: 'GET',
    path: '/inxt/witness/digests',
    summary: 'Returns a digest for each of the 256 buckets of names.',
    caller: 'anybody',
    rate: { perS: 5, burst: 50 },
    response: v.object({ digests: v.pipe(v.array(digest), v.length(bucketCount)) }),
  },
  bucket: {
    method: 'GET',
    path: '/inxt/witness/names',
    summary: 'Lists the names of a bucket, each with a digest of its record.',
    caller: 'anybody',
    rate: { perS: 20, burst: 100 },
    query: v.object({ bucket: v.pipe(numberParameter(0, bucketCount - 1), v.integer()) }),
    response: v.object({
      names: v.pipe(v.array(v.object({ label: text(63), digest })), v.maxLength(bucketNamesMax)),
    }),
  },
})
