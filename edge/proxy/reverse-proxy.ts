// A caching reverse proxy in front of one origin.
//
//   countRequests ─ proxyHeaders ─ proxyCache ─ forwardToOrigin

import { joinSteps } from '../../base/pipeline.ts'
import { countRequests } from '../pipeline/count-requests.ts'
import { type ForwardOptions, forwardToOrigin } from '../pipeline/forward-to-origin.ts'
import { type CacheOptions, proxyCache } from '../pipeline/proxy-cache.ts'
import { proxyHeaders } from '../pipeline/proxy-headers.ts'
import type { RequestContext } from '../request-context.ts'
import type { Answer, Handler } from '../semantics/message.ts'

type ProxyOptions = CacheOptions & ForwardOptions

/** The result rejects on bugs, and when the client disconnects. */
export function createProxy(options: ProxyOptions): Handler {
  const context = joinSteps<RequestContext, Answer>(
    [countRequests(options.meter), proxyHeaders(options), proxyCache(options)],
    forwardToOrigin(options),
  )
  return request => context({ request })
}
