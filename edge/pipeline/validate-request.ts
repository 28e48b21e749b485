// Validates the request and parses its target and Host once for all later steps.
//
// Requests that two parsers could read differently are refused: several Host fields (RFC 9112 §3.2), a length together
// with chunks, chunks in HTTP/1.0 (§6.1). This check does not rely on the HTTP parser.

import { type Fault, isFault } from '../../base/fault.ts'
import { errorPage } from '../error-page.ts'
import { contextOf, type IngressStep, required } from '../request-context.ts'
import { type Authority, validateHead } from '../semantics/host-and-port.ts'
import { emptyResponse, type IngressRequest, type IngressResponse } from '../semantics/message.ts'
import { MalformedTarget, parseTarget, type Target } from '../semantics/request-target.ts'
import { siteMethods } from './allowed-methods.ts'

const domainPath = /^\/inxt\/domains\/(?:[\w.-]|%2F)+(?:\/[\w-]+)*(?:\?|$)/i

export function validateRequest(): IngressStep {
  return (context, next) => {
    // An edge is not a forward proxy, and TRACE could reveal credentials (RFC 9110 §9.3.6, §9.3.8).
    const { method } = context.request
    if (method === 'CONNECT' || method === 'TRACE') return methodRefused(method)
    let admitted: { target: Target; authority: Authority }
    try {
      admitted = validate(context.request)
    } catch (error) {
      if (isFault(error)) return invalidRequest(error)
      throw error
    }
    // "OPTIONS *" is about the server, not about a resource (RFC 9110 §9.3.7).
    if (admitted.target.form === 'asterisk') return emptyResponse(204, [['Allow', siteMethods.join(', ')]])
    return next(contextOf(context.request, admitted.target, admitted.authority))
  }
}

/** Refuses the paths that only programs and origins may answer. The name of a zone may have a slash (RFC 2317). */
export function fitPathsOnly(): IngressStep {
  return (context, next) => {
    const { unfit, text } = required(context, 'target')
    return unfit === undefined || domainPath.test(text) ? next(context) : unfitPath(unfit)
  }
}

export function unfitPath(why: string): IngressResponse {
  return invalidRequest(new MalformedTarget(why))
}

function validate(request: IngressRequest): { target: Target; authority: Authority } {
  const host = validateHead(request)
  const target = parseTarget(request.method, request.target)
  return { target, authority: target.authority ?? host }
}

function methodRefused(method: string): IngressResponse {
  const text = {
    status: 405,
    title: 'Method not allowed',
    what: `The request has the method ${method}.`,
    meaning: 'An edge opens no tunnels and does not echo requests.',
    hint: 'Use GET.',
  }
  return errorPage(text, [['Allow', siteMethods.join(', ')]])
}

function invalidRequest(fault: Fault): IngressResponse {
  const [what, meaning, hint] = fault.responseLines()
  const long = fault.code === 'bytes/too-large'
  const title = long ? 'URL too long' : 'Invalid request'
  return errorPage({ status: long ? 414 : 400, title, what, meaning, hint })
}
