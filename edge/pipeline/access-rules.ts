// Enforces `httpsOnly` and the access rules of a version's `_proxy.json`, before functions, files and origins.

import { type IngressStep, required } from '../request-context.ts'
import type { AccessGuard, Next } from '../rules/access-guard.ts'
import { packAccessRule, packRules } from '../rules/packed-rules.ts'
import { Visit } from '../rules/rule-matcher.ts'
import { closed, toHttps } from '../rules/rule-responses.ts'
import { RuleSet } from '../rules/rule-set.ts'
import { proxyFileName } from '../sites/proxy-file.ts'
import type { ProxySettings } from '../sites/proxy-settings.ts'

const prepared = new WeakMap<ProxySettings, RuleSet>()

export function accessRulesOf(proxy: ProxySettings | undefined): RuleSet | undefined {
  if (proxy === undefined || proxy.file.access.length === 0) return undefined
  if (!prepared.has(proxy)) {
    const rules = proxy.file.access.flatMap((rule, i) => [
      ...packAccessRule(`${proxyFileName}#${i + 1}`, rule),
    ])
    prepared.set(proxy, new RuleSet(packRules(rules), true))
  }
  return prepared.get(proxy)
}

/** `httpsPort` is 0 without HTTPS. `atEdge` answers the requests that a rule applies to, in place of this server. */
export function accessRules(guard: AccessGuard, httpsPort: number, atEdge: Next | undefined): IngressStep {
  return (context, next) => {
    const { proxy } = required(context, 'rules')
    if (proxy === undefined || context.request.isForFiles || context.request.filesOf) return next(context)
    // Only edges can read an encrypted file.
    if (proxy.error !== undefined)
      return atEdge?.(context) ?? closed(`${proxyFileName} is invalid: ${proxy.error}`)
    const lacksHttps = proxy.file.httpsOnly && httpsPort !== 0 && !context.request.secure
    // The origin may order its own certificate, and an authority asks over plain HTTP.
    if (lacksHttps && !required(context, 'target').text.startsWith('/.well-known/acme-challenge/'))
      return toHttps(context, httpsPort)
    const set = accessRulesOf(proxy)
    if (set === undefined) return next(context)
    const visit = new Visit(context)
    const rules = set.select(visit)
    if (rules.length === 0) return next(context)
    return atEdge === undefined ? guard.enforce(visit, set, rules, next) : atEdge(context)
  }
}
