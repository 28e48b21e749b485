// Makes one check of overlay/health/path-checks.ts through this edge's pipeline. No HTTP server sees the request, so it
// is not part of a site's traffic.

import { randomUUID } from 'node:crypto'
import { Fault } from '../../../base/fault.ts'
import { type Clock, realClock } from '../../../base/io/clock.ts'
import { discard, noBody } from '../../../edge/semantics/body.ts'
import { type Handler, hasField, type IngressResponse } from '../../../edge/semantics/message.ts'
import type { CheckOutcome } from '../../../overlay/health/failing-paths.ts'
import type { PathCheck } from '../../../overlay/health/path-checks.ts'

export const checkTimeoutMs = 8000
/** Timer lag at which this edge is too busy to call a response late. */
const busyMs = 1000

/** Rules of the site see the address `client`. It must be the same at all edges that are compared. */
export async function checkPath(
  ingress: Handler,
  { host, target, kind }: PathCheck,
  client: string,
  clock: Clock = realClock,
): Promise<CheckOutcome> {
  const ended = new AbortController()
  const timeout = Promise.withResolvers<CheckOutcome>()
  const dueAt = clock.now() + checkTimeoutMs
  const cancel = clock.after(checkTimeoutMs, () =>
    timeout.resolve(clock.now() - dueAt < busyMs ? 'fails' : 'unclear'),
  )
  const request = async (): Promise<CheckOutcome> => {
    const response = await ingress({
      method: kind === 'origin' ? 'HEAD' : 'GET',
      target,
      version: '1.1',
      secure: true,
      fields: [
        ['Host', host],
        ['User-Agent', 'inxt-probe'],
      ],
      body: noBody,
      client,
      receivedAt: Date.now(),
      signal: ended.signal,
      check: kind,
      checkNonce: randomUUID(),
      isForFiles: kind === 'origin',
    })
    discard(response.body)
    return outcomeOf(response, kind)
  }
  try {
    return await Promise.race([request(), timeout.promise])
  } finally {
    cancel()
    ended.abort(new Fault('net/unreachable', 'the check has ended'))
  }
}

function outcomeOf({ status, fields, failure }: IngressResponse, kind: PathCheck['kind']): CheckOutcome {
  if (status === 429 || hasField(fields, 'x-inxt-maintenance')) return 'unclear'
  // This edge's own limits for functions, which a visitor can exhaust.
  if (status === 503 && failure !== undefined && hasField(fields, 'retry-after')) return 'unclear'
  if (status === 503) return 'unavailable'
  // The folder at an origin need not be a page that works, and the origin need not know HEAD.
  if (kind === 'origin') return status === 502 || status === 504 ? 'fails' : 'works'
  return status >= 500 ? 'fails' : 'works'
}
