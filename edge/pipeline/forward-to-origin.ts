// Last step of a reverse proxy: forwards the request to the origin (RFC 9110 §7.6, §9.2.2).
//
// A repeatable request without body is sent again once if a reused connection broke before a response began, as in
// nginx: the origin has probably closed it as idle. After a failed connection the origin is not contacted for a
// back-off time that doubles; clients get an error at once instead of waiting one after the other.

import { backoffDelayMs } from '../../base/backoff.ts'
import { andThen } from '../../base/concurrency/maybe-promise.ts'
import type { Notes } from '../../base/io/threads/notes.ts'
import type { Meter } from '../../base/meter.ts'
import { withVaryByCoding } from '../cache/match-vary.ts'
import { errorPage } from '../error-page.ts'
import {
  contentOf,
  endToEnd,
  isRepeatable,
  loops,
  type Origin,
  type OriginAnswer,
  type OriginFailure,
  type OriginRequest,
  type Outcome,
  pathOf,
  requestFields,
  wasSent,
} from '../proxy/origin-messages.ts'
import { withShieldReply } from '../proxy/shield-field.ts'
import { type RequestContext, required } from '../request-context.ts'
import { CancellableRequest, cancellationOf } from '../semantics/cancellation.ts'
import {
  type Answer,
  type Field,
  fieldLines,
  fieldValue,
  type IngressRequest,
  type IngressResponse,
  isNamed,
} from '../semantics/message.ts'

export interface ForwardOptions {
  readonly origin: Origin
  /** Name of this proxy in CDN-Loop: a token. */
  readonly name: string
  /** Sends the visitor's Host to the origin instead of the origin's own name. */
  readonly passesHost?: boolean
  readonly meter: Meter
  readonly now: () => number
  /** Back-off after the first failed connection; doubles with each further one. */
  readonly backoffMs: number
  readonly backoffMaxMs: number
  /** State of the back-off for all threads. Without it, there is none. */
  readonly health?: Notes
}

export type Forward = (context: RequestContext) => Answer

/** All origins share the memory for their health. */
const causeLengthMax = 200

/** Rejects only with the reason of the request's signal. */
export function forwardToOrigin(options: ForwardOptions): Forward {
  const { origin, name, meter, now, backoffMs, backoffMaxMs, health } = options
  const isBackingOff = (): boolean => {
    const until = health?.get('until') ?? 0
    return until > 0 && now() < until
  }
  const recordOutcome = (outcome: Outcome): void => {
    if ('failure' in outcome) meter.count(`origin.${outcome.failure}`)
    if ('failure' in outcome && (outcome.isOfHost || /^(refused|busy)$/.test(outcome.failure))) return
    if (!('failure' in outcome) || outcome.failure !== 'down') health?.set('failures', 0)
    else if (health !== undefined && !isBackingOff()) {
      const failures = health.get('failures')
      health.setText('cause', outcome.what.slice(0, causeLengthMax))
      health.set('until', now() + backoffDelayMs(backoffMs, failures, backoffMaxMs))
      health.set('failures', failures + 1)
    }
  }
  const send = (request: IngressRequest, sent: OriginRequest, beganAt: number, mayRepeat: boolean): Answer =>
    origin.request(sent).then(outcome => {
      if (mayRepeat && 'failure' in outcome && outcome.isWorthRetry && isRepeatable(sent)) {
        meter.count('origin.retries')
        return send(request, sent, beganAt, false)
      }
      recordOutcome(outcome)
      if (request.trace) request.trace.originMs = now() - beganAt
      return 'failure' in outcome ? failed(request, outcome) : responseFrom(request, outcome, origin.name)
    })
  return context => {
    const { request } = context
    if (loops(request.fields, name)) return loopDetected()
    if (request.trace) request.trace.origin = origin.name
    if (isBackingOff()) {
      const what = health?.getText('cause') ?? 'connecting to it failed a moment ago'
      return failed(request, { failure: 'down', what })
    }
    return andThen(originRequest(context, options), sent => {
      meter.count('origin.requests')
      return send(request, sent, now(), true)
    })
  }
}

export function failed({ trace, fromEdge }: IngressRequest, failure: OriginFailure): IngressResponse {
  const page = originFailed(failure)
  if (trace) trace.failure = page.failure
  // The other edge must not repeat a request that the origin may have acted on.
  const isTold = fromEdge && wasSent(failure.failure)
  return isTold ? { ...page, fields: withShieldReply(page.fields, { failure: failure.failure }) } : page
}

/** The request of a visitor as it is sent on. Synchronous if its head tells whether it has a body. */
export function originRequest(
  context: RequestContext,
  options: Pick<ForwardOptions, 'name' | 'passesHost'>,
): OriginRequest | Promise<OriginRequest> {
  const { request } = context
  const fields = requestFields(request, required(context, 'authority'), options)
  const body = contentOf(request)
  if (body instanceof Promise) return body.then(known => new ForwardedRequest(request, fields, known))
  return new ForwardedRequest(request, fields, body)
}

class ForwardedRequest extends CancellableRequest implements OriginRequest {
  readonly method: string
  readonly path: string
  readonly fields: readonly Field[]
  readonly body: OriginRequest['body']
  readonly upgrade: string | undefined
  readonly client: string
  readonly trace: OriginRequest['trace']
  readonly check: OriginRequest['check']
  readonly interim: OriginRequest['interim'] & {}

