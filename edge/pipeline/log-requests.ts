// Reports the requests of a site while its owner follows them (`inxt logs --requests`).

import { probePath } from '../../base/api/edge.ts'
import { andThen } from '../../base/concurrency/maybe-promise.ts'
import type { IngressStep } from '../request-context.ts'
import { type IngressRequest, type IngressResponse, withChanges } from '../semantics/message.ts'
import { withoutLinkToken } from '../sites/version-hosts.ts'
import { probeNumberOf } from './page-probes.ts'

export interface RequestLog {
  /** Whether anybody follows any site. */
  readonly isFollowed: boolean
  /** Returns the function that takes the response, or undefined if nobody follows the site of this request. */
  begin(request: IngressRequest): ((response: IngressResponse) => void) | undefined
}

export function logRequests(log: RequestLog | undefined): IngressStep {
  return (context, next) => {
    const { request } = context
    if (!log?.isFollowed || request.isForFiles || request.target.startsWith(`${probePath}?`))
      return next(context)
    if (probeNumberOf(request) !== undefined) return next(context)
    const end = log.begin(withChanges(request, { target: withoutLinkToken(request.target) }))
    if (end === undefined) return next(context)
    return andThen(next(context), response => {
      end(response)
      return response
    })
  }
}
