// The cookie that a password form sets: the time of the sign-in, and an HMAC (docs/design/http.md).
//
// The key is a random secret of the site. So every edge of the site can check the cookie, a sale ends it, and it allows
// no guesses at the password.

import { createHmac, hash, timingSafeEqual } from 'node:crypto'
import { type RequestContext, required } from '../request-context.ts'
import { memoized } from '../semantics/memoized.ts'
import type { Field } from '../semantics/message.ts'
import { ruleLimits, type SiteRule } from './site-rule.ts'

export type PasswordRule = Extract<SiteRule, { action: 'password' }>
export type Secrets = Readonly<Record<string, string>>

const namePrefix = 'inxt-password-'
/** Over plain HTTP, other sites below the suffix can set cookies of the same name. */
const namesakesMax = 3

const tagOf = memoized(secret => hash('sha256', secret).slice(0, 8))

/** Returns the name of the secret that signs the cookies for the passwords in `secret`. */
export const cookieKeyOf = (secret: string): string => `RULE_COOKIE_KEY_${tagOf(secret).toUpperCase()}`

export const secretsOfRule = ({ secret, form }: PasswordRule): string[] =>
  form ? [secret, cookieKeyOf(secret)] : [secret]

export const isPasswordCookie = (cookie: string): boolean =>
  cookie.startsWith(namePrefix) || cookie.startsWith(`__Host-${namePrefix}`)

/** Browsers accept the prefix `__Host-` only from the host itself, over HTTPS. */
const nameOf = ({ request }: RequestContext, { secret }: PasswordRule): string =>
  `${request.secure ? '__Host-' : ''}${namePrefix}${tagOf(secret)}`

const lifeSOf = ({ sessionS = ruleLimits.defaultSessionS }: PasswordRule): number => sessionS

function macOf(context: RequestContext, { secret }: PasswordRule, secrets: Secrets, atS: number): string {
  const terms = [
    required(context, 'site').label,
    required(context, 'authority').host,
    secret,
    secrets[secret],
    atS,
  ]
  return createHmac('sha256', secrets[cookieKeyOf(secret)]!).update(JSON.stringify(terms)).digest('base64url')
}

/** Returns the name of a secret that the rule needs, and that is not set. */
export function missingSecret(rule: PasswordRule, secrets: Secrets): string | undefined {
  return secretsOfRule(rule).find(name => !Object.hasOwn(secrets, name))
}

export function hasValidCookie(
  context: RequestContext,
  rule: PasswordRule,
  secrets: Secrets,
  cookies: readonly string[],
): boolean {
  if (missingSecret(rule, secrets) !== undefined) return false
  const start = `${nameOf(context, rule)}=`
  const isValid = (cookie: string): boolean => {
    const [, atS, mac] = /^(\d{1,12})\.([\w-]{43})$/.exec(cookie.slice(start.length)) ?? []
    if (mac === undefined || context.request.receivedAt / 1000 >= Number(atS) + lifeSOf(rule)) return false
    return timingSafeEqual(Buffer.from(mac), Buffer.from(macOf(context, rule, secrets, Number(atS))))
  }
  return cookies
    .filter(cookie => cookie.startsWith(start))
    .slice(0, namesakesMax)
    .some(isValid)
}

export function newCookie(context: RequestContext, rule: PasswordRule, secrets: Secrets): Field {
  const atS = Math.floor(context.request.receivedAt / 1000)
  return setCookie(context, rule, `${atS}.${macOf(context, rule, secrets, atS)}`, lifeSOf(rule))
}

export const deletedCookie = (context: RequestContext, rule: PasswordRule): Field =>
  setCookie(context, rule, '', 0)

function setCookie(context: RequestContext, rule: PasswordRule, value: string, lifeS: number): Field {
  const secure = context.request.secure ? '; Secure' : ''
  return [
    'Set-Cookie',
    `${nameOf(context, rule)}=${value}; Path=/; Max-Age=${lifeS}; HttpOnly; SameSite=Lax${secure}`,
  ]
}
