// Runs the functions of a version with `placement` at the site's home edge, over the path to a shield (shield.ts).
//
// The visitor's edge has applied all rules, and sends the request as it would to its own process. The shield's field,
// which no visitor can set, says the rest. The home edge never passes the request on, and sets the same field in every
// response after which the function may have run. Without it, the visitor's edge runs the function.

import { Fault, isFault } from '../../base/fault.ts'
import type { FunctionVersion, SiteFunctions } from '../dependencies.ts'
import { originRequest, responseFrom } from '../pipeline/forward-to-origin.ts'
import { functionFailed } from '../pipeline/functions.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import { emptyResponse, emptyTrace, type Field, isNamed, withChanges } from '../semantics/message.ts'
import {
  endToEnd,
  failureField,
  isGrpc,
  type Origin,
  type OriginRequest,
  shieldField,
} from './origin-messages.ts'
import { askShield, processing, relayedMethods } from './shield.ts'
import { withShieldReply } from './shield-field.ts'

type Call = FunctionVersion &
  OriginRequest['nearEdge'] &
  Pick<OriginRequest, 'visit' | 'callFields'> &
  Readonly<{ route: string; calledRoot?: string; id?: string | undefined }>

const ran = { hasRun: true }

/** Returns the body as `unsent` if the function has to run here. Fault function/limited if it may have run already. */
export async function runAtHome(home: Origin, call: Call, request: OriginRequest) {
  const { method, upgrade, body, visit } = request
  if (!relayedMethods.test(method) || (upgrade && body) || isGrpc(request.fields)) return { unsent: body }
  // An edge that would ignore `callFields` finds another version, and declines.
  const version = call.callFields && { root: '', calledRoot: call.root }
  const asked = { call: JSON.stringify({ ...call, ...version, visit }) }
  const outcome = await askShield(home, request, asked, ({ hasRun = false }) => hasRun)
  if (!('failure' in outcome)) return outcome
  throw new Fault('function/limited', `the home edge of ${call.label} did not answer`, {
    meaning: 'The function may have run there, so the request was not repeated.',
    hint: 'Check whether the request has had its effect, and try again.',
  })
}

export function answerAsHome(service: SiteFunctions | undefined): IngressStep {
  return (context, next) => {
    const call = context.request.fromEdge?.call
    return service && call !== undefined ? runHere(service, context, JSON.parse(call)) : next(context)
  }
}

async function runHere(service: SiteFunctions, context: RequestContext, call: Call) {
  const { request } = context
  const site = required(context, 'site')
  const { root, calledRoot, isPreview, route, visit, callFields, address, country, id } = call
  const isSame = (calledRoot ?? root) === site.root && Boolean(isPreview) === Boolean(site.isPreview)
  if (!isSame || !(await service.find(site, request))) return emptyResponse(409, [])
  const received = await originRequest(context, { name: '' })
  // The other edge can take a large body back until the function's process reads it.
  async function* accepted(body: AsyncIterable<Uint8Array>) {
    request.interim?.(processing, withShieldReply([], ran))
    yield* body
  }
  const sent = withChanges(received, {
    fields: endToEnd(request.fields, name => isNamed(name, shieldField)),
    body: received.body && accepted(received.body),
    visit,
    callFields,
    nearEdge: { address, country },
    trace: { ...emptyTrace(), id },
  })
  try {
    const response = responseFrom(request, await service.request(site, route, sent), 'function')
    return { ...response, fields: withShieldReply(response.fields, ran), isRelayed: true }
  } catch (error) {
    if (!isFault(error)) throw error
    if (error.code === 'function/unavailable') return emptyResponse(503, [])
    const page = functionFailed(error)
    const failure: Field = [failureField, Buffer.from(page.failure ?? '').toString('base64')]
    return { ...page, fields: withShieldReply([...page.fields, failure], ran) }
  }
}
