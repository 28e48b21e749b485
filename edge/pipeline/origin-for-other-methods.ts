// Forwards requests that no file can answer (POST, PUT, preflights …) to the origin named by the site's rules.
//
// GET and HEAD are handled later in `fileOrRedirect`, where a file takes precedence over an unforced rule. For other
// methods the first matching rule applies, forced or not.

import type { OriginPull } from '../proxy/origin-pull.ts'
import { type IngressStep, requestedAddress, required } from '../request-context.ts'
import { emptyResponse, fieldValue } from '../semantics/message.ts'
import { firstOutcome } from '../sites/redirects.ts'
import { startPageOf } from '../sites/start-page.ts'

export function originForOtherMethods(pull: OriginPull): IngressStep {
  return (context, next) => {
    const { method, fields, check } = context.request
    const { redirects } = required(context, 'rules')
    if (check === 'origin') {
      // The path may take only POST, or need a password, so it does not reach the origin.
      const address = requestedAddress(context)
      const outcome = firstOutcome(redirects, address)
      if (outcome?.kind !== 'origin') return emptyResponse(204, [])
      const { rule } = (redirects.find(address, true) ?? redirects.find(address, false))!
      return pull(context, { ...outcome, path: startPageOf(rule) ?? '/' })
    }
    if (method === 'GET' || method === 'HEAD' || redirects.origins.length === 0) return next(context)
    // RFC 9110 §7.6.2: the request is about this hop.
    if (method === 'OPTIONS' && fieldValue(fields, 'max-forwards') === '0') return next(context)
    const outcome = firstOutcome(redirects, requestedAddress(context))
    return outcome?.kind === 'origin' ? pull(context, outcome) : next(context)
  }
}
