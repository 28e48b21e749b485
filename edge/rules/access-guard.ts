// Carries out the rules that match a request. A rule that cannot be evaluated refuses the request.
//
// A password is sent by Basic authentication (RFC 7617), and is not passed on.

import { hash, timingSafeEqual } from 'node:crypto'
import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { assert, isFault } from '../../base/fault.ts'
import { networkOf } from '../../base/ip-address.ts'
import type { SharedRates } from '../../base/limits/concurrent-rate-limiter.ts'
import { allocateKeyedRates, KeyedRates, type Rate } from '../../base/limits/keyed-rates.ts'
import type { SecretsOf } from '../dependencies.ts'
import { forwardAuth } from '../pipeline/forward-auth.ts'
import type { OriginPull } from '../proxy/origin-pull.ts'
import { readSecrets } from '../proxy/origin-server.ts'
import { type RequestContext, required } from '../request-context.ts'
import { memoized } from '../semantics/memoized.ts'
import { type Answer, fieldValue, type IngressResponse, isNamed, withChanges } from '../semantics/message.ts'
import type { RuleMatcher, Visit } from './rule-matcher.ts'
import {
  closed,
  forbidden,
  maintenance,
  passwordRequired,
  redirect,
  toHttps,
  tooMany,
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

/** Wrong passwords allowed per client and site. */
const wrongPasswords = { count: 20, periodS: 60 }

export class AccessGuard {
  readonly sources: AccessSources
  readonly #rates: KeyedRates
  readonly #clients = memoized((): { country?: string } => ({}))

  constructor(sources: AccessSources, rates: SharedRates = allocateKeyedRates(0)) {
    this.sources = sources
    this.#rates = new KeyedRates(rates)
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
      if (refusal !== undefined) return refusal
      if (!matching.some(rule => rule.keepsOut)) return next(visit.context)
      // Outside a team, `_proxy.json` does not hide published files.
      const hidesFiles = !set.isOfVersion || this.sources.isTeam()
      const logins = rules.filter(({ effect }) => effect.action === 'password' || effect.action === 'auth')
      return this.#logIn(visit.context, set, logins, context =>
        andThen(next(context), response =>
          hidesFiles || response.isRelayed ? withoutSharing(response) : response,
        ),
      )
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
        return this.#rates.take(budgetKey(context, id, effect), effect, receivedAt)
          ? undefined
          : tooMany(effect)
      default:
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
    const password = context.password ?? fieldValue(request.fields, 'authorization')
    return this.#checkPassword(context, effect.secret, password).then(refusal => {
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

  async #checkPassword(
    context: RequestContext,
    secret: string,
    password = '',
  ): Promise<IngressResponse | undefined> {
    const { secretsOf, isByHash } = this.sources
    const { receivedAt } = context.request
    const { host } = required(context, 'authority')
    if (isByHash(host)) return closed('a path with a password is served only under the name of its site')
    const secrets = await readSecrets(secretsOf, required(context, 'site').label)
    if (secrets === undefined) return closed('this edge cannot read the secrets of the site')
    if (!Object.hasOwn(secrets, secret)) return closed(`the secret ${secret} is not set`)
    const sent = /^basic +([a-z0-9+/]+=*)$/i.exec(password)?.[1]
    if (sent === undefined) return passwordRequired(host)
    const tries = budgetKey(context, 'password', wrongPasswords)
    if (!this.#rates.take(tries, wrongPasswords, receivedAt)) return tooMany(wrongPasswords)
    if (!isAccepted(Buffer.from(sent, 'base64').toString(), secrets[secret]!)) return passwordRequired(host)
    this.#rates.refund(tries, wrongPasswords)
    return undefined
  }
}

function budgetKey(context: RequestContext, purpose: string, { count, periodS }: Rate): string {
  return `${required(context, 'site').label} ${purpose} ${count}/${periodS} ${networkOf(context.request.client, 32)}`
}

/** Checks credentials against the lines of `secret`: "user:password", or a password without a colon for any user. */
function isAccepted(sent: string, secret: string): boolean {
  const digest = (text: string): Buffer => hash('sha256', text.normalize('NFC'), 'buffer')
  const [withUser, alone] = [digest(sent), digest(sent.slice(sent.indexOf(':') + 1))]
  const lines = secret.split(/\r?\n/).filter(line => line.trim() !== '')
  return lines.some(line => timingSafeEqual(digest(line), line.includes(':') ? withUser : alone))
}

function skips({ effect: allow }: RuleMatcher, { effect: { action } }: RuleMatcher): boolean {
  return allow.action === 'allow' && (allow.skips?.some(one => one === action) ?? action !== 'redirect')
}

function note({ request: { trace } }: RequestContext, { id }: RuleMatcher): void {
  if (trace !== undefined) trace.rule = id
}
