// Separates requests to the edge's own address from requests to sites.
//
// Sites and the edge's interface never share a host. Otherwise scripts of a site would have the origin of the upload
// interface and could use it with the permissions of the visitor's browser.

import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import type { Answer } from '../semantics/message.ts'

/** Spelled as `canonicalHost` returns them; ports are ignored. */
export type Hosts = Pick<ReadonlySet<string>, 'has'>

export function edgeHost(hosts: Hosts, ownChain: (context: RequestContext) => Answer): IngressStep {
  return (context, next) =>
    hosts.has(required(context, 'authority').host) ? ownChain(context) : next(context)
}
