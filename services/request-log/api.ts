// The routes that follow, search and export the requests of a site.

import * as v from 'valibot'
import { defineRoutes, numberParameter, type ResponseOf } from '../../base/api/route.ts'
import { parseIpNetwork } from '../../base/ip-address.ts'
import { about, type Infer, nonNegative, wholeNumber } from '../../base/schema.ts'

const optionalText = (description: string) => about(v.optional(v.string()), description)
const optionalNumber = v.optional(numberParameter(0, Number.MAX_SAFE_INTEGER))

const loggedRequest = v.object({
  at: v.pipe(nonNegative, v.maxValue(8.64e15)),
  client: v.string(),
  method: v.string(),
  url: about(v.string(), 'The URL without its query.'),
  status: about(
    wholeNumber,
    '499 if the client left before the response; 502, 504 or 508 for a cut, hanging or looping page.',
  ),
  cache: about(v.string(), 'hit, miss, revalidated, stale or bypass for an origin; file, function or edge.'),
  ms: about(nonNegative, 'The time until the response began.'),
  bytes: about(v.nullable(wholeNumber), 'The size of the body, if it was known in advance.'),
  id: optionalText('The value of `X-Inxt-Request-Id` in the response.'),
  country: v.optional(v.string()),
  agent: optionalText('The beginning of User-Agent.'),
  referrer: optionalText('Referer, without its query.'),
  rule: optionalText('The rule that decided.'),
  origin: optionalText('The origin server or shield that was tried last.'),
  originMs: about(v.optional(nonNegative), 'The time until the response of the origin began.'),
  edgesMs: about(v.optional(nonNegative), 'The time on the way to a shield or home edge, and back.'),
  totalMs: about(v.optional(nonNegative), 'The time until the response ended.'),
  reason: optionalText('Why the request failed or was refused.'),
  count: about(v.optional(wholeNumber), 'The number of requests that a sampled line stands for.'),
})

export const requestFilter = v.object({
  id: v.optional(v.pipe(v.string(), v.regex(/^[0-9a-f]{16}$/, 'must be the 16 characters of a request id'))),
  client: v.optional(
    v.pipe(
      v.string(),
      v.check(text => parseIpNetwork(text) !== undefined, 'must be an IP address or a network'),
    ),
  ),
  status: v.optional(v.pipe(v.string(), v.regex(/^[1-5](\d\d|xx)$/, 'must be a status such as 404 or 5xx'))),
  path: about(v.optional(v.pipe(v.string(), v.regex(/^\//, 'must begin with "/"'))), 'A prefix of the path.'),
  country: v.optional(v.pipe(v.string(), v.regex(/^[a-z]{2}$/i, 'must be two letters, such as BR'))),
})

const slowerThanMs = about(optionalNumber, 'A time that `ms` must exceed.')

export const searchLimits = { linesDefault: 100, linesMax: 5000 } as const

const ranking = v.array(v.object({ value: v.string(), count: wholeNumber, country: v.optional(v.string()) }))

const summary = v.object({
  isOn: about(v.boolean(), 'Whether the edge stores requests.'),
  beginsAt: about(v.optional(loggedRequest.entries.at), 'Earlier requests of the period may be missing.'),
  total: about(wholeNumber, 'The number of matching requests, estimated if they were sampled.'),
  isSampled: v.boolean(),
  top: v.object({ clients: ranking, agents: ranking, paths: ranking }),
})

const addresses = about(
  v.optional(v.picklist(['short', 'full']), 'short'),
  'Short addresses have 24 bits of IPv4, and 48 bits of IPv6. Top clients are never shortened.',
)

export const requestLogApi = defineRoutes({
  requests: {
    method: 'GET',
    path: '/inxt/requests/<name>',
    summary:
      'Returns the requests for a site at this edge: past ones with `sinceMs`, or else those since the previous ' +
      'call, which must be at most 15 s ago.',
    caller: 'publisher',
    action: 'logs',
    query: v.object({
      after: about(
        optionalNumber,
        'The value of `last` in the previous response. Without it, no earlier request is returned.',
      ),
      addresses,
      sinceMs: about(optionalNumber, 'The age of the oldest request. The parameters below need it.'),
      untilMs: about(optionalNumber, 'The age of the newest request.'),
      limit: about(v.optional(numberParameter(0, searchLimits.linesMax)), 'The number of newest lines.'),
      slowerThanMs,
      ...requestFilter.entries,
    }),
    response: v.object({
      last: wholeNumber,
      dropped: about(wholeNumber, 'The number of requests that did not fit into the buffer of the edge.'),
      requests: v.array(loggedRequest),
      summary: about(v.optional(summary), 'Only with `sinceMs`.'),
    }),
  },
  exportRequests: {
    method: 'GET',
    path: '/inxt/request-export/<name>',
    summary: 'Returns a page of all stored requests for a site at this edge, beginning with the oldest.',
    caller: 'publisher',
    action: 'logs',
    query: v.object({
      cursor: about(
        v.optional(v.pipe(v.string(), v.regex(/^\d{1,15}(-\d{1,15}){4}$/, 'must be a value of `next`'))),
        'The value of `next` in the previous page. It fixes the period; repeat the other parameters.',
      ),
      addresses,
      sinceMs: about(optionalNumber, 'The age of the oldest request. Without it, there is no limit.'),
      untilMs: about(optionalNumber, 'The age of the newest request.'),
      slowerThanMs,
      ...requestFilter.entries,
    }),
    response: v.object({
      ...v.pick(summary, ['isOn', 'beginsAt', 'isSampled']).entries,
      hasGap: about(v.boolean(), 'Whether lines were lost after the first exported one.'),
      requests: v.array(loggedRequest),
      next: about(v.optional(v.pipe(v.string(), v.maxLength(200))), 'Missing on the last page.'),
    }),
  },
})

export type RequestLogResponse = ResponseOf<typeof requestLogApi.requests>
export type ExportedPage = ResponseOf<typeof requestLogApi.exportRequests>
export type LoggedRequest = Infer<typeof loggedRequest>
export type RequestFilter = Infer<typeof requestFilter> & { readonly slowerThanMs?: number | undefined }
export type RequestSummary = Infer<typeof summary>
