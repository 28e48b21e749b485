// Turns a request and its response into a line of the live request log.

import type { LoggedRequest } from '../../base/api/proxy.ts'
import { cacheResultOf } from '../../edge/cache/cache-result.ts'
import { detachedString } from '../../edge/semantics/detached-string.ts'
import { fieldValue, type IngressRequest, type IngressResponse } from '../../edge/semantics/message.ts'

const urlCharactersMax = 300

const authorityOf = ({ fields }: IngressRequest): string => fieldValue(fields, 'host')?.toLowerCase() ?? ''

export const requestedHost = (request: IngressRequest): string =>
  authorityOf(request).replace(/\.?(:\d*)?$/, '')

/** `at` is the date of the request, and `now` a steady clock. */
export function describeRequest(
  request: IngressRequest,
  at: number,
  now: () => number,
): (response: IngressResponse) => LoggedRequest {
  const { client, method, target, secure } = request
  const url = target.startsWith('/')
    ? `${secure ? 'https' : 'http'}://${authorityOf(request)}${target}`
    : target
  const beganAt = now()
  return response => ({
    at,
    client,
    method: detachedString(method.slice(0, 20)),
    url: detachedString(url.slice(0, urlCharactersMax)),
    status: response.status,
    cache: cacheResultOf(response),
    ms: Math.round(10 * (now() - beganAt)) / 10,
    bytes: response.sizeBytes ?? null,
  })
}
