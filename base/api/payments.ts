// The routes for payments: the statements behind the bills of an edge, and its prices.

import * as v from 'valibot'
import { about, hex, recordOf, wholeNumber } from '../schema.ts'
import { defineRoutes, numberParameter } from './route.ts'

const reports = about(v.array(v.unknown()), 'Signed reports.')
const second = v.optional(numberParameter(0, Number.MAX_SAFE_INTEGER), '0')
const word = v.pipe(v.string(), v.regex(/^[a-z0-9-]{1,63}$/))

const periodUse = v.object({
  payer: hex(20),
  start: about(wholeNumber, 'The period begins at this time, in seconds since 1970.'),
  prices: about(recordOf(word, v.pipe(v.string(), v.regex(/^\d{1,30}$/))), 'INXT wei in decimal digits.'),
  availablePeriods: about(
    v.pipe(wholeNumber, v.maxValue(28)),
    'The edge served in so many of the last 28 periods.',
  ),
  uses: v.array(
    v.object({
      site: word,
      service: word,
      unit: word,
      amount: wholeNumber,
      isAccepted: about(v.boolean(), 'The edge has seen that the owner accepted the name.'),
    }),
  ),
})

const place = v.object({ payer: hex(20), start: wholeNumber })

/** An account signs this text to read statements. It is valid only on a channel that `holder` has opened. */
export function statementText(network: string, holder: string): string {
  return `INXT statements of use\nnetwork: ${network}\nholder: ${holder}`
}

export const paymentApi = defineRoutes({
  statement: {
    method: 'POST',
    path: '/inxt/statement',
    summary: 'Returns a page of what the sites of the account used of this edge, by period.',
    caller: 'account',
    refusal: 'payment/refused',
    rate: { perS: 10, burst: 100 },
    bytesMax: 1024,
    body: v.object({
      from: about(wholeNumber, 'The periods begin at this time or later, in seconds since 1970.'),
      hasAllPayers: about(
        v.boolean(),
        'The owner and the operator key of the edge may ask for all accounts.',
      ),
      next: about(v.nullable(place), 'The `next` of the page before, or null.'),
    }),
    response: v.object({
      periods: v.array(periodUse),
      next: about(v.nullable(place), 'It is null on the last page.'),
    }),
  },
  reports: {
    method: 'GET',
    path: '/inxt/usage-reports',
    summary: 'Returns the prices of this edge, as a signed report of the last period that lists no use.',
    caller: 'page',
    rate: { perS: 10, burst: 100 },
    query: v.object({
      from: about(second, 'The period begins at this time or later, in seconds since 1970.'),
      until: about(second, 'The period begins before this time.'),
      after: about(
        v.optional(v.string()),
        'Edges of release 42b76520 return the reports of all edges in pages.',
      ),
    }),
    response: v.object({ reports, next: v.nullable(wholeNumber), after: v.optional(v.string()) }),
  },
  sendReports: {
    method: 'POST',
    path: '/inxt/usage-reports',
    summary: 'Delivers reports of edges of release 42b76520. The edge keeps only their prices.',
    caller: 'anybody',
    refusal: 'payment/refused',
    rate: { perS: 20, burst: 200 },
    bytesMax: 8 * 1024 * 1024,
    body: v.object({ reports }),
    response: v.object({}),
  },
  voucher: {
    method: 'POST',
    path: '/inxt/vouchers',
    summary:
      'Tells `inxt earnings claim` of release 42b76520 that this edge approves no vouchers, and what to do.',
    caller: 'anybody',
    refusal: 'payment/refused',
    bytesMax: 64 * 1024,
    response: v.object({}),
  },
})
