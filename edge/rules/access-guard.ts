// Carries out the rules that match a request. A rule that cannot be evaluated refuses the request.
//
// A password is sent by Basic authentication (RFC 7617) or by a form (password-sessions.ts), and is not passed on.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { assert, isFault } from '../../base/fault.ts'
import type { SecretsOf } from '../dependencies.ts'
import { forwardAuth } from '../pipeline/forward-auth.ts'
import type { OriginPull } from '../proxy/origin-pull.ts'
import { readSecrets } from '../proxy/origin-server.ts'
import { type RequestContext, required } from '../request-context.ts'
import { memoized } from '../semantics/memoized.ts'
import { type Answer, fieldValue, type IngressResponse, isNamed, withChanges } from '../semantics/message.ts'
import { smokeTestAgent } from '../sites/smoke-test-paths.ts'
import { ClientLimits, type LimitMemory } from './client-limits.ts'
import { effectTraits } from './packed-rules.ts'
import { missingSecret, type PasswordRule, type Secrets } from './password-cookie.ts'
import { passwordForm } from './password-form.ts'
import { hasUserNames, isAccepted } from './passwords.ts'
import { guardAmong, type RuleMatcher, skips, type Visit } from './rule-matcher.ts'
import {
  closed,
  forbidden,
  maintenance,
  passwordRequired,
  redirect,
  toHttps,
  withoutSharing,
} from './rule-responses.ts'
import type { RuleSet } from './rule-set.ts'

/** Returns the country code of an address, or undefined if it is unknown. Rejects with a Fault without a database. */
export type CountryOf = (address: string) => string | undefined | Promise<string | undefined>

/** Whether a TLS handshake for the host would get a certificate. */
export type HasCertificate = (host: string) => boolean | Promise<boolean>

export interface AccessSources {
  readonly secretsOf: SecretsOf | undefined
  readonly countryOf: CountryOf | undefined
  readonly isByHash: (host: string) => boolean
  readonly isTeam: () => boolean
  /** Returns 0 for a host without HTTPS. */
  readonly httpsPortOf: (host: string) => number
  readonly hasCertificate: HasCertificate | undefined
  readonly pull: OriginPull
}

export type Next = (context: RequestContext) => Answer

export class AccessGuard {
  readonly sources: AccessSources
  readonly limits: ClientLimits
  readonly #clients = memoized((): { country?: string } => ({}))

  constructor(sources: AccessSources, memory?: LimitMemory) {
    this.sources = sources
    this.limits = new ClientLimits(memory)
  }

