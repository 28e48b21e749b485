// The route for the delegation and the DNSSEC state of many domains.

import * as v from 'valibot'
import { defineRoutes } from '../../../base/api/route.ts'
import { about, hex, type Infer } from '../../../base/schema.ts'

export const statesPerRequestMax = 500

const domainState = v.object({
  domain: v.string(),
  owner: hex(20),
  isServed: about(v.boolean(), 'Whether the edge answers for the domain, also before its delegation.'),
  delegation: about(
    v.picklist(['edges', 'elsewhere', 'undelegated', 'unclear']),
    'Where the parent zone sends resolvers. `unclear` also stands for a domain that was not looked up yet.',
  ),
  isLost: about(
    v.optional(v.boolean()),
    'Whether an added domain was delegated to the edges, and no longer is.',
  ),
  dnssec: about(
    v.picklist(['unsigned', 'secure', 'island', 'bogus', 'unclear']),
    'An `island` is signed without a DS record. In a `bogus` zone, no DS record matches a key at the edges.',
  ),
  isSigned: about(
    v.optional(v.boolean()),
    'Whether the served zone has keys, even if `dnssec` is `unclear`.',
  ),
  needsKeyFolder: about(
    v.optional(v.boolean()),
    'Whether the edges sign the zone, and do not keep its key-signing key.',
  ),
  hosts: about(v.array(v.string()), 'The name servers in the parent zone, if the edge has kept them.'),
  servers: about(
    v.array(v.object({ host: v.string(), addresses: v.array(v.string()) })),
    'The name servers to enter. Only those below the domain need their addresses (glue).',
  ),
  parent: about(v.optional(v.string()), 'The zone at the same edges that delegates the domain by itself.'),
  sites: about(
    v.optional(v.array(v.string())),
    'The sites that its hosts show, if the edge serves it and the caller may read its records.',
  ),
  awaitingCertificate: about(
    v.optional(v.array(v.string())),
    'The hosts whose first certificate a private network has yet to get, if the caller may read the records.',
  ),
  problem: about(v.optional(v.string()), 'What is wrong, as a phrase that follows the name of the domain.'),
})

export type DomainState = Infer<typeof domainState>

export const domainStateApi = defineRoutes({
  states: {
    method: 'POST',
    path: '/inxt/domain-states',
    summary: 'Returns the delegation and the DNSSEC state of the named domains, as the edge last saw them.',
    caller: 'anybody',
    needsKey: true,
    rate: { perS: 2, burst: 40 },
    bytesMax: 400 * statesPerRequestMax,
    body: v.object({
      claims: v.pipe(
        v.array(v.object({ domain: v.pipe(v.string(), v.maxLength(253)), owner: hex(20) })),
        v.maxLength(statesPerRequestMax),
      ),
    }),
    response: v.object({ states: about(v.array(domainState), 'Unknown claims are left out.') }),
  },
})
