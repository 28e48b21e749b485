// Sends the requests that fill the cache to the shield of an origin: the one edge that fetches from it for all.
//
// The shield gets the visitor's request, and applies the site's rules itself. Request and response name the version of
// the site. If the shield declines, dies or cannot connect, this edge contacts the origin directly. A request that the
// origin has failed to answer is not sent again.

import { freshnessOf, noHeuristic } from '../cache/response-age.ts'
import { isOffered } from '../cache/storable.ts'
import { failed, originRequest, responseFrom } from '../pipeline/forward-to-origin.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import { discard } from '../semantics/body.ts'
import {
  emptyResponse,
  fieldValue,
  type IngressRequest,
  type IngressResponse,
  isNamed,
  withChanges,
} from '../semantics/message.ts'
import { type Origin, shieldField, wasSent } from './origin-messages.ts'

/** Returns undefined if this edge is the shield, or if there is none. */
export type FindShield = () => Promise<Origin | undefined>

export function throughShield(find: FindShield, name: string): IngressStep {
  return async (context, next) => {
    const { request, isShared } = context
    const shield = isShared && !request.isFromEdge ? await find() : undefined
    if (shield === undefined) return next(context)
    const visit = { ...context, request: withChanges(request, { target: request.proxied!.publicTarget }) }
    const { root } = required(context, 'site')
    const sent = await originRequest(visit, { name, passesHost: true })
    const outcome = await shield.request(withChanges(sent, { fields: [...sent.fields, [shieldField, root]] }))
    if ('failure' in outcome) return outcome.failure === 'silent' ? failed(request, outcome) : next(context)
    const mark = fieldValue(outcome.fields, shieldField)
    if (mark !== root) {
      discard(outcome.body)
      return wasSent(mark)
        ? failed(request, { failure: mark, what: 'it did not answer the shield' })
        : next(context)
    }
    if (isGuessed(outcome, request)) {
      discard(outcome.body)
      return next(context)
    }
    if (request.trace) request.trace.origin = shield.name
    const response = responseFrom(request, outcome, shield.name)
    // It would describe the first request in every later hit.
    return { ...response, fields: response.fields.filter(([field]) => !isNamed(field, 'cache-status')) }
  }
}

/** Whether the shield took the response from its cache without a stated lifetime, as release 0.7.0 does. */
function isGuessed(
  { status, fields }: Pick<IngressResponse, 'status' | 'fields'>,
  request: IngressRequest,
): boolean {
  const how = fieldValue(fields, 'cache-status')?.split(',').at(-1) ?? ''
  if (status >= 500 || !/; (hit|collapsed|fwd-status=(304|5\d\d); stored)/.test(how)) return false
  const times = { requestedAt: request.receivedAt, receivedAt: request.receivedAt }
  return !isOffered(
    { status, fields, freshness: freshnessOf({ status, fields }, times, noHeuristic) },
    request,
  )
}

/** Declines before the origin is contacted, because the other edge could not use the response. */
export function declineOtherVersion(context: RequestContext): IngressResponse | undefined {
  const wanted = fieldValue(context.request.fields, shieldField)
  return wanted === undefined || wanted === required(context, 'site').root
    ? undefined
    : emptyResponse(409, [])
}

/** The edge's own error pages get no version, because the other edge may well reach the origin. */
export function markAsShielded(context: RequestContext, response: IngressResponse): IngressResponse {
  if (response.status >= 500 && response.source === undefined) return response
  const fields = response.fields.filter(([name]) => !isNamed(name, shieldField))
  return { ...response, fields: [...fields, [shieldField, required(context, 'site').root]], isRelayed: true }
}
