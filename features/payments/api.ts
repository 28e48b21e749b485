// The routes for payments: the statements behind the bills of an edge, and its prices.

import * as v from 'valibot'
import { defineRoutes, numberParameter } from '../../base/api/route.ts'
import { about, hex, recordOf, wholeNumber } from '../../base/schema.ts'
import { textToSign } from '../../base/signed-texts.ts'

/** Why a public answer lists no usage. */
export const privateUse =
  'The usage of a site is private on this network. Its owner reads it with `inxt account review`, and ' +
  'the operator of an edge with `inxt earnings show`.'

const second = v.optional(numberParameter(0, Number.MAX_SAFE_INTEGER), '0')
const word = v.pipe(v.string(), v.regex(/^[a-z0-9-]{1,63}$/))

const periodUse = v.object({
  payer: hex(20),
  start: about(wholeNumber, 'The start of the period, in seconds since 1970.'),
  prices: about(recordOf(word, v.pipe(v.string(), v.regex(/^\d{1,30}$/))), 'INXT wei in decimal digits.'),
  availablePeriods: about(
    v.pipe(wholeNumber, v.maxValue(28)),
    'How many of the last 28 periods the edge served in.',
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

/** Returns the text that an account signs to read statements. Valid only on a channel opened by `holder`. */
export function statementText(network: string, holder: string): string {
  return textToSign('INXT statements of use', { network, holder })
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
      next: about(v.nullable(place), 'The `next` of the previous page, or null.'),
    }),
    response: v.object({
      periods: v.array(periodUse),
      next: about(v.nullable(place), 'Null on the last page.'),
    }),
  },
  reports: {
    method: 'GET',
    path: '/inxt/usage-reports',
    summary: 'Returns the signed prices of this edge.',
    caller: 'page',
    rate: { perS: 10, burst: 100 },
    query: v.object({
      from: about(second, 'The period begins at this time or later, in seconds since 1970.'),
      until: about(second, 'The period begins before this time.'),
    }),
    response: v.object({
      reports: about(v.array(v.unknown()), 'Signed reports.'),
      withheld: about(v.optional(v.string()), 'Why the reports list no usage.'),
    }),
  },
})
