// The DNS queries that an edge has counted for each domain.

import * as v from 'valibot'
import { defineRoutes, numberParameter, type ResponseOf } from '../../../base/api/route.ts'
import { about, type Infer, wholeNumber } from '../../../base/schema.ts'
import { detailDaysMax } from './usage.ts'

/** An edge returns this many of the most asked names, and as many missing ones. */
export const listedNamesMax = 200
/** Only escapes make the text of a name longer. Such a name is counted, but not listed. */
export const nameCharsMax = 255

const days = v.optional(v.pipe(numberParameter(1, detailDaysMax), v.integer()), '30')
const mnemonic = v.pipe(v.string(), v.regex(/^[A-Z][A-Z0-9-]{0,19}$/, 'must be a type or a response code'))
const name = about(
  v.pipe(v.string(), v.maxLength(nameCharsMax), v.regex(/^[\w*\\][\w*/\\.-]*$/, 'must be an escaped name')),
  'In lower case. Unusual octets are escaped as in zone files, such as `\\032` for a space.',
)

const totals = v.object({
  queries: wholeNumber,
  missing: about(wholeNumber, 'Queries for a missing name or record.'),
})

const countsBy = v.array(v.object({ value: mnemonic, queries: wholeNumber }))

export const queriesApi = defineRoutes({
  totals: {
    method: 'GET',
    path: '/inxt/queries',
    summary: 'Returns the number of DNS queries for each domain whose statistics the caller may read.',
    caller: 'member',
    rate: { perS: 1, burst: 30 },
    query: v.object({ days }),
    response: v.object({
      domains: v.array(v.object({ domain: v.pipe(v.string(), v.regex(/^\w[\w/.-]*$/)), ...totals.entries })),
    }),
  },
  ofDomain: {
    method: 'GET',
    path: '/inxt/queries/details',
    summary: 'Returns the DNS queries for a domain by day, type, response code and name.',
    caller: 'member',
    rate: { perS: 10, burst: 100 },
    query: v.object({ domain: v.pipe(v.string(), v.maxLength(253)), days }),
    response: v.object({
      days: v.array(
        v.object({
          day: about(v.pipe(v.string(), v.isoDate()), 'A day in UTC. Days without queries are left out.'),
          ...totals.entries,
          checks: about(wholeNumber, 'Queries of edges and commands, which are in no other figure.'),
          types: countsBy,
          responseCodes: countsBy,
        }),
      ),
      names: v.array(v.object({ name, queries: wholeNumber })),
      missingNames: v.array(
        v.object({
          name,
          type: mnemonic,
          exists: about(v.boolean(), 'True if the name exists, but has no record of the type.'),
          queries: wholeNumber,
        }),
      ),
    }),
  },
})

export type QueryTotals = Infer<typeof totals>
export type QueriesResponse = ResponseOf<typeof queriesApi.ofDomain>
