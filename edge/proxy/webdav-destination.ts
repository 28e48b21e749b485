// The Destination field of WebDAV's COPY and MOVE (RFC 4918 §10.3): a second URL of the site that a request reaches.
//
// Origins refuse a destination whose scheme or host is not their own. So the pipeline reduces it to the path at the
// origin, and the client adds the scheme and the host of the server that gets the request.

import { withoutFault } from '../../base/fault.ts'
import { errorPage } from '../error-page.ts'
import { type RequestContext, requestedAddress, required } from '../request-context.ts'
import { type Field, fieldValue, type IngressResponse, isNamed } from '../semantics/message.ts'
import { encodeOctets, parseTarget, type Target, withoutEmptySegments } from '../semantics/request-target.ts'
import { firstOutcome } from '../sites/redirects.ts'

export const isCopyOrMove = (method: string): boolean => method === 'COPY' || method === 'MOVE'

/** Returns undefined unless the field is a valid URL of the requested host. */
export function destinationOf(context: RequestContext): Target | undefined {
  const text = fieldValue(context.request.fields, 'destination') ?? ''
  const { host } = required(context, 'authority')
  try {
    const target = parseTarget('GET', encodeOctets(text))
    const isOwn = (target.authority?.host ?? host) === host && !text.startsWith('//')
    return isOwn ? withoutEmptySegments(target) : undefined
  } catch (error) {
    return withoutFault(error)
  }
}

/** Returns the fields of the request with the destination's path at `origin`, or undefined if it has none there. */
export function withOriginDestination(context: RequestContext, origin: string): readonly Field[] | undefined {
  const { rules, request } = context
  const target = destinationOf(context)
  if (target === undefined) return request.fields
  if (rules === undefined) return withDestination(request.fields, target.text)
  const outcome = firstOutcome(rules.redirects, requestedAddress({ ...context, target }))
  const isThere = outcome?.kind === 'origin' && outcome.origin === origin
  return isThere ? withDestination(request.fields, outcome.path) : undefined
}

/** Apache accepts only an absolute URL. `url` is that of the server. */
export function withAbsoluteDestination(fields: readonly Field[], url: string): readonly Field[] {
  const path = fieldValue(fields, 'destination')
  if (!path?.startsWith('/')) return fields
  const { protocol, host } = new URL(url)
  return withDestination(fields, `${protocol}//${fieldValue(fields, 'host') ?? host}${path}`)
}

function withDestination(fields: readonly Field[], value: string): Field[] {
  return [...fields.filter(([name]) => !isNamed(name, 'destination')), ['Destination', value]]
}

/** RFC 4918 §9.8.5 */
export function foreignDestination(): IngressResponse {
  return errorPage({
    status: 502,
    title: 'The destination is on another server',
    what: 'The rules of the site do not route the destination to the same origin server.',
    meaning: 'A server copies and moves only among its own paths.',
    hint: 'Download the file, and upload it to the destination.',
  })
}
