// One health check of a server of an origin. It follows the path of a visitor's request, with the same guards, TLS
// settings, secrets and tunnel.

import type { Check } from '../../base/health-checks/check-definition.ts'
import {
  checkUserAgent,
  judgeResponse,
  searchedBytesMax,
  secureRedirectOf,
  timedOut,
} from '../../base/health-checks/check-http.ts'
import { type CheckResult, failing, healthy, notChecked } from '../../base/health-checks/check-results.ts'
import type { Clock } from '../../base/io/clock.ts'
import { headerOf, type PageTransport, visitPage } from '../../base/pages/visit-page.ts'
import { type Field, fieldValue } from '../semantics/message.ts'
import { pageResponseOf } from '../semantics/page-response.ts'
import type { Origin, OriginFailure } from './origin-messages.ts'

export interface OriginCheck extends Check {
  readonly timeoutS: number
  /** Whether the owner has named no path. Such a check sends HEAD, and fails only for signs of an outage. */
  readonly isDefault?: boolean
  /** Whether visitors never request the path of a default check, so that a 500 says nothing about their pages. */
  readonly isUnvisited?: boolean
  /** Whether the site uses only other folders of the server. Another program may answer, so any response passes. */
  readonly isForeign?: boolean
}

export interface CheckedVisit {
  /** Host and forwarding fields, as a visitor's request has them. */
  readonly fields: readonly Field[]
  /** The hosts of the site. A redirect to another one of them is followed. */
  readonly ownHosts?: readonly string[]
  /** Opens the server at an HTTPS address. Returns undefined for the address of another server. */
  readonly openSecure?: (url: URL) => Origin | undefined
}

export const defaultOriginCheck: OriginCheck = { protocol: 'http', path: '/', timeoutS: 7, isDefault: true }

/** Returns the fields of a visitor's request for a host. */
export function visitFields(host: string, passesHost: boolean): Field[] {
  const forwarded: Field[] = [
    ['X-Forwarded-Host', host],
    ['X-Forwarded-Proto', 'https'],
  ]
  return passesHost ? [['Host', host], ...forwarded] : forwarded
}

/** Never rejects. */
export async function checkOrigin(
  origin: Origin,
  check: OriginCheck,
  visit: CheckedVisit,
  after: Clock['after'],
): Promise<CheckResult> {
  const { path = '/', timeoutS, isDefault } = check
  let unanswered: OriginFailure | undefined
  const send: PageTransport = async ({ signal }) => {
    const outcome = await origin.request({
      method: isDefault ? 'HEAD' : 'GET',
      path,
      fields: [...visit.fields, ['User-Agent', checkUserAgent]],
      body: undefined,
      upgrade: undefined,
      client: '',
      isProbe: true,
      signal,
    })
    if (!('failure' in outcome)) return pageResponseOf(outcome)
    unanswered = outcome
    throw new Error(outcome.what)
  }
  const host = fieldValue(visit.fields, 'host') ?? ''
  const limits = {
    totalMs: 1000 * timeoutS,
    after,
    bytesMax: check.text === undefined ? 0 : searchedBytesMax,
  }
  const { failure, status, headers, body } = await visitPage(send, { host, path, isSecure: true }, limits)
  if (unanswered !== undefined) return resultOfFailure(unanswered, check)
  if (status === null) return failure === 'timeout' ? timedOut(timeoutS) : brokenOff
  const reason = `it answered ${status} for ${host}${path}`
  // A wrong scheme or Host has this effect, but so has a working API that expects parameters.
  if (isDefault && (status === 400 || status === 421)) return { ...healthy, reason }
  if (check.isForeign) return healthy
  const response = { status, location: headerOf(headers, 'location'), body: [body] }
  const visited = visitedHost(visit.fields, check)
  const redirect = secureRedirectOf(response, check, visited && `https://${visited}${path}`)
  // Any other redirect comes from the application, which therefore works.
  const isMove = redirect !== undefined && redirect.pathname + redirect.search === path
  if (isMove && !('set-cookie' in headers)) {
    const followed = await follow(origin, check, visit, after, redirect, URL.canParse(response.location!))
    if (followed !== undefined) return followed
  }
  if (isDefault) {
    // A server that does not know HEAD answers with 501.
    const isDown = failure === 'server-error' && status !== 501 && !(status === 500 && check.isUnvisited)
    return isDown ? failing(reason) : healthy
  }
  const result = await judgeResponse(response, check, `${host}${path}`)
  if (result.state === 'healthy') return result
  return failure === 'hanging-body' ? timedOut(timeoutS) : failure === 'cut-body' ? brokenOff : result
}

const brokenOff = failing('its response broke off')

/** An origin that gets its own name as Host may still know the address of the site. */
const visitedHost = (fields: readonly Field[], { isUnvisited }: OriginCheck): string | undefined =>
  fieldValue(fields, 'host') ?? (isUnvisited ? undefined : fieldValue(fields, 'x-forwarded-host'))

/** Returns undefined unless the redirect leads to the site or the server itself. */
function follow(
  origin: Origin,
  check: OriginCheck,
  { fields, ownHosts, openSecure }: CheckedVisit,
  after: Clock['after'],
  url: URL,
  isAbsolute: boolean,
): CheckResult | Promise<CheckResult> | undefined {
  const host = fieldValue(fields, 'host')
  if (ownHosts === undefined) return undefined
  if (visitedHost(fields, check) === url.host) {
    const hint = isAbsolute && origin.name.startsWith('http:') ? ': give the origin its https:// address' : ''
    return failing(`it redirects ${url.href} to itself, so visitors get a loop${hint}`)
  }
  if (host !== undefined && ownHosts.includes(url.host)) {
    const others = ownHosts.filter(one => one !== host)
    return checkOrigin(origin, check, { fields: visitFields(url.hostname, true), ownHosts: others }, after)
  }
  const secure = openSecure?.(url)
  return secure && checkOrigin(secure, check, { fields }, after)
}

/** Errors that mean that the edge itself lacks descriptors, buffers or ports. */
const shortageCodes = ['EMFILE', 'ENFILE', 'ENOBUFS', 'EADDRNOTAVAIL']

function resultOfFailure(outcome: OriginFailure, check: OriginCheck): CheckResult {
  const { failure, what, connectCode = '', isOfHost } = outcome
  if (failure === 'refused') return outcome.isOfSecret ? failing(what) : notChecked(what)
  if (shortageCodes.includes(connectCode)) return notChecked('the edge cannot open a connection')
  // A server for gRPC alone answers, but not in HTTP/1.1.
  if (failure === 'malformed' && check.isDefault) return healthy
  return {
    ...failing(what),
    isTimeout: failure === 'silent' || outcome.isTimeout === true,
    isOfHost: isOfHost === true,
    mayBeOtherHost: isOfHost === true || failure === 'broken',
  }
}
