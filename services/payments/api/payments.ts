// The routes for payments: the statements behind the bills of an edge, its prices, and the reports and vouchers for the
// contract of release 0.2.0.

import * as v from 'valibot'
import { defineRoutes, numberParameter } from '../../../base/api/route.ts'
import { about, hex, type Infer, recordOf, wholeNumber } from '../../../base/schema.ts'
import { textToSign } from '../../../base/signed-texts.ts'

/** Reason given by routes that refuse what they still answered in release 0.2.0. */
export const privateUse =
  'The usage of a site is private on this network. Its owner reads it with `inxt account review`, and ' +
  'the operator of an edge with `inxt earnings show`.'

const reports = about(v.array(v.unknown()), 'Signed reports.')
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

const voucher = v.object({
  entry: about(wholeNumber, 'The number of the entry of the edge in the registry.'),
  payee: about(hex(20), 'The payout address of that entry.'),
  start: about(wholeNumber, 'The start of the usage, in seconds since 1970.'),
  end: wholeNumber,
  bills: v.pipe(
    v.array(
      v.object({ payer: hex(20), amount: about(v.pipe(v.string(), v.regex(/^\d{1,28}$/)), 'INXT wei.') }),
    ),
    v.maxLength(500),
  ),
})

export type Voucher = Infer<typeof voucher>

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
    summary:
      'Returns the signed prices of this edge, or the reports of all edges while a network takes vouchers.',
    caller: 'page',
    rate: { perS: 10, burst: 100 },
    query: v.object({
      from: about(second, 'The period begins at this time or later, in seconds since 1970.'),
      until: about(second, 'The period begins before this time.'),
    }),
    response: v.object({
      reports,
      next: about(v.nullable(wholeNumber), 'The `from` of the next page, or null.'),
      withheld: about(v.optional(v.string()), 'Why the reports list no usage.'),
    }),
  },
  sendReports: {
    method: 'POST',
    path: '/inxt/usage-reports',
    summary:
      'Delivers reports. Once the contract of release 0.2.0 is replaced, the edge keeps only their prices.',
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
    summary: 'Signs a voucher for all that is due to another edge, while the contract of release 0.2.0 pays.',
    caller: 'anybody',
    refusal: 'payment/refused',
    rate: { perS: 1, burst: 100 },
    bytesMax: 64 * 1024,
    body: v.object({ peerKey: hex(32), voucher }),
    response: v.object({ signature: hex(65) }),
  },
})
