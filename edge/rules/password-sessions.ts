// Signs visitors in and out for the rules with a password form, and takes their cookies from each request.

import { fromUtf8 } from '../../base/bytes.ts'
import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { withoutFault } from '../../base/fault.ts'
import { errorPage } from '../error-page.ts'
import { readSecrets } from '../proxy/origin-server.ts'
import { type RequestContext, required } from '../request-context.ts'
import { collect } from '../semantics/body.ts'
import { cookiesOf, withCookies } from '../semantics/cookies.ts'
import {
  type Answer,
  emptyResponse,
  type Field,
  type IngressResponse,
  withChanges,
} from '../semantics/message.ts'
import { targetLengthMax } from '../semantics/request-target.ts'
import { type AccessGuard, note } from './access-guard.ts'
import { isCrossSite } from './cross-site.ts'
import { deletedCookie, hasValidCookie, isPasswordCookie, newCookie } from './password-cookie.ts'
import { passwordForm, signInPath, signOutPath } from './password-form.ts'
import { hasUserNames, isAccepted } from './passwords.ts'
import type { FormRule, RuleSet } from './rule-set.ts'

/** The form has the URL of the page, in which encoding may triple each character. */
const formBytesMax = 4 * targetLengthMax

/** Removes the cookies on every path, because functions and origins must never get them. */
export function withSessions(
  guard: AccessGuard,
  { formRules }: RuleSet,
  context: RequestContext,
): RequestContext | Promise<RequestContext> {
  const { request } = context
  const all = cookiesOf(request.fields)
  const own = all.filter(isPasswordCookie)
  if (own.length === 0) return context
  const others = all.filter(cookie => !isPasswordCookie(cookie))
  return andThen(readSecrets(guard.sources.secretsOf, required(context, 'site').label), (secrets = {}) => ({
    ...context,
    request: withChanges(request, { fields: withCookies(request.fields, others) }),
    passwordCookies: own.join('; '),
    sessions: formRules.flatMap(({ id, effect }) =>
      hasValidCookie(context, effect, secrets, own) ? id : [],
    ),
  }))
}

export function isSessionPath(context: RequestContext): boolean {
  const { text } = required(context, 'target')
  return text === signInPath || text === signOutPath
}

export function changeSession(guard: AccessGuard, { formRules }: RuleSet, context: RequestContext): Answer {
  if (required(context, 'target').text === signOutPath) {
    const bySecret = new Map(formRules.map(({ effect }) => [effect.secret, effect]))
    const cookies = [...bySecret.values()].map(rule => deletedCookie(context, rule))
    return seeOther('/', cookies)
  }
  // A page of another site could use up the visitor's guesses, or sign the visitor in as another user.
  if (context.request.method !== 'POST' || isCrossSite(context.request)) return seeOther('/')
  return guard.upgrade(context) ?? signIn(guard, formRules, context)
}

async function signIn(
  guard: AccessGuard,
  rules: readonly FormRule[],
  context: RequestContext,
): Promise<IngressResponse> {
  const bytes = await collect(context.request.body, formBytesMax).catch(withoutFault)
  if (bytes === undefined) return unreadableForm()
  const form = new URLSearchParams(fromUtf8(bytes) ?? '')
  const id = form.get('rule')
  const user = form.get('user') ?? ''
  const password = form.get('password') ?? ''
  const to = ownPath(form.get('to') ?? '')
  const rule = rules.find(one => one.id === id)
  // The rule may have been replaced while the form was open. The page then asks again.
  if (rule === undefined) return seeOther(to)
  note(context, rule)
  return guard.withSecrets(context, rule.effect, secrets => {
    const secret = secrets[rule.effect.secret]!
    const verdict = guard.limits.tryPassword(context, () => isAccepted(`${user}:${password}`, secret))
    if (verdict === true) return seeOther(to, [newCookie(context, rule.effect, secrets)])
    const { host } = required(context, 'authority')
    const again = { host, rule: rule.id, to, asksForUser: hasUserNames(secret), refusedUser: user }
    return verdict || passwordForm(again)
  })
}

/** Browsers would take a path that begins with two slashes for another host, also with a tab between them. */
const ownPath = (text: string): string =>
  /^\/[!-~]*$/.test(text) && text.length <= targetLengthMax ? text.replace(/^[/\\]+/, '/') : '/'

const seeOther = (location: string, cookies: readonly Field[] = []): IngressResponse =>
  emptyResponse(303, [['Location', location], ['Cache-Control', 'no-store'], ...cookies])

function unreadableForm(): IngressResponse {
  return errorPage({
    status: 400,
    title: 'The form cannot be read',
    what: `It is incomplete, or has more than ${formBytesMax} bytes.`,
    meaning: 'You are not signed in.',
    hint: 'Open the page again, and enter the password.',
  })
}
