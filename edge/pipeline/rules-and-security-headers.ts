// Loads the site's rules and adds default security fields.
//
// Rules belong to a root and are loaded before the path is resolved. By default browsers must not guess content types,
// send only the origin as Referer to other sites, and insist on TLS after a visit over TLS. There is no default for
// framing or window sharing, because the edge cannot know which sites are meant to be embedded. Responses of an HTTP
// origin are not changed.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import type { Content } from '../dependencies.ts'
import { errorPage } from '../error-page.ts'
import { type IngressStep, type RequestContext, requestedAddress, required } from '../request-context.ts'
import {
  type Answer,
  type Field,
  type IngressRequest,
  type IngressResponse,
  withFields,
} from '../semantics/message.ts'
import { withoutEmptySegments } from '../semantics/request-target.ts'
import { encryptedRules, type RuleCache, type SiteRules } from '../sites/rule-files.ts'

export const securityFields: readonly Field[] = [
  ['X-Content-Type-Options', 'nosniff'],
  ['Referrer-Policy', 'strict-origin-when-cross-origin'],
]

export type SecurityFields = (request: Pick<IngressRequest, 'secure'>) => readonly Field[]

/** `hstsS` is the time for which browsers insist on TLS (RFC 6797); 0 for none. */
export function securityFieldsWith(hstsS: number): SecurityFields {
  const overTls: readonly Field[] =
    hstsS === 0 ? securityFields : [...securityFields, ['Strict-Transport-Security', `max-age=${hstsS}`]]
  return ({ secure }) => (secure ? overTls : securityFields)
}

export function rulesAndSecurityHeaders(
  content: Pick<Content, 'resolve'>,
  ruleCache: RuleCache,
  securityFieldsOf: SecurityFields,
  isByHash: (host: string) => boolean,
): IngressStep {
  const withSecurityFields = (context: RequestContext, response: IngressResponse): IngressResponse => {
    // The fields of a representation include them.
    if (response.isRelayed || response.representation !== undefined) return response
    const changes = required(context, 'rules').headers.find(requestedAddress(context))
    const fields = securityFieldsOf(context.request)
    return withFields(
      response,
      fields.filter(([name]) => changes?.without.has(name.toLowerCase()) !== true),
    )
  }
  return (received, next) => {
    const target = withoutEmptySegments(required(received, 'target'))
    const { root, label, sequence } = required(received, 'site')
    // A host that names only a CID opens no encrypted file.
    const name = sequence === 0 && isByHash(required(received, 'authority').host) ? undefined : label
    const onward = (rules: SiteRules): Answer => {
      if (name === undefined && rules === encryptedRules) return notPublic()
      const context = { ...received, target, rules }
      return andThen(next(context), response => withSecurityFields(context, response))
    }
    const before = ruleCache.cached(root, name)
    if (before !== undefined) return onward(before)
    const { signal } = received.request
    // For a new root, start fetching the requested file while the rules are loaded.
    const { segments, directory } = target
    const path = directory || segments.length === 0 ? [...segments, 'index.html'] : segments
    content.resolve(root, path.join('/'), signal).catch(() => {})
    return Promise.resolve(ruleCache.load(root, signal, name)).then(onward)
  }
}

function notPublic(): IngressResponse {
  return errorPage({
    status: 404,
    title: 'This version is not served by its CID',
    what: 'It has encrypted rules or files.',
    meaning: 'Edges serve such a version only under the name of its site.',
    hint: 'Open the site by its name.',
  })
}
