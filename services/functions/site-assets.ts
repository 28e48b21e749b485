// The requests of functions for their own site: `env.ASSETS`, and `fetch` of one of its hosts.

import { endToEnd } from '../../edge/proxy/origin-messages.ts'
import { chunksOf, noBody } from '../../edge/semantics/body.ts'
import { type Handler, hasField, type IngressRequest } from '../../edge/semantics/message.ts'
import type { Binding, BindingRequest, BindingResponse } from './binding-messages.ts'

export interface Pipeline {
  /** It is set before the first request. */
  handler: Handler | undefined
  readonly now: () => number
}

/** Serves the files of one version as visitors would get them, whatever host a function names. */
export function assetsOf(pipeline: Pipeline, host: string, filesOf: IngressRequest['filesOf'] & {}): Binding {
  return request => sendToPipeline(pipeline, request, host, { isForFiles: true, filesOf })
}

/** `ownHost` returns the host under which the edge knows a host of the site, and undefined for other hosts. */
export function withOwnSite(
  internet: Binding,
  pipeline: Pipeline,
  ownHost: (hostname: string) => string | undefined,
  isPreview = false,
): Binding {
  return request => {
    const { hostname, port, pathname, search, protocol } = new URL(request.url)
    const host = ownHost(hostname)
    if (host === undefined) return internet(request)
    const sent = { target: pathname + search, secure: protocol === 'https:', client: '127.0.0.1' }
    return sendToPipeline(pipeline, request, port === '' ? host : `${host}:${port}`, {
      ...sent,
      isFromTeam: isPreview,
    })
  }
}

export async function sendToPipeline(
  { handler, now }: Pipeline,
  { method, url, fields, body, signal }: BindingRequest,
  host: string,
  more: Partial<IngressRequest>,
): Promise<BindingResponse> {
  const isChunked = hasField(fields, 'transfer-encoding')
  const passed = endToEnd(fields).filter(([name]) => name.toLowerCase() !== 'host')
  const response = await handler!({
    method,
    target: url,
    version: '1.1',
    secure: false,
    client: '',
    body: isChunked || hasField(fields, 'content-length') ? body : noBody,
    receivedAt: now(),
    fields: [['Host', host], ...passed, ...(isChunked ? [['Transfer-Encoding', 'chunked'] as const] : [])],
    signal,
    ...more,
  })
  return {
    status: response.status,
    fields: endToEnd(response.fields),
    ...(response.body !== undefined && { body: chunksOf(response.body) }),
  }
}
