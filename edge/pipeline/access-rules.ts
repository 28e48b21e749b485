// Enforces the access rules of a site's `_proxy.json`: HTTPS, addresses and countries, rate limits, and passwords.
//
// They apply before functions, files and origins. A rule that cannot be evaluated refuses the request. A password is
// sent by Basic authentication (RFC 7617), and is not passed on.

import { hash, timingSafeEqual } from 'node:crypto'
import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { isInNetworks, networkOf } from '../../base/ip-address.ts'
import type { SharedRates } from '../../base/limits/concurrent-rate-limiter.ts'
import { allocateKeyedRates, KeyedRates, type Rate } from '../../base/limits/keyed-rates.ts'
import type { SecretsOf } from '../dependencies.ts'
import { errorPage } from '../error-page.ts'
import { readSecrets } from '../proxy/origin-server.ts'
import { destinationOf, isCopyOrMove } from '../proxy/webdav-destination.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import {
  type Answer,
  emptyResponse,
  fieldValue,
  type IngressResponse,
  isNamed,
  withChanges,
} from '../semantics/message.ts'
import type { AccessRule } from '../sites/proxy-file.ts'
import type { NumberedAccessRule, ProxySettings } from '../sites/proxy-settings.ts'

/** Returns the country code of an address, or undefined if it is unknown. Throws a Fault without a database. */
export type CountryOf = (address: string) => string | undefined | Promise<string | undefined>

export interface AccessSources {
  readonly secretsOf: SecretsOf | undefined
  readonly countryOf: CountryOf | undefined
  readonly isByHash: (host: string) => boolean
  /** Without it, this server has no HTTPS to redirect to. */
  readonly httpsPort: number | undefined
  /** Answers the requests that a rule applies to, in place of this server. */
  readonly atEdge: ((context: RequestContext) => Answer) | undefined
}

/** A client may try this many wrong passwords at one site. */
const wrongPasswords = { count: 20, periodS: 60 }

export function accessRules(sources: AccessSources, guard: AccessGuard): IngressStep {
  return (context, next) => {
    const { proxy } = required(context, 'rules')
    if (proxy === undefined || context.request.isForFiles || context.request.filesOf) return next(context)
    if (proxy.error !== undefined) return closed(`_proxy.json is invalid: ${proxy.error}`)
    const redirect = proxy.file.httpsOnly && !context.request.secure && toHttps(context, sources.httpsPort)
    if (redirect) return redirect
    const rules = rulesFor(context, proxy)
    if (rules.length === 0) return next(context)
    if (sources.atEdge !== undefined) return sources.atEdge(context)
    return guard.refusal(context, rules).then(refusal => {
      if (refusal !== undefined) return refusal
      if (!rules.some(({ passwordSecret, allow, deny }) => passwordSecret ?? allow ?? deny))
        return next(context)
      if (rules.every(rule => rule.passwordSecret === undefined)) return andThen(next(context), asPrivate)
      const fields = context.request.fields.filter(([name]) => !isNamed(name, 'authorization'))
      const password = fieldValue(context.request.fields, 'authorization')
      return andThen(
        next({ ...context, password, request: withChanges(context.request, { fields }) }),
        asPrivate,
      )
    })
  }
}

/** COPY and MOVE read, write and delete whole folders at two URLs. A destination that is unknown may be any. */
function rulesFor(context: RequestContext, proxy: ProxySettings): readonly NumberedAccessRule[] {
  const { method } = context.request
  const { segments } = required(context, 'target')
  if (!isCopyOrMove(method))
    return proxy.accessRulesFor(segments).filter(isFor(method === 'HEAD' ? ['HEAD', 'GET'] : [method]))
  const both = [segments, destinationOf(context)?.segments ?? []].flatMap(one => proxy.accessRulesWithin(one))
  return [...new Set(both)].filter(isFor([method, 'GET', 'PUT', 'DELETE']))
}

export const isFor = (used: readonly string[]) => (rule: AccessRule) =>
  rule.methods?.some(one => used.includes(one)) ?? true

const asPrivate = (response: IngressResponse): IngressResponse =>
  response.isRelayed ? withoutSharing(response) : response

/** A proxy in front of the edge would give a shared response to visitors whom the rules refuse. */
export function withoutSharing({ representation: _, ...response }: IngressResponse): IngressResponse {
  const directives = (fieldValue(response.fields, 'cache-control') ?? '').split(',').map(one => one.trim())
  const kept = directives.filter(one => !/^(public|private|s-maxage=.*|)$/i.test(one))
  const others = response.fields.filter(([name]) => !/^(cdn-)?cache-control$/i.test(name))
  return { ...response, fields: [...others, ['Cache-Control', ['private', ...kept].join(', ')]] }
}

