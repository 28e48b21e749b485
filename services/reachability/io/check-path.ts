// Makes one check of ../site-checks.ts through this edge's pipeline. No HTTP server sees the request, so it is not part
// of a site's traffic.

import { type Clock, realClock } from '../../../base/io/clock.ts'
import { standInAddress } from '../../../base/pages/own-requests.ts'
import { maintenanceField } from '../../../base/pages/page-failure.ts'
import { type PageTransport, visitPage } from '../../../base/pages/visit-page.ts'
import { noBody } from '../../../edge/semantics/body.ts'
import { type Handler, hasField } from '../../../edge/semantics/message.ts'
import { pageResponseOf } from '../../../edge/semantics/page-response.ts'
import type { CheckOutcome, PathCheck } from '../../../overlay/health/failing-paths.ts'

export const checkTimeoutMs = 8000
/** Timer lag at which this edge is too busy to call a response late. */
const busyMs = 1000

export async function checkPath(
  ingress: Handler,
  { host, target, kind }: PathCheck,
  clock: Clock = realClock,
): Promise<CheckOutcome> {
  let isAtOwnLimit = false
  const send: PageTransport = async ({ path, signal }) => {
    const response = await ingress({
      method: kind === 'origin' ? 'HEAD' : 'GET',
      target: path,
      version: '1.1',
      secure: true,
      fields: [
        ['Host', host],
        ['User-Agent', 'inxt-probe'],
      ],
      body: noBody,
      // The rules of the site must see the same address at all edges that are compared.
      client: standInAddress,
      receivedAt: Date.now(),
      signal,
      check: kind,
      isForFiles: kind === 'origin',
    })
    // A visitor can exhaust this edge's limits for functions.
    isAtOwnLimit = response.failure !== undefined && hasField(response.fields, 'retry-after')
    return pageResponseOf(response)
  }
  const dueAt = clock.now() + checkTimeoutMs
  const page = { host, path: target, isSecure: true }
  const { failure, status, headers } = await visitPage(send, page, {
    totalMs: checkTimeoutMs,
    after: clock.after,
  })
  if (status === 429 || maintenanceField in headers || isAtOwnLimit || clock.now() - dueAt >= busyMs)
    return 'unclear'
  if (status === 503) return 'unavailable'
  // The path at an origin need not be a page that works, and the origin need not know HEAD.
  if (kind === 'origin' && status !== null) return status === 502 || status === 504 ? 'fails' : 'works'
  return failure === undefined ? 'works' : 'fails'
}
