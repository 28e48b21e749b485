// Asks another service whether a request may pass, like Caddy's `forward_auth` and Traefik's ForwardAuth.
//
// The service gets a GET with the visitor's header fields and X-Forwarded-*. A status of 2xx admits the request, and
// any other response goes to the visitor. Nothing is cached, so a sign-out takes effect at once.

import { errorPage } from '../error-page.ts'
import { endToEnd, spelling } from '../proxy/origin-messages.ts'
import type { OriginPull } from '../proxy/origin-pull.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import { discard, noBody } from '../semantics/body.ts'
import { formatAuthority } from '../semantics/host-and-port.ts'
import { memoized } from '../semantics/memoized.ts'
import {
  type Answer,
  emptyResponse,
  type Field,
  type IngressRequest,
  isNamed,
  withChanges,
} from '../semantics/message.ts'
import { type AuthService, splitServiceUrl } from '../sites/auth-service.ts'
import { noRules } from '../sites/rule-files.ts'

const addressOf = memoized(url => splitServiceUrl(url)!)
/** Fields about the page or the visitor's body, which would change the status of the check. */
const isOfPage = memoized(name => /^(content-(length|encoding)|range|if-.*)$/i.test(name))

const copies = ({ copyHeaders = [] }: AuthService, name: string): boolean =>
  copyHeaders.some(one => spelling(one) === spelling(name))

export function forwardAuth(pull: OriginPull, service: AuthService): IngressStep {
  return async (context, next) => {
    const { request } = context
    const check = { method: 'GET', body: noBody, fields: endToEnd(request.fields, isOfPage), interim() {} }
    const target = { kind: 'origin', alias: '', keepsUrls: true, ...addressOf(service.url) } as const
    const verdict = await pull(forService(context, check), target)
    if (verdict.failure !== undefined) {
      // The request log then takes the reason from the page, which names the sign-in service.
      if (request.trace) request.trace.failure = undefined
      return serviceFailed(verdict.status, verdict.failure)
    }
    const cookies = verdict.fields.filter(([name]) => isNamed(name, 'set-cookie'))
    if (verdict.status === 401 && service.signIn !== undefined && /^(GET|HEAD)$/.test(request.method)) {
      discard(verdict.body)
      const location = signInUrl(context, service.signIn)
      return emptyResponse(302, [['Location', location], ['Cache-Control', 'no-store'], ...cookies])
    }
    if (verdict.status < 200 || verdict.status > 299) {
      if (request.method === 'HEAD') discard(verdict.body)
      // The lifetime of a login form must not become that of the page.
      const fields = verdict.fields.filter(([name]) => !/^((cdn-)?cache-control|etag)$/i.test(name))
      return { ...verdict, fields: [...fields, ['Cache-Control', 'no-store']] }
    }
    discard(verdict.body)
    const isKept = ([name]: Field): boolean => !copies(service, name)
    const identity = verdict.fields.filter(field => !isKept(field))
    const admitted = withChanges(request, {
      fields: request.fields.filter(isKept),
      addedFields: [...(request.addedFields ?? []).filter(isKept), ...identity],
    })
    // The request log names the origin of the page.
    if (request.trace) request.trace.origin = request.trace.originMs = undefined
    const response = await next({ ...context, request: admitted })
    // A service renews its session in an approval.
    return { ...response, fields: [...cookies, ...response.fields], representation: undefined }
  }
}

/**
 * Removes the fields that only the services may set. Origins trust them on every path, also where no rule applies.
 * Authorization stays: it proves itself, and a service may need it.
 */
export function withoutIdentity(context: RequestContext, services: readonly AuthService[]): RequestContext {
  const { request } = context
  const fields = request.fields.filter(
    ([name]) => isNamed(name, 'authorization') || !services.some(service => copies(service, name)),
  )
  if (fields.length === request.fields.length) return context
  return { ...context, request: withChanges(request, { fields }) }
}

export function isServicePath(context: RequestContext, { servicePath }: AuthService): boolean {
  if (servicePath === undefined) return false
  const { text, unfit } = required(context, 'target')
  return unfit === undefined && text.startsWith(servicePath.endsWith('/') ? servicePath : `${servicePath}/`)
}

export function passToService(pull: OriginPull, service: AuthService, context: RequestContext): Answer {
  const { origin } = addressOf(service.url)
  const path = required(context, 'target').text
  return pull(forService(context), { kind: 'origin', origin, path, alias: '' })
}

/** The version's rules are left out. With `fallbacks` or `host`, a publisher could choose who answers the check. */
function forService(context: RequestContext, changes: Partial<IngressRequest> = {}): RequestContext {
  const { request } = context
  const addedFields: Field[] = [
    ['X-Forwarded-Method', request.method],
    ['X-Forwarded-Uri', required(context, 'target').text],
    ['X-Real-IP', request.client],
  ]
  return { ...context, rules: noRules, request: withChanges(request, { ...changes, addedFields }) }
}

function serviceFailed(status: number, what: string): Answer {
  return errorPage({
    status,
    title: 'The sign-in service is unavailable',
    what,
    meaning: 'This server decides who may see the page, so nobody is admitted without it.',
    hint: 'Try again in a moment. If that fails too, the owner of the site must check the service and its rule.',
  })
}

function signInUrl(context: RequestContext, start: string): string {
  if (!start.endsWith('=')) return start
  const origin = `${context.request.secure ? 'https' : 'http'}://${formatAuthority(required(context, 'authority'))}`
  return start + encodeURIComponent(origin + required(context, 'target').text)
}
