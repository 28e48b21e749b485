// First step of a reverse proxy: validates the request and adds Date, Via and Content-Length to every response.
//
// It corresponds to `finishResponse` and `handleFaults` for sites, but adds no security fields, because the origin
// decides about its own responses. It does not wait for the first byte, because an event stream may stay silent for
// minutes.

import { isFault } from '../../base/fault.ts'
import { errorPage } from '../error-page.ts'
import { destination, type Origin } from '../proxy/origin-messages.ts'
import { forwardPublicly } from '../proxy/public-urls.ts'
import type { IngressStep, RequestContext } from '../request-context.ts'
import { fieldValue } from '../semantics/message.ts'
import { finisher } from './finish-response.ts'
import { faultOf, faultPage } from './handle-faults.ts'

export interface RelayOptions {
  readonly origin: Pick<Origin, 'name'>
}

export function proxyHeaders({ origin }: RelayOptions): IngressStep {
  const admitted = admitProxied(origin)
  const finish = finisher(undefined)
  return async (context, next) =>
    finish(context.request, { ...(await admitted(context, next)), isRelayed: true })
}

/** Faults before the response become error pages; later ones cut the connection. */
function admitProxied(origin: Pick<Origin, 'name'>): IngressStep {
  return async (context, next) => {
    const { request } = context
    let admitted: RequestContext
    try {
      const { authority, path } = destination(request)
      if (/^(TRACE|CONNECT)$/.test(request.method)) return errorPage(methodNotRelayed(request.method))
      // RFC 9110 §7.6.2, §9.3.7: the request is about the proxy itself.
      if (
        request.method === 'OPTIONS' &&
        (path === '*' || fieldValue(request.fields, 'max-forwards') === '0')
      )
        return { status: 204, fields: [], body: undefined, sizeBytes: 0 }
      admitted = { ...context, authority }
    } catch (error) {
      if (!isFault(error)) throw error
      const [what, meaning, hint] = error.responseLines()
      const status = error.code === 'bytes/too-large' ? 414 : 400
      return errorPage({ status, title: 'Invalid request', what, meaning, hint })
    }
    try {
      return await forwardPublicly(admitted, { origin: origin.name }, next)
    } catch (error) {
      const fault = faultOf(error, request)
      if (fault === undefined) throw error
      return faultPage(fault)
    }
  }
}

const methodNotRelayed = (method: string) => ({
  status: 405,
  title: 'Method not allowed',
  what: `The request has the method ${method}.`,
  meaning: 'This method is not forwarded to the origin server.',
  hint: 'Use another method.',
})
