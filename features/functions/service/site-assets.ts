// The requests of functions for their own site: `env.ASSETS`, and `fetch` of one of its hosts.

import { endToEnd, failureField, passedField } from '../../../edge/proxy/origin-messages.ts'
import { chunksOf, noBody } from '../../../edge/semantics/body.ts'
import {
  type Field,
  fieldValue,
  type Handler,
  hasField,
  type IngressRequest,
  isNamed,
} from '../../../edge/semantics/message.ts'
import { versionLabel } from '../../../edge/sites/version-hosts.ts'
import type { Binding, BindingRequest, BindingResponse } from './binding-messages.ts'
import { idField, visitField } from './runtime-fields.ts'
import { readVisit } from './visit-token.ts'

export interface Pipeline {
  /** Set before the first request. */
  handler: Handler | undefined
  readonly now: () => number
}

/** Serves the files and origins of one version as visitors would get them, whatever host a function names. */
export function assetsOf(
  pipeline: Pipeline,
  host: string,
  filesOf: IngressRequest['filesOf'] & {},
  visitKey: Uint8Array,
): Binding {
  const own = { isForFiles: true, filesOf }
  return request => {
    const visit = readVisit(visitKey, filesOf, fieldValue(request.fields, visitField))
    if (visit === undefined) return sendToPipeline(pipeline, request, host, own)
    const { host: visited, addedNames, ...visitor } = visit
    const isAdded = ([name]: Field): boolean => addedNames.includes(name.toLowerCase())
    const fields = withoutLastHop(request.fields.filter(field => !isAdded(field)))
    const addedFields = request.fields.filter(isAdded)
    // HTTP/1.0 has no chunks, but the function may have sent some.
    const version = visit.version === '1.0' ? '1.1' : visit.version
    return sendToPipeline(pipeline, { ...request, fields }, visited, {
      ...own,
      ...visitor,
      version,
      addedFields,
    })
  }
}

/** Removes the function's own fields, and this edge from CDN-Loop, where the next hop adds it again. */
function withoutLastHop(fields: readonly Field[]): Field[] {
  const hops = fieldValue(fields, 'cdn-loop')?.split(',').slice(0, -1).join(',')
  const others = fields.filter(([name]) => ![passedField, idField, 'cdn-loop'].includes(name.toLowerCase()))
  return hops ? [...others, ['CDN-Loop', hops]] : others
}

/** `ownHost` returns the host under which the edge knows a host of the site, and undefined for other hosts. */
export function withOwnSite(
  internet: Binding,
  pipeline: Pipeline,
  ownHost: (hostname: string) => string | undefined,
  { label, root, isPreview }: Omit<NonNullable<IngressRequest['filesOf']>, 'filesRoot'>,
): Binding {
  return request => {
    const { hostname, port, pathname, search, protocol } = new URL(request.url)
    const host = ownHost(hostname)
    if (host === undefined) return internet(request)
    const sent = { target: pathname + search, secure: protocol === 'https:', client: '127.0.0.1' }
    return sendToPipeline(pipeline, request, port === '' ? host : `${host}:${port}`, {
      ...sent,
      // An earlier version needs no link to itself.
      isFromTeam: isPreview || host.startsWith(`${versionLabel(root, label)}.ipfs.`),
      isFromFunction: true,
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
  const passed = endToEnd(fields, name => isNamed(name, 'host') || isNamed(name, visitField))
  const upgrade = more.isForFiles && fieldValue(fields, 'upgrade')
  if (upgrade) passed.push(['Connection', 'Upgrade'], ['Upgrade', upgrade])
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
  const { status, tunnel, failure } = response
  if (tunnel) return { status, fields: response.fields, tunnel }
  const received = endToEnd(response.fields)
  if (failure && status >= 500) received.push([failureField, Buffer.from(failure).toString('base64')])
  return {
    status,
    fields: received,
    ...(response.body !== undefined && { body: chunksOf(response.body) }),
  }
}
