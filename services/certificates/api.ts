// The routes at which an administrator of a private network replaces the TLS keys that a removed server had.

import * as v from 'valibot'
import { defineRoutes } from '../../base/api/route.ts'
import { about, hex, type Infer, wholeNumber } from '../../base/schema.ts'

const ids = v.array(hex(16))

const tlsKeys = v.object({
  authority: v.picklist(['acme', 'local', 'none']),
  removalBlock: about(
    wholeNumber,
    'The newest removal for which this edge has marked its exposed keys, or 0.',
  ),
  keys: v.array(
    v.object({
      id: about(hex(16), 'The start of the SHA-256 hash of the certificate chain.'),
      host: v.string(),
      state: v.picklist(['unmarked', 'exposed', 'revoked']),
      isInUse: v.boolean(),
      failure: about(v.optional(v.string()), 'Why the last replacement or revocation failed.'),
    }),
  ),
})

const replacement = v.object({
  removalBlock: wholeNumber,
  exposed: about(ids, 'Keys to mark and replace.'),
  unused: about(ids, 'Exposed keys that no edge uses any more. Their certificates are revoked.'),
})

export const tlsKeyApi = defineRoutes({
  list: {
    method: 'GET',
    path: '/inxt/tls-keys',
    summary: 'Lists the certificates of this edge, without their keys. Only administrators may call it.',
    caller: 'member',
    rate: { perS: 5, burst: 20 },
    response: tlsKeys,
  },
  replace: {
    method: 'POST',
    path: '/inxt/tls-keys',
    summary: 'Replaces and revokes certificates for up to 20 seconds. Only administrators may call it.',
    caller: 'member',
    rate: { perS: 5, burst: 20 },
    bytesMax: 1024 * 1024,
    body: replacement,
    response: tlsKeys,
  },
})

export type TlsKeys = Infer<typeof tlsKeys>
export type TlsReplacement = Infer<typeof replacement>
