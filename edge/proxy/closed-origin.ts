// Keeps requests away from the cache while a server of their origin is closed to the site. They get its refusal.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import type { IngressStep } from '../request-context.ts'
import { withChanges } from '../semantics/message.ts'
import type { Origin } from './origin-messages.ts'

export function bypassCacheIfClosed(isClosed: Origin['isClosed'] & {}): IngressStep {
  return (context, next) =>
    andThen(isClosed(context.request), closed => {
      if (!closed) return next(context)
      const proxied = { ...context.request.proxied!, bypassesCache: true }
      return next({ ...context, request: withChanges(context.request, { proxied }) })
    })
}
