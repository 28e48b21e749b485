// Removes what neither an origin nor a function may tell a visitor.

import { isWithinDomain } from '../../base/text/within-domain.ts'
import { memoized } from '../semantics/memoized.ts'
import { type Field, type IngressResponse, isNamed } from '../semantics/message.ts'

/** Fields that only the edge may set, or that describe the origin's host and ports. */
const isOfEdge = memoized(name => /^(alt-svc|x-inxt-.*|x-ipfs-.*)$/i.test(name))

/**
 * A cookie loses a Domain that would reach other sites of a suffix, or that browsers would refuse. It then belongs to
 * `host` alone.
 */
export function withoutEdgeFields(
  response: IngressResponse,
  host: string,
  suffixes: readonly string[],
): IngressResponse {
  const fields: Field[] = []
  for (const field of response.fields) {
    if (isNamed(field[0], 'set-cookie')) fields.push([field[0], withOwnDomain(field[1], host, suffixes)])
    else if (!isOfEdge(field[0])) fields.push(field)
  }
  return { ...response, fields, isRelayed: true }
}

function withOwnDomain(cookie: string, host: string, suffixes: readonly string[]): string {
  return cookie.replace(/;\s*domain\s*=([^;]*)/gi, (attribute, text: string) => {
    const domain = text.trim().replace(/^\./, '').toLowerCase()
    return isWithinDomain(host, domain) && !suffixes.some(suffix => isWithinDomain(suffix, domain))
      ? attribute
      : ''
  })
}
