// Redirects plain HTTP to HTTPS at every host that has a publicly trusted certificate, unless its owner allows HTTP.
//
// A load balancer that terminates TLS also speaks plain HTTP to the edge, and a redirect would send its visitors round
// in a circle. Most such requests show that. For the others, a repeated redirect gets a mark in its query: if that
// comes back over plain HTTP, the visitor is using HTTPS already.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { type IpNetwork, isInNetworks } from '../../base/ip-address.ts'
import { isLoopbackClient, isOwnAgent, standInAddress } from '../../base/pages/own-requests.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import type { HasCertificate } from '../rules/access-guard.ts'
import type { ClientLimits } from '../rules/client-limits.ts'
import { toHttps } from '../rules/rule-responses.ts'
import { fieldValue, hasField, type IngressRequest, withChanges } from '../semantics/message.ts'
import { parseTarget } from '../semantics/request-target.ts'
import { allowsHttp } from '../sites/proxy-file.ts'

export interface HttpsRedirect {
  readonly port: number
  /** Must neither order a certificate nor wait for one. */
  readonly hasTrustedCertificate: HasCertificate
  readonly trustedProxies: readonly IpNetwork[]
}

const loopMark = 'inxt-https=1'

export function httpsRedirect(options: HttpsRedirect | undefined, limits: ClientLimits): IngressStep {
  if (options === undefined) return (context, next) => next(context)
  const { port, hasTrustedCertificate, trustedProxies } = options
  return (context, next) => {
    const { request } = context
    const { text } = required(context, 'target')
    if (text.endsWith(`?${loopMark}`) || text.endsWith(`&${loopMark}`)) {
      const unmarked = withTarget(context, text.slice(0, -loopMark.length - 1))
      return request.secure ? toHttps(unmarked, port) : next(unmarked)
    }
    if (request.secure || isInternal(request) || mayHaveUsedHttps(request, trustedProxies))
      return next(context)
    // The origin may order its own certificate, and an authority asks over plain HTTP.
    if (text.startsWith('/.well-known/acme-challenge/') || allowsHttp(context.rules?.proxy?.file))
      return next(context)
    return andThen(hasTrustedCertificate(required(context, 'authority').host), has => {
      if (!has) return next(context)
      const target = limits.countRedirect(context)
        ? text
        : `${text}${text.includes('?') ? '&' : '?'}${loopMark}`
      const response = toHttps(context, port, target)
      // A cache that repeated the redirect would keep a loop going.
      return { ...response, fields: [...response.fields, ['Cache-Control', 'no-store']] }
    })
  }
}

function withTarget(context: RequestContext, target: string): RequestContext {
  const request = withChanges(context.request, { target })
  return { ...context, request, target: parseTarget(request.method, target) }
}

/** Whether the request comes from this server or from INXT itself. Whoever fakes that only keeps plain HTTP. */
function isInternal(request: IngressRequest): boolean {
  const { client, fields, fromEdge, isFromFunction, isForFiles, filesOf, check } = request
  if (fromEdge || isFromFunction || isForFiles || filesOf || check) return true
  return (
    isLoopbackClient(client) ||
    client === standInAddress ||
    isOwnAgent(fieldValue(fields, 'user-agent') ?? '')
  )
}

function mayHaveUsedHttps({ client, fields }: IngressRequest, trustedProxies: readonly IpNetwork[]): boolean {
  // Browsers send Fetch Metadata only over HTTPS, and an HTTPS page can open no plain WebSocket.
  if (hasField(fields, 'sec-fetch-site')) return true
  if (hasField(fields, 'upgrade') && fieldValue(fields, 'origin')?.startsWith('https:')) return true
  const scheme =
    fieldValue(fields, 'x-forwarded-proto') ??
    /proto="?(\w+)/i.exec(fieldValue(fields, 'forwarded') ?? '')?.[1]
  if (scheme !== undefined) return /https|wss/i.test(scheme)
  // X-Forwarded-For is no sign: a visitor's own proxy, such as Squid, adds it too.
  return isInNetworks(client, trustedProxies)
}
