// The HTTP interface of the dashboard, on loopback:
//
//   GET /                          the page; its other files have their names
//   GET /network                   the edges in short
//   GET /why?name=&client=         which edges DNS names for a client
//   GET /site?name=                the versions of a site, and who stores the live one
//   GET /sites?owner=              the sites that an account may publish
//   GET /publications?names=       when each of these sites was last published
//   GET /domain?name=&owner=       what is missing until a domain shows a site
//   GET /account?address=          balance and bills of an owner; without an address that of the wallet
//   GET /spending.csv?address=     the bills for a spreadsheet
//   GET /earnings?edge=            what an edge collected
//   GET /receipts?day=&site=&service=&address=  what is behind one row of either; or `edge` in place of `address`
//
// Everything else needs a sign-in (visitor-api.ts).

import { utf8 } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { spendingCsv } from '../../client/dashboard/payment-sums.ts'
import type { Network } from '../../client/network-profile.ts'
import { isFromOtherPage } from '../../edge/cross-origin-check.ts'
import { errorJson, faultJson, json } from '../../edge/json-response.ts'
import {
  bytesResponse,
  fieldValue,
  type Handler,
  type IngressRequest,
  type IngressResponse,
} from '../../edge/semantics/message.ts'
import type { DashboardOptions } from './dashboard-options.ts'
import { NetworkAnswers } from './network-api.ts'
import { fileFields, fileResponse, type PageFiles } from './page-files.ts'
import { createPaymentAnswers } from './payments-api.ts'
import { VisitorRoutes } from './visitor-api.ts'

export interface Dashboard extends AsyncDisposable {
  readonly handler: Handler
}

export function createDashboard(
  findNetwork: () => Promise<Network>,
  options: DashboardOptions,
  files: PageFiles,
): Dashboard {
  const network = new NetworkAnswers(findNetwork, options)
  const payments = createPaymentAnswers(options)
  const visitor = new VisitorRoutes(findNetwork, options, () => payments.forget())

  type Read = (query: URLSearchParams, now: number) => Promise<unknown>
  const reads: Readonly<Record<string, Read>> = {
    '/network': (_, now) => network.edges(now),
    '/why': query => network.why(query),
    '/site': query => network.site(query.get('name') ?? ''),
    '/sites': query => network.sitesOf(query.get('owner') ?? ''),
    '/publications': query => network.publications(query.get('names')?.split(',') ?? []),
    '/domain': query => network.domain(query.get('name') ?? '', query.get('owner') ?? ''),
    '/account': (query, now) => payments.account(query.get('address'), now),
    '/earnings': (query, now) => payments.earnings(query.get('edge') ?? '', now),
    '/receipts': (query, now) => payments.receipts(query, now),
  }

  const handle = async (request: IngressRequest): Promise<IngressResponse> => {
    const { method, target, receivedAt: now } = request
    const url = new URL(target, 'http://localhost')
    const { pathname, searchParams } = url
    if (method === 'GET' || method === 'HEAD') {
      const file = fileResponse(files, pathname, fieldValue(request.fields, 'accept-encoding'))
      if (file !== undefined) return file
      if (Object.hasOwn(reads, pathname)) return json(200, await reads[pathname]!(searchParams, now))
      if (pathname === '/spending.csv') {
        const { spending } = await payments.account(searchParams.get('address'), now)
        const type = ['Content-Type', 'text/csv; charset=utf-8'] as const
        return bytesResponse(200, [type, ...fileFields], utf8(spendingCsv(spending)))
      }
    }
    return visitor.answer(request, url)
  }

  const handler: Handler = async request => {
    const response = isFromOtherPage(request.fields)
      ? errorJson(403, {
          what: 'only the page of the dashboard may ask',
          meaning: 'The request was not carried out.',
          hint: 'Open the address that `inxt dashboard` prints.',
        })
      : await handle(request).catch(error => {
          if (isFault(error)) return faultJson(error)
          throw error
        })
    if (response.sizeBytes === undefined) return response
    return { ...response, fields: [...response.fields, ['Content-Length', String(response.sizeBytes)]] }
  }
  return { handler, [Symbol.asyncDispose]: () => visitor[Symbol.asyncDispose]() }
}
