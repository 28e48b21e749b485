// The route at which an administrator of a private network gets the DNSSEC keys that the team keeps.

import * as v from 'valibot'
import { defineRoutes } from '../../../base/api/route.ts'
import { about, hex } from '../../../base/schema.ts'

export const zoneKeyApi = defineRoutes({
  read: {
    method: 'POST',
    path: '/inxt/zone-keys',
    summary: 'Returns the private DNSSEC keys of a domain. Only administrators may call it.',
    caller: 'member',
    rate: { perS: 20, burst: 100 },
    bytesMax: 1024,
    body: v.object({
      domain: v.pipe(v.string(), v.maxLength(253)),
      owner: about(hex(20), 'The account that claimed the domain.'),
    }),
    response: v.object({
      keys: about(
        v.array(v.object({ id: v.string(), secret: v.string() })),
        'The keys that this edge has: the data of the DNSKEY record, and the private key in base64.',
      ),
    }),
  },
})