/** The origin may order its own certificate, and an authority asks over plain HTTP. */
function toHttps(context: RequestContext, port: number | undefined): IngressResponse | undefined {
  const { text } = required(context, 'target')
  if (!port || text.startsWith('/.well-known/acme-challenge/')) return undefined
  const { host } = required(context, 'authority')
  const location = `https://${host}${port === 443 ? '' : `:${port}`}${text}`
  return emptyResponse(308, [
    ['Location', location],
    ['Content-Length', '0'],
  ])
}

export class AccessGuard {
  readonly #sources: AccessSources
  readonly #rates: KeyedRates

  constructor(sources: AccessSources, rates: SharedRates = allocateKeyedRates(0)) {
    this.#sources = sources
    this.#rates = new KeyedRates(rates)
  }

  /** Requests with a wrong password count against the rate limits too. `password` is the field Authorization. */
  async refusal(
    context: RequestContext,
    rules: readonly NumberedAccessRule[],
    password = fieldValue(context.request.fields, 'authorization'),
  ): Promise<IngressResponse | undefined> {
    const { client, receivedAt } = context.request
    try {
      for (const { allow, deny } of rules) {
        if (deny !== undefined && (await this.#isListed(client, deny))) return forbidden()
        if (allow !== undefined && !(await this.#isListed(client, allow))) return forbidden()
      }
    } catch (error) {
      if (!isFault(error)) throw error
      return closed(error.message)
    }
    for (const { rate, number } of rules)
      if (rate !== undefined && !this.#rates.take(budgetKey(context, `${number}`, rate), rate, receivedAt))
        return tooMany(rate)
    for (const { passwordSecret } of rules) {
      const refusal = passwordSecret && (await this.#checkPassword(context, passwordSecret, password))
      if (refusal) return refusal
    }
    return undefined
  }

  async #isListed(client: string, list: NonNullable<AccessRule['allow']>): Promise<boolean> {
    const networks = list.filter(entry => typeof entry !== 'string')
    if (isInNetworks(client, networks)) return true
    if (networks.length === list.length) return false
    const { countryOf } = this.#sources
    if (countryOf === undefined)
      throw new Fault('config/unreadable', 'this server has no database of countries')
    return list.includes((await countryOf(client)) ?? '')
  }

  async #checkPassword(
    context: RequestContext,
    secret: string,
    password = '',
  ): Promise<IngressResponse | undefined> {
    const { secretsOf, isByHash } = this.#sources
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

/** Each line of `secret` is "user:password", or a password without a colon, which any user name may use. */
function isAccepted(sent: string, secret: string): boolean {
  const digest = (text: string): Buffer => hash('sha256', text.normalize('NFC'), 'buffer')
  const [withUser, alone] = [digest(sent), digest(sent.slice(sent.indexOf(':') + 1))]
  const lines = secret.split(/\r?\n/).filter(line => line.trim() !== '')
  return lines.some(line => timingSafeEqual(digest(line), line.includes(':') ? withUser : alone))
}

function forbidden(): IngressResponse {
  return errorPage({
    status: 403,
    title: 'Access denied',
    what: 'The site does not allow your address here.',
    meaning: 'Its owner limits this page to certain addresses or countries.',
    hint: 'Ask the owner of the site for access.',
  })
}

function tooMany({ count, periodS }: Rate): IngressResponse {
  const waitS = Math.ceil(periodS / count)
  const text = {
    status: 429,
    title: 'Too many requests',
    what: 'Your address has sent more requests for this page than the site allows.',
    meaning: 'The request was not processed.',
    hint: `Try again in ${waitS} s.`,
  }
  return errorPage(text, [['Retry-After', `${waitS}`]])
}

function passwordRequired(host: string): IngressResponse {
  const text = {
    status: 401,
    title: 'Password required',
    what: 'The request has no valid password.',
    meaning: 'The owner of the site protects this page.',
    hint: 'Load the page again, and enter the user name and the password.',
  }
  return errorPage(text, [['WWW-Authenticate', `Basic realm="${host}", charset="UTF-8"`]])
}

function closed(why: string): IngressResponse {
  return errorPage({
    status: 503,
    title: 'The access rules cannot be checked',
    what: `The request was refused: ${why}.`,
    meaning: 'The edge serves nothing that the rules of the site might forbid.',
    hint: 'Try again in a moment. If that fails too, the owner of the site must correct it.',
  })
}
