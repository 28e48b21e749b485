// Sends the requests that fill the cache to the shield of an origin: the one edge that fetches from it for all.
//
// The shield gets the visitor's request, and applies the site's rules itself. It marks its response with the version of
// the site. Without that mark, and after any failure, this edge contacts the origin directly.

import { originRequest, responseFrom } from '../pipeline/forward-to-origin.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import { discard } from '../semantics/body.ts'
import { fieldValue, type IngressResponse, isNamed, withChanges } from '../semantics/message.ts'
import type { Origin } from './origin-messages.ts'

/** Returns undefined if this edge is the shield, or if there is none. */
export type FindShield = () => Promise<Origin | undefined>

const markField = 'x-inxt-shield'

export function throughShield(find: FindShield, name: string): IngressStep {
  return async (context, next) => {
    const { request, isShared } = context
    const shield = isShared && !request.isFromEdge ? await find() : undefined
    if (shield === undefined) return next(context)
    const visit = { ...context, request: withChanges(request, { target: request.proxied!.publicTarget }) }
    const outcome = await shield.request(await originRequest(visit, { name, passesHost: true }))
    if ('failure' in outcome) return next(context)
    if (fieldValue(outcome.fields, markField) !== required(context, 'site').root) {
      discard(outcome.body)
      return next(context)
    }
    if (request.trace) request.trace.origin = shield.name
    const response = responseFrom(request, outcome, shield.name)
    // It would describe the first request in every later hit.
    return { ...response, fields: response.fields.filter(([field]) => !isNamed(field, 'cache-status')) }
  }
}

/** The edge's own error pages get no mark, because the other edge may well reach the origin. */
export function markAsShielded(context: RequestContext, response: IngressResponse): IngressResponse {
  if (response.status >= 500 && response.source === undefined) return response
  const fields = response.fields.filter(([name]) => !isNamed(name, markField))
  return { ...response, fields: [...fields, [markField, required(context, 'site').root]], isRelayed: true }
}
