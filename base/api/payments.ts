// The routes for payments: the usage reports that edges sign, and the approval of vouchers.

import * as v from 'valibot'
import { about, hex, wholeNumber } from '../schema.ts'
import { defineRoutes, numberParameter, type ResponseOf } from './route.ts'

/** Each report is checked alone, so that an invalid one does not spoil the list. */
const reports = about(v.array(v.unknown()), 'Signed usage reports.')
/** These fields identify a report, so that a known one is not checked again. */
export const reportKey = v.object({ start: wholeNumber, peerKey: v.string() })

const second = v.optional(numberParameter(0, Number.MAX_SAFE_INTEGER), '0')

const bill = v.object({
  payer: hex(20),
  amount: about(
    v.pipe(
      v.string(),
      v.regex(/^\d{1,28}$/),
      v.transform(text => BigInt(text)),
    ),
    'INXT wei in decimal digits.',
  ),
})

export const paymentApi = defineRoutes({
  reports: {
    method: 'GET',
    path: '/inxt/usage-reports',
    summary: 'Returns a page of about 1 MiB of the usage reports of all edges, oldest period first.',
    caller: 'page',
    rate: { perS: 10, burst: 100 },
    query: v.object({
      from: about(second, 'The periods begin at this time or later, in seconds since 1970.'),
      until: about(second, 'The periods begin before this time.'),
      after: about(
        v.optional(v.string()),
        'It is empty for the first page. Without it, a page has whole periods, and a period above 15 MiB is refused.',
      ),
    }),
    response: v.object({
      reports,
      next: about(v.nullable(wholeNumber), 'The `from` of the next page. It is null on the last page.'),
      after: about(v.optional(v.string()), 'The `after` of the next page.'),
    }),
  },
  sendReports: {
    method: 'POST',
    path: '/inxt/usage-reports',
    summary: 'Delivers usage reports. The edge stores those that a registered edge has signed.',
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
      'Signs a voucher if the edge asks for it, and the usage reports show that it earned the amounts.',
    caller: 'anybody',
    refusal: 'payment/refused',
    rate: { perS: 10, burst: 50 },
    bytesMax: 64 * 1024,
    body: v.object({
      peerKey: about(hex(32), 'The edge that is to be paid.'),
      voucher: v.object({
        entry: about(wholeNumber, 'The entry of that edge in the payments contract.'),
        payee: hex(20),
        start: about(wholeNumber, 'Seconds since 1970.'),
        end: wholeNumber,
        bills: v.pipe(v.array(bill), v.minLength(1), v.maxLength(500)),
      }),
      signature: about(
        v.optional(hex(65)),
        'The owner or the operator key of the edge signs the request (EIP-191). It is refused without a signature.',
      ),
    }),
    response: v.object({ signature: hex(65) }),
  },
})

export type UsageReportsResponse = ResponseOf<typeof paymentApi.reports>
