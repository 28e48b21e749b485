// Turns a request and its response into a line of the request log, without credentials.

import { isUtf8 } from 'node:buffer'
import { cacheResultOf } from '../../edge/cache/cache-result.ts'
import { type EndedRequest, edgesMsOf } from '../../edge/request-log.ts'
import { fieldValue } from '../../edge/semantics/message.ts'
import { applicationIn, tunnelIn } from '../../edge/sites/redirects.ts'
import type { LoggedRequest } from './api.ts'

const charactersMax = 300

const shortened = (text: string): string =>
  text.length > charactersMax ? `${text.slice(0, charactersMax).toWellFormed()}…` : text

/** A field value has one character for each byte. Bytes that are not UTF-8 stay Latin-1. */
function decoded(value: string): string {
  if (!/[\x80-\xff]/.test(value)) return value
  const bytes = Buffer.from(value, 'latin1')
  return isUtf8(bytes) ? bytes.toString() : value
}

/** Queries, fragments, parameters such as `;jsessionid=`, and user information may contain credentials. */
const withoutCredentials = (url: string): string =>
  url.replace(/^(\w+:\/\/)?[^/?#]*@/, '$1').replace(/[?#;].*/s, '')

const rounded = (ms: number): number => Math.max(0, Math.round(10 * ms) / 10)

/** `now` is the end of the response on the clock of `begunAt`, and `date` the system time. */
export function describeRequest(ended: EndedRequest, now: number, date: number): LoggedRequest {
  const { request, client, response, status, trace, begunAt, answeredAt = now } = ended
  const { method, target, fields } = request
  const host = fieldValue(fields, 'host')?.toLowerCase()
  const url = target.startsWith('/') ? `${client.isSecure ? 'https' : 'http'}://${host}${target}` : target
  const agent = fieldValue(fields, 'user-agent')
  const referrer = fieldValue(fields, 'referer')
  const cache = cacheResultOf(response)
  const reason = trace.failure ?? response.failure ?? reasonOf(status, cache)
  const edgesMs = edgesMsOf(trace)
  return {
    at: Math.round(date - (now - begunAt)),
    client: client.address,
    method: method.slice(0, 20),
    url: shortened(withoutCredentials(url)),
    status,
    cache,
    ms: rounded(answeredAt - begunAt),
    bytes: response.sizeBytes ?? null,
    id: trace.id,
    agent: agent && shortened(decoded(agent)),
    referrer: referrer && shortened(withoutCredentials(referrer.slice(0, 4 * charactersMax))),
    rule: trace.rule,
    origin: trace.origin && shortened(originText(trace.origin)),
    originMs: trace.originMs && rounded(trace.originMs),
    edgesMs: edgesMs && rounded(edgesMs),
    totalMs: rounded(now - begunAt),
    // A reason may quote the URL.
    reason:
      reason &&
      shortened(reason.slice(0, 4 * charactersMax).replace(/(?<=\/\/)[^\s/?#]*@|(?<=\S)[?#;]\S+/g, '')),
  }
}

function originText(origin: string): string {
  const application = applicationIn(origin)
  const tunnel = tunnelIn(origin)
  if (application !== undefined) return `app:${application}`
  return tunnel === undefined ? withoutCredentials(origin) : `tunnel:${tunnel}`
}

function reasonOf(status: number, cache: string): string | undefined {
  if (cache === 'stale') return 'The origin server failed, so a stale copy was sent.'
  if (status < 400) return undefined
  if (cache === 'file' || cache === 'edge') return `The site answered with status ${status}.`
  return `The ${cache === 'function' ? 'function' : 'origin server'} answered with status ${status}.`
}
