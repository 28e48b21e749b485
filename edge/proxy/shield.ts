// Sends requests to the shield of an origin: the one edge that fetches from it for all.
//
// Requests that fill the cache always go there. Others are relayed past the shield's cache if that is the quicker way.
// The shield gets the visitor's request, and applies the site's cache rules itself. Request and response name the
// version of the site. If the shield declines or cannot connect, this edge contacts the origin directly. If it dies,
// this edge does so only with a repeatable request. A request that the origin has failed to answer is not sent again.
//
// A late or failed request has both ways checked. If only the other one works, a repeatable request changes to it.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { within } from '../../base/concurrency/within.ts'
import { isFault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'
import { isMarkedPublic } from '../cache/credentials.ts'
import { parseDirectives, secondsOf } from '../cache/parse-cache-control.ts'
import { freshnessOf, noHeuristic } from '../cache/response-age.ts'
import { isOffered } from '../cache/storable.ts'
import { failed, originRequest, responseFrom } from '../pipeline/forward-to-origin.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import { discard, noBody } from '../semantics/body.ts'
import { Canceller, cancellationOf } from '../semantics/cancellation.ts'
import {
  type Answer,
  type EdgeRequest,
  emptyResponse,
  type Field,
  fieldLines,
  fieldValue,
  hasField,
  type IngressRequest,
  type IngressResponse,
  isNamed,
  withChanges,
} from '../semantics/message.ts'
import { hasConnectionLogin } from './connection-login.ts'
import { HeldBody } from './held-body.ts'
import {
  announcesContent,
  isGrpc,
  isRepeatable,
  type Origin,
  type OriginAnswer,
  type OriginFailure,
  type OriginRequest,
  type Outcome,
  remoteTimeField,
  shieldField,
  wasSent,
} from './origin-messages.ts'
import { lateMs, type ShieldUse, type ShieldWay } from './other-edges.ts'
import { edgeRequestField, readShieldReply, type ShieldReply, withShieldReply } from './shield-field.ts'

interface ShieldOptions extends Pick<Clock, 'now' | 'after'> {
  /** Returns undefined if this edge is the shield, or if there is none for this use. */
  readonly find: (use: ShieldUse) => Promise<Origin | undefined>
  readonly check: () => Promise<ShieldWay | undefined>
  readonly name: string
}

/** Time after which no further edge is asked for a copy. Each may wait for a connection to the origin. */
const borrowMs = 8000
/** A shield sends this field if it shares only what a stranger has got, or what the origin calls public. */
const carefulField: Field = ['x-inxt-credentials', 'all']
/** The interim status with which the shield accepts a relayed body. */
export const processing = 102
export const relayedMethods = /^(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)$/

export function throughShield(options: ShieldOptions): IngressStep {
  const { find, check } = options
  return async (context, next) => {
    const { request } = context
    const use = useOf(context)
    const shield = use && (await find(use))
    const [cancellation, canceller] = [cancellationOf(request), new Canceller()]
    if (cancellation.reason !== undefined) throw cancellation.reason
    cancellation.watch({ cancelled: reason => canceller.cancel(reason!) })
    const attempt = { ...context, request: withChanges(request, {}, canceller) }
    let isDirect = false
    const direct: typeof next = given => {
      isDirect = true
      return next(given)
    }
    const answer = Promise.resolve(shield ? send(attempt, direct, shield, options) : direct(attempt))
    const early = await within(options, lateMs, answer)
    if (early?.isOriginUnreachable) void check()
    if (early !== undefined) return early
    let way = await Promise.race([answer, check()])
    const mayRepeat = use && /^(GET|HEAD)$/.test(request.method) && announcesContent(request) === false
    if (!mayRepeat) return answer
    // Neither way may work until a third edge relays. The pauses double, because long polls are late too.
    for (let pauseMs = lateMs; way !== (isDirect ? 'only' : 'broken'); pauseMs *= 2) {
      if (typeof way !== 'string' || (await within(options, pauseMs, answer))) return answer
      way = await Promise.race([answer, check()])
    }
    const other = isDirect ? await find(use) : undefined
    if (isDirect && !other) return answer
    canceller.cancel(new Error('The request has changed its way.'))
    answer.then(
      late => discard(late.body),
      () => {},
    )
    return other ? send(context, next, other, options) : next(context)
  }
}

/** Asks other edges for a stale copy. They are asked in turn, because each tries the origin first. */
export function borrowCopies(
  spares: () => Promise<(Origin | undefined)[]>,
  options: ShieldOptions,
): IngressStep {
  const borrow = async (context: RequestContext, failure: IngressResponse) => {
    const endsAt = options.now() + borrowMs
    for (const edge of await spares()) {
      if (options.now() > endsAt) break
      const response = edge && (await send(context, () => failure, edge, options))
      if (response !== undefined && response !== failure) return response
    }
    return failure
  }
  return (context, next) =>
    useOf(context) === 'cache'
      ? andThen(next(context), response =>
          response.isOriginUnreachable ? borrow(context, response) : response,
        )
      : next(context)
}

async function send(
  context: RequestContext,
  next: (context: RequestContext) => Answer,
  shield: Origin,
  { name, now, check }: ShieldOptions,
): Promise<IngressResponse> {
  const { request } = context
  const use = useOf(context)
  const changes = { target: request.proxied!.publicTarget, fields: withAgeLimit(context, now()) }
  const visit = { ...context, request: withChanges(request, changes) }
  const { root } = required(context, 'site')
  const sent = await originRequest(visit, { name, passesHost: true })
  const beganAt = now()
  const outcome = await askShield(
    shield,
    sent,
    { version: root, isForRelay: use === 'relay' },
    ({ version }, answer) => version === root && (use === 'relay' || !mayBePersonal(answer, request)),
  )
  if ('unsent' in outcome) {
    void check()
    return next({ ...context, request: withChanges(request, { body: outcome.unsent ?? noBody }) })
  }
  if (request.trace) request.trace.origin = shield.name.replace('http://', 'shield:')
  if ('failure' in outcome) return failed(request, outcome)
  if (request.trace) request.trace.originMs = now() - beganAt
  const response = responseFrom(request, outcome, shield.name)
  // It would describe the first request in every later hit.
  return { ...response, fields: response.fields.filter(([field]) => !isNamed(field, 'cache-status')) }
}

/** Keeps the shield from answering with a copy from before a change of which it has not heard. */
function withAgeLimit({ request: { fields }, changedAt }: RequestContext, now: number): readonly Field[] {
  if (changedAt === undefined) return fields
  const limitS = Math.floor((now - changedAt) / 1000)
  const askedS = secondsOf(parseDirectives(fieldLines(fields, 'cache-control')), 'max-age') ?? limitS
  // The first of two equal directives counts.
  return [['Cache-Control', `max-age=${Math.min(limitS, askedS)}`], ...fields]
}

/** Returns the body as `unsent` if this edge may still answer by itself. */
export async function askShield(
  shield: Origin,
  sent: OriginRequest,
  asked: EdgeRequest,
  isUsable: (reply: ShieldReply, answer: OriginAnswer) => boolean,
): Promise<Outcome | { readonly unsent: OriginRequest['body'] }> {
  const body = sent.body && new HeldBody(sent.body)
  const fields: Field[] = [...sent.fields, edgeRequestField(asked)]
  const interim = (status: number, received: readonly Field[]): void =>
    hasField(received, shieldField) ? body?.accept() : sent.interim?.(status, received)
  const outcome = await shield.request(withChanges(sent, { fields, body, interim })).catch(reason => {
    body?.close()
    throw reason
  })
  const reply = 'failure' in outcome ? {} : readShieldReply(outcome.fields)
  if (!('failure' in outcome) && isUsable(reply, outcome)) {
    const tookMs = Number(fieldValue(outcome.fields, remoteTimeField))
    if (sent.trace && tookMs >= 0) sent.trace.remoteMs = tookMs
    if (body) void outcome.ended.then(() => body.close())
    return outcome
  }
  if (!('failure' in outcome)) discard(outcome.body)
  const failure = finalFailure(outcome, reply, isRepeatable(sent))
  const unsent = body?.takeBack()
  if (failure === undefined && (body === undefined || unsent !== undefined)) return { unsent }
  body?.close()
  return failure ?? { failure: 'down', what: 'the shield could not pass the upload on' }
}

function useOf({ request, isShared, isVersionHost }: RequestContext): ShieldUse | undefined {
  const { method, fields, addedFields, check } = request
  if (request.fromEdge) return undefined
  if (isShared) return 'cache'
  // A check is about this edge. The shield would drop fields such as X-Forwarded-User.
  if (check !== undefined || addedFields?.length || isVersionHost) return undefined
  // The HTTP/1.1 between edges cannot carry these, nor all methods.
  if (isGrpc(fields) || hasConnectionLogin(fields)) return undefined
  if (hasField(fields, 'upgrade') && announcesContent(request)) return undefined
  return relayedMethods.test(method) ? 'relay' : undefined
}

/** Returns undefined if the request may still go to the origin directly. */
function finalFailure(
  outcome: Outcome,
  { failure }: ShieldReply,
  mayRepeat: boolean,
): OriginFailure | undefined {
  if ('failure' in outcome) {
    if (outcome.failure === 'silent') return outcome
    const what = 'the connection to its shield was lost'
    return wasSent(outcome.failure) && !mayRepeat ? { ...outcome, what } : undefined
  }
  return failure && { failure, what: 'it did not answer the shield' }
}

/** Whether the shield took a response from its cache that nobody has offered, or that may be another user's. */
function mayBePersonal(
  { status, fields }: Pick<IngressResponse, 'status' | 'fields'>,
  request: IngressRequest,
): boolean {
  const how = fieldValue(fields, 'cache-status')?.split(',').at(-1) ?? ''
  if (!/; (hit|collapsed|fwd-status=(304|5\d\d); stored)/.test(how)) return false
  const times = { requestedAt: request.receivedAt, receivedAt: request.receivedAt }
  const freshness = freshnessOf({ status, fields }, times, noHeuristic)
  const isConfirmed = how.includes('fwd-status=304')
  if (status < 500 && !isConfirmed && !isOffered({ status, fields, freshness }, request)) return true
  return fieldValue(fields, carefulField[0]) !== carefulField[1] && !isMarkedPublic(fields, freshness)
}

/**
 * Answers another edge with `pull`. A response without the shield's field tells that edge that it may contact the
 * origin itself, so each response after which the origin may have acted must have the field.
 */
export async function answerAsShield(context: RequestContext, pull: () => Answer): Promise<IngressResponse> {
  const { request } = context
  const { root } = required(context, 'site')
  const { version = root, call } = request.fromEdge!
  if (version !== root || call !== undefined) return emptyResponse(409, [])
  if (announcesContent(request)) request.interim?.(processing, withShieldReply([], { version }))
  try {
    const response = await pull()
    // The edge's own error pages get no version, because the other edge may well reach the origin.
    if (response.status >= 500 && response.source === undefined) return { ...response, isRelayed: true }
    const fields = response.fields.filter(([name]) => !isNamed(name, carefulField[0]))
    return { ...response, fields: [...withShieldReply(fields, { version }), carefulField], isRelayed: true }
  } catch (error) {
    if (!isFault(error) && !request.signal.aborted) throw error
    return { ...failed(request, { failure: 'broken', what: 'the request was interrupted' }), isRelayed: true }
  }
}
