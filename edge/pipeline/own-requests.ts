// Keeps a command on the edge's server from passing rules, and from reaching an origin, as a loopback address.

import { isLoopbackClient, isOwnAgent, standInAddress } from '../../base/pages/own-requests.ts'
import type { IngressStep } from '../request-context.ts'
import { fieldValue, withChanges } from '../semantics/message.ts'

export function ownRequests(): IngressStep {
  return (context, next) => {
    const { request } = context
    const isOwn =
      isLoopbackClient(request.client) && isOwnAgent(fieldValue(request.fields, 'user-agent') ?? '')
    return next(isOwn ? { ...context, request: withChanges(request, { client: standInAddress }) } : context)
  }
}
