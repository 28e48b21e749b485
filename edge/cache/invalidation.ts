// Stored responses that an unsafe request invalidates (RFC 9111 §4.4).

import { isCopyOrMove } from '../proxy/webdav-destination.ts'
import { fieldLines, type IngressRequest, type IngressResponse } from '../semantics/message.ts'

/** RFC 9110 §9.2.1; unknown methods count as unsafe. */
export function isSafe(method: string): boolean {
  return /^(GET|HEAD|OPTIONS|TRACE)$/.test(method)
}

/**
 * Returns the requested path and the paths of the same origin in Location, Content-Location and WebDAV's Destination;
 * nothing if the request failed (4xx, 5xx). `origins` are the names of the origin for clients and for the edge.
 */
export function invalidated(
  origins: readonly string[],
  path: string,
  request: Pick<IngressRequest, 'method' | 'fields'>,
  { status, fields }: Pick<IngressResponse, 'status' | 'fields'>,
): string[] {
  if (status < 200 || status >= 400) return []
  const named = ['location', 'content-location'].flatMap(name => fieldLines(fields, name))
  if (isCopyOrMove(request.method)) named.push(...fieldLines(request.fields, 'destination'))
  const same = named
    .map(text => URL.parse(text, `${origins[0]}${path}`))
    .filter(url => url !== null && origins.includes(url.origin))
    .map(url => `${url!.pathname}${url!.search}`)
  return [path, ...same]
}