  /** `selected` are rules that `set.select` has returned. */
  enforce(visit: Visit, set: RuleSet, selected: readonly RuleMatcher[], next: Next): Answer {
    const needsCountry = selected.some(
      rule => rule.when.countries !== undefined || (rule.unless.countries && !rule.exempts(visit)),
    )
    return andThen(needsCountry ? this.#countryOf(visit.request.client) : '', country => {
      if (typeof country !== 'string') return country
      const matching = selected.filter(({ when }) => when.countries?.includes(country) ?? true)
      if (matching.length === 0) return next(visit.context)
      const binding = matching.filter(
        rule => !rule.exempts(visit) && !rule.unless.countries?.includes(country),
      )
      const allowing = binding.filter(({ effect }) => effect.action === 'allow')
      const rules = binding.filter(rule => !allowing.some(allow => skips(allow, rule)))
      if (allowing.length > 0) note(visit.context, allowing[0]!)
      const refusal = this.#refusal(visit.context, rules)
      const answer = refusal ?? this.#admit(visit.context, set, matching, rules, next)
      return set.countsResponses ? this.#counted(visit.context, rules, answer) : answer
    })
  }

  /** Whether `_proxy.json` keeps published files from the public. Otherwise anybody can read them by their CID. */
  hidesFiles({ rules }: RequestContext): boolean {
    return this.sources.isTeam() || rules?.filesRoot !== undefined
  }

  #admit(
    context: RequestContext,
    set: RuleSet,
    matching: readonly RuleMatcher[],
    binding: readonly RuleMatcher[],
    next: Next,
  ): Answer {
    if (!matching.some(rule => rule.keepsOut)) return next(context)
    const hidesFiles = !set.isOfVersion || this.hidesFiles(context)
    const logins = binding.filter(({ effect }) => effectTraits[effect.action].needsLogin)
    const guard = guardAmong(matching)
    // The traffic counter learns no page of a request with a rule.
    if (guard !== undefined && context.request.trace?.rule === undefined) note(context, guard)
    return this.#logIn(context, set, logins, admitted =>
      guard !== undefined && !mayPassRules(context)
        ? forbidden()
        : andThen(next(admitted), response =>
            hidesFiles || response.isRelayed ? withoutSharing(response) : response,
          ),
    )
  }

  #counted(context: RequestContext, rules: readonly RuleMatcher[], answer: Answer): Answer {
    return andThen(answer, response => {
      // A ban would otherwise renew itself.
      if (response.isBanPage) return response
      for (const { id, effect } of rules)
        if (effect.action === 'limit') this.limits.countResponse(context, id, effect, response.status)
      return response
    })
  }

  /** Returns a response if the country cannot be looked up. */
  #countryOf(client: string): string | IngressResponse | Promise<string | IngressResponse> {
    const { countryOf } = this.sources
    if (countryOf === undefined) return closed('this server has no country database')
    const known = this.#clients(client)
    const found = known.country ?? countryOf(client)
    if (!(found instanceof Promise)) return (known.country = found ?? '')
    return found.then(
      country => country ?? '',
      error => (isFault(error) ? closed(error.message) : Promise.reject(error)),
    )
  }

  #refusal(context: RequestContext, rules: readonly RuleMatcher[]): IngressResponse | undefined {
    for (const rule of rules) {
      const response = this.#responseOf(context, rule)
      if (response === undefined) continue
      note(context, rule)
      return response
    }
    return undefined
  }

  #responseOf(context: RequestContext, { id, effect }: RuleMatcher): IngressResponse | undefined {
    const { receivedAt } = context.request
    switch (effect.action) {
      case 'block':
        return forbidden()
      case 'maintenance':
        return maintenance(effect, receivedAt)
      case 'redirect':
        return redirect(context, effect)
      case 'limit':
        return this.limits.countRequest(context, id, effect)
      case 'ban':
        return this.limits.findBan(context, id)
      default:
        // These refuse nothing here. A new action needs a case above, or an entry here.
        effect.action satisfies 'allow' | 'private' | 'password' | 'auth'
        return undefined
    }
  }

  #logIn(
    context: RequestContext,
    set: RuleSet,
    [rule, ...others]: readonly RuleMatcher[],
    next: Next,
  ): Answer {
    if (rule === undefined) return next(context)
    note(context, rule)
    const { request } = context
    const { effect } = rule
    const upgrade = this.upgrade(context)
    if (upgrade !== undefined && !set.isOfVersion) return upgrade
    const onward: Next = admitted =>
      this.#logIn({ ...admitted, logins: [...(context.logins ?? []), rule.id] }, set, others, next)
    if (effect.action === 'auth')
      return forwardAuth(this.sources.pull, effect)({ ...context, hasAuthService: true }, onward)
    assert(effect.action === 'password', 'a login is a password or forward auth')
    if (effect.form)
      return context.sessions?.includes(rule.id) ? onward(context) : this.#form(context, rule.id, effect)
    const password = context.password ?? fieldValue(request.fields, 'authorization')
    return this.#checkPassword(context, effect, password).then(refusal => {
      // Scripts that send the password of a `_proxy.json` over HTTP without being asked go on working.
      if (refusal?.status === 401 && upgrade !== undefined) {
        const hasHttps = this.sources.hasCertificate?.(required(context, 'authority').host) ?? true
        return andThen(hasHttps, has => (has ? upgrade : refusal))
      }
      if (refusal !== undefined) return refusal
      const fields = request.fields.filter(([name]) => !isNamed(name, 'authorization'))
      return onward({ ...context, password, request: withChanges(request, { fields }) })
    })
  }

  /** Returns the redirect for a plain request to a host that has HTTPS. */
  upgrade(context: RequestContext): IngressResponse | undefined {
    const port = context.request.secure ? 0 : this.sources.httpsPortOf(required(context, 'authority').host)
    return port === 0 ? undefined : toHttps(context, port)
  }

  /** Refuses the request if a secret of the rule is not available. */
  async withSecrets<Result>(
    context: RequestContext,
    rule: PasswordRule,
    use: (secrets: Secrets) => Result,
  ): Promise<Result | IngressResponse> {
    const { secretsOf, isByHash } = this.sources
    if (isByHash(required(context, 'authority').host))
      return closed('a path with a password is served only under the name of its site')
    const secrets = await readSecrets(secretsOf, required(context, 'site').label)
    if (secrets === undefined) return closed('this edge cannot read the secrets of the site')
    const missing = missingSecret(rule, secrets)
    return missing === undefined ? use(secrets) : closed(`the secret ${missing} is not set`)
  }

  #checkPassword(
    context: RequestContext,
    rule: PasswordRule,
    field = '',
  ): Promise<IngressResponse | undefined> {
    return this.withSecrets(context, rule, secrets => {
      const sent = /^basic +([a-z0-9+/]+=*)$/i.exec(field)?.[1]
      const isRight = (): boolean =>
        isAccepted(Buffer.from(sent!, 'base64').toString(), secrets[rule.secret]!)
      const verdict = sent !== undefined && this.limits.tryPassword(context, isRight)
      return verdict === true ? undefined : verdict || passwordRequired(required(context, 'authority').host)
    })
  }

  #form(context: RequestContext, id: string, rule: PasswordRule): Answer {
    const page = { host: required(context, 'authority').host, rule: id, to: required(context, 'target').text }
    return this.withSecrets(context, rule, secrets =>
      passwordForm({ ...page, asksForUser: hasUserNames(secrets[rule.secret]!) }),
    )
  }
}

/** A smoke test may come from an address that a rule admits, with a page that it has learned before the rule. */
function mayPassRules({ request: { target, fields, isFromFunction } }: RequestContext): boolean {
  return target === '/' || isFromFunction === true || fieldValue(fields, 'user-agent') !== smokeTestAgent
}

/** Names the rule in the request log. */
export function note({ request: { trace } }: RequestContext, { id }: RuleMatcher): void {
  if (trace !== undefined) trace.rule = id
}
