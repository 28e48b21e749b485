// One health check of a server of an origin. It follows the path of a visitor's request, with the same guards, TLS
// settings, secrets and tunnel.

import { protocolPhrases } from '../../base/api/protocol-phrases.ts'
import type { Check } from '../../base/health/check-definition.ts'
import { checkUserAgent, judgeResponse, secureRedirectOf, timedOut } from '../../base/health/check-http.ts'
import { type CheckResult, failing, healthy, notChecked } from '../../base/health/check-results.ts'
import type { Clock } from '../../base/io/clock.ts'
import { discard } from '../semantics/body.ts'
import { type Field, fieldValue } from '../semantics/message.ts'
import type { Origin, OriginFailure } from './origin-messages.ts'

export interface OriginCheck extends Check {
  readonly timeoutS: number
  /** Whether the owner has named no path. Such a check sends HEAD, and fails only for signs of an outage. */
  readonly isDefault?: boolean
  /** Whether visitors never request the path of a default check, so that a 500 says nothing about their pages. */
  readonly isUnvisited?: boolean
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
  const late = new AbortController()
  const cancel = after(1000 * timeoutS, () => late.abort())
  let body: AsyncIterable<Uint8Array> | undefined
  try {
    const outcome = await origin.request({
      method: isDefault ? 'HEAD' : 'GET',
      path,
      fields: [...visit.fields, ['User-Agent', checkUserAgent]],
      body: undefined,
      upgrade: undefined,
      client: '',
      signal: late.signal,
    })
    if ('failure' in outcome) return resultOfFailure(outcome, check)
    body = outcome.body
    const response = { status: outcome.status, location: fieldValue(outcome.fields, 'location'), body }
    const redirect = secureRedirectOf(response, check)
    // Any other redirect comes from the application, which therefore works.
    const isMove = redirect !== undefined && redirect.pathname + redirect.search === path
    const setsCookie = fieldValue(outcome.fields, 'set-cookie') !== undefined
    const followed = isMove && !setsCookie && follow(origin, check, visit, after, redirect)
    if (followed) return await followed
    const address = `${fieldValue(visit.fields, 'host') ?? ''}${path}`
    if (!isDefault) return await judgeResponse(response, check, address)
    // A server that does not know HEAD answers with 501.
    const isDown = outcome.status > 501 || (outcome.status === 500 && !check.isUnvisited)
    return isDown ? failing(`it answered ${outcome.status} for ${address}`) : healthy
  } catch {
    return late.signal.aborted ? timedOut(timeoutS) : failing('its response broke off')
  } finally {
    cancel()
    discard(body)
  }
}

/** Returns undefined unless the redirect leads to the site or the server itself. */
function follow(
  origin: Origin,
  check: OriginCheck,
  { fields, ownHosts, openSecure }: CheckedVisit,
  after: Clock['after'],
  url: URL,
): CheckResult | Promise<CheckResult> | undefined {
  const host = fieldValue(fields, 'host')
  if (ownHosts === undefined) return undefined
  // An origin that gets its own name as Host may still know the address of the site.
  const visited = host ?? (check.isUnvisited ? undefined : fieldValue(fields, 'x-forwarded-host'))
  if (visited === url.host) {
    const hint = origin.name.startsWith('http:') ? ': give the origin its https:// address' : ''
    const reason = `it redirects ${url.href} to itself, so visitors get a loop${hint}`
    return failing(reason)
  }
  if (host !== undefined && ownHosts.includes(url.host)) {
    const others = ownHosts.filter(one => one !== host)
    return checkOrigin(origin, check, { fields: visitFields(url.hostname, true), ownHosts: others }, after)
  }
  const secure = openSecure?.(url)
  return secure && checkOrigin(secure, check, { fields }, after)
}

/** `what` says why this edge does not contact the server. */
export function resultOfRefusal(what: string): CheckResult {
  if (what === protocolPhrases.privateAddress) return notChecked(`${what}: see origin.privateNetworks`)
  if (what === protocolPhrases.forbiddenPort) return notChecked(`${what}: see origin.ports`)
  return notChecked(what)
}

/** Errors that mean that the edge itself lacks descriptors, buffers or ports. */
const shortageCodes = ['EMFILE', 'ENFILE', 'ENOBUFS', 'EADDRNOTAVAIL']

function resultOfFailure(outcome: OriginFailure, check: OriginCheck): CheckResult {
  const { failure, what, connectCode = '', isOfHost } = outcome
  if (failure === 'refused') return outcome.isOfSecret ? failing(what) : resultOfRefusal(what)
  if (shortageCodes.includes(connectCode)) return notChecked('the edge cannot open a connection')
  // A server for gRPC alone answers, but not in HTTP/1.1.
  if (failure === 'malformed' && check.isDefault) return healthy
  return {
    ...failing(connectCode === 'ECONNREFUSED' ? 'its port is closed' : what),
    isTimeout: failure === 'silent' || outcome.isTimeout === true,
    isOfHost: isOfHost === true,
    mayBeOtherHost: isOfHost === true || failure === 'broken',
  }
}