  constructor(received: IngressRequest, fields: readonly Field[], body: OriginRequest['body']) {
    super(cancellationOf(received))
    this.method = received.method
    this.path = pathOf(received.target) ?? '*'
    this.fields = fields
    this.body = body
    this.upgrade = upgradeOf(received)
    this.client = received.client
    this.trace = received.trace
    this.check = received.check
    this.interim = forwardInterim(received)
  }
}

/** Interim responses per request; limited because each is buffered even if the client does not read. */
const interimsMax = 8
/** 1xx has no content. Cookies and fields that affect the whole host are only accepted in the final response. */
const notInterim = /^(content-length|set-cookie|alt-svc|strict-transport-security|x-inxt-.*|x-ipfs-.*)$/i

/**
 * RFC 9110 §15.2: a proxy forwards interim responses that it did not request itself, such as early hints (RFC 8297).
 */
function forwardInterim({ interim }: IngressRequest): OriginRequest['interim'] & {} {
  let left = interimsMax
  return (status, fields) => {
    if (left-- > 0)
      interim?.(
        status,
        endToEnd(fields).filter(([name]) => !notInterim.test(name)),
      )
  }
}

/** After these upgrades (TLS: RFC 2817), the client could send requests that the rules of the site never see. */
const carriesRequests = /^(h2c?(-\d+)?|https?|tls)(\/|$)/i
const protocolSyntax = /^[\w!#$%&'*+.^`|~-]+(\/[\w!#$%&'*+.^`|~-]+)?$/

/** RFC 9110 §7.8 */
function upgradeOf({ fields, version }: IngressRequest): string | undefined {
  const offered = version === '1.1' ? fieldValue(fields, 'upgrade') : undefined
  if (offered === undefined || !/(^|,)\s*upgrade\s*(,|$)/i.test(fieldValue(fields, 'connection') ?? ''))
    return undefined
  const protocols = offered.split(',').map(text => text.trim())
  return (
    protocols.filter(one => protocolSyntax.test(one) && !carriesRequests.test(one)).join(', ') || undefined
  )
}

export function responseFrom(request: IngressRequest, answer: OriginAnswer, which: string): IngressResponse {
  const { status, body, whole, trailers, tunnel } = answer
  const fields = withVaryByCoding(endToEnd(answer.fields, isLength))
  const length = fieldLines(answer.fields, 'content-length')[0]
  const sizeBytes = status === 204 ? 0 : length === undefined ? undefined : Number(length)
  if (tunnel)
    return { status, fields: [...fields, ...upgradeFields(answer)], body: undefined, sizeBytes, tunnel }
  const source = () => ({ from: 'origin', which }) as const
  if (status === 204 || status === 304 || request.method === 'HEAD')
    return { status, fields, body: undefined, sizeBytes, source }
  // A body in memory needs one write, and no stream.
  if (whole !== undefined) return { status, fields, body: whole, sizeBytes: whole.length, source }
  return { status, fields, body, sizeBytes, trailers, source }
}

const isLength = (name: string): boolean => isNamed(name, 'content-length')

/** The only response whose Upgrade field is meant for the client (RFC 9110 §7.8). */
function upgradeFields({ fields }: OriginAnswer): Field[] {
  return [['Connection', 'upgrade'], ...fields.filter(([name]) => name.toLowerCase() === 'upgrade')]
}

/** The body is in memory, so all requests waiting for the same resource can share it. */
export function originFailed(outcome: OriginFailure): IngressResponse {
  const { failure, isOfHost } = outcome
  const isOriginUnreachable = failure === 'refused' || (failure === 'down' && !isOfHost)
  return { ...failurePage(outcome), isOriginUnreachable }
}

function failurePage({ failure, what, isStopped, needsLength }: OriginFailure): IngressResponse {
  if (failure === 'refused') return originRefused(what)
  if (needsLength)
    return errorPage({
      status: 411,
      title: 'The upload needs a length',
      what: `The request has no Content-Length, and ${what}.`,
      meaning: 'Nothing was sent to the origin server, which might read such an upload as empty.',
      hint: 'Send Content-Length. The owner of the site can allow streaming with "buffer": false in _proxy.json.',
    })
  if (isStopped)
    return errorPage({
      status: 503,
      title: 'This application is stopped',
      what: `${what}.`,
      meaning: 'It answers again when its owner starts it.',
      hint: 'Try again later.',
    })
  return errorPage({
    status: failure === 'silent' ? 504 : failure === 'busy' ? 503 : 502,
    title:
      failure === 'silent'
        ? 'The origin server did not respond in time'
        : 'The origin server is not responding',
    what: `the site’s origin server failed: ${what}.`,
    meaning: 'This page comes from the site’s own server, and the edge has no cached copy.',
    hint: 'Try again in a moment.',
  })
}

function originRefused(what: string): IngressResponse {
  return errorPage({
    status: 502,
    title: 'This edge may not contact the origin server',
    what: `The origin server of this site was not contacted: ${what}.`,
    meaning:
      'An origin server needs a public address that is not an edge, the port 80 or 443, and all secrets ' +
      'that its settings name.',
    hint:
      'The owner of the site must correct the settings of the origin server. ' +
      'Operators of edges can allow more with origin.ports and origin.privateNetworks.',
  })
}

export function loopDetected(): IngressResponse {
  return errorPage({
    status: 508,
    title: 'The request is in a loop',
    what: 'The request has already passed this edge several times.',
    meaning: 'The origin server of the site is this edge or forwards back to it.',
    hint: 'The owner of the site must configure another origin server.',
  })
}
