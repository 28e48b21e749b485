// Enforces the rules that belong to a site, for all its versions and tunnels. Nothing of a version is read before.

import { fromUtf8 } from '../../base/bytes.ts'
import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { withoutFault } from '../../base/fault.ts'
import type { Sites } from '../dependencies.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import type { AccessGuard, Next } from '../rules/access-guard.ts'
import { changeSession, isSessionPath, withSessions } from '../rules/password-sessions.ts'
import { type RuleMatcher, Visit } from '../rules/rule-matcher.ts'
import { closed } from '../rules/rule-responses.ts'
import { type RuleSet, ruleSetOf } from '../rules/rule-set.ts'
import { selectsVisitors } from '../rules/site-rule.ts'
import { chunksOf, collect, discard } from '../semantics/body.ts'
import {
  type Answer,
  bytesResponse,
  emptyResponse,
  fieldValue,
  type IngressResponse,
  withChanges,
} from '../semantics/message.ts'
import { isServicePath, passToService, withoutIdentity } from './forward-auth.ts'

/** A token has at least 128 bits (RFC 8555 §8.3). */
const challengePath = /^\/\.well-known\/acme-challenge\/[\w-]{22,256}$/
const keyAuthorization = /^[\w-]{22,256}\.[\w-]{43}\s*$/
const keyAuthorizationBytesMax = 512

/** Returns undefined if no rules of a site apply to the request. */
export type FindRules = (context: RequestContext) => RuleSet | 'unknown' | undefined

export function findRules({ rulesOf }: Sites, isByHash: (host: string) => boolean): FindRules {
  return context => {
    if (rulesOf === undefined) return undefined
    const { label, sequence } = required(context, 'site')
    if (sequence === 0 && isByHash(required(context, 'authority').host)) return undefined
    const rules = rulesOf(label)
    return typeof rules === 'object' ? ruleSetOf(rules) : rules
  }
}

export const rulesUnknown = (): IngressResponse =>
  closed('this edge does not have the current rules of the site')

export function siteRules(find: FindRules, guard: AccessGuard): IngressStep {
  return (context, next) => {
    if (context.request.isForFiles || context.request.filesOf) return next(context)
    const set = find(context)
    if (set === undefined) return next(context)
    if (set === 'unknown') return rulesUnknown()
    if (set.formRules.length === 0) return withServices(guard, set, context, next)
    if (!isSessionPath(context))
      return andThen(withSessions(guard, set, context), known => withServices(guard, set, known, next))
    const visit = new Visit(context)
    const rules = set.select(visit).filter(guardsForm)
    return guard.enforce(visit, set, rules, admitted => changeSession(guard, set, admitted))
  }
}

/** Rules about pages, such as a block of all POST requests, must not keep visitors from signing in. */
function guardsForm({ effect: { action }, when, unless }: RuleMatcher): boolean {
  if (action === 'block') return [when, unless].some(selectsVisitors)
  return action === 'allow' || action === 'limit' || action === 'ban'
}

function withServices(guard: AccessGuard, set: RuleSet, context: RequestContext, next: Next): Answer {
  if (set.authRules.length === 0) return enforce(guard, new Visit(context), set, next)
  const visit = new Visit(withoutIdentity(context, servicesOf(set.authRules)))
  const services = servicesOf(set.authRules.filter(rule => rule.isForHost(visit)))
  const service = services.find(one => isServicePath(context, one))
  if (service === undefined) return enforce(guard, visit, set, next)
  const others = set.select(visit).filter(({ effect }) => effect.action !== 'auth')
  const pass: Next = admitted =>
    guard.upgrade(admitted) ?? passToService(guard.sources.pull, service, admitted)
  return guard.enforce(visit, set, others, pass)
}

const servicesOf = (rules: readonly RuleMatcher[]) =>
  rules.flatMap(({ effect }) => (effect.action === 'auth' ? effect : []))

function enforce(guard: AccessGuard, visit: Visit, set: RuleSet, next: Next): Answer {
  const rules = set.select(visit)
  if (rules.length === 0) return next(visit.context)
  const { method, target } = visit.request
  if (method !== 'GET' || !challengePath.test(target)) return guard.enforce(visit, set, rules, next)
  // An origin may order its own certificate. Authorities ask from many countries, and cannot log in.
  const kept = rules.filter(
    ({ effect, when }) =>
      effect.action === 'limit' || effect.action === 'ban' || when.addresses !== undefined,
  )
  return guard.enforce(visit, set, kept, async context =>
    onlyChallenge(
      target,
      await next({ ...context, request: withChanges(context.request, { acceptsFiles: false }) }),
    ),
  )
}

/** Many applications answer every path with a page, which the rules must still protect. */
async function onlyChallenge(
  path: string,
  { status, fields, body }: IngressResponse,
): Promise<IngressResponse> {
  const head = [['Cache-Control', 'no-store']] as const
  if (status === 200 && body !== undefined) {
    const bytes = await collect(chunksOf(body), keyAuthorizationBytesMax).catch(withoutFault)
    const isProof = bytes !== undefined && keyAuthorization.test(fromUtf8(bytes) ?? '')
    return isProof ? { ...bytesResponse(200, head, bytes), isRelayed: true } : emptyResponse(404, head)
  }
  discard(body)
  const location = fieldValue(fields, 'location')
  return location?.endsWith(path)
    ? emptyResponse(302, [...head, ['Location', location]])
    : emptyResponse(404, head)
}
