// The page that asks for a password. It works without scripts, and with password managers.

import { escapeHtml, formPage } from '../error-page.ts'
import type { IngressResponse } from '../semantics/message.ts'

export const signInPath = '/.inxt/sign-in'
export const signOutPath = '/.inxt/sign-out'

export interface PasswordForm {
  readonly host: string
  /** Id of the rule. */
  readonly rule: string
  /** Path and query of the page that the visitor wants. */
  readonly to: string
  readonly asksForUser: boolean
  /** The user name of a failed attempt, which may be empty. */
  readonly refusedUser?: string
}

export function passwordForm({ host, rule, to, asksForUser, refusedUser }: PasswordForm): IngressResponse {
  const isRefused = refusedUser !== undefined
  const problem = `The ${asksForUser ? 'user name or the ' : ''}password is wrong.`
  const user = `<label for="user">User name</label>
<input id="user" name="user" value="${escapeHtml(refusedUser ?? '')}" autocomplete="username" autocapitalize="none"
spellcheck="false"${isRefused ? '' : ' autofocus'}>`
  const state = isRefused ? ' aria-invalid="true" aria-describedby="problem"' : ''
  const html = `<p>Sign in to see this page of ${escapeHtml(host)}.</p>
<form method="post" action="${signInPath}">
<input type="hidden" name="rule" value="${escapeHtml(rule)}">
<input type="hidden" name="to" value="${escapeHtml(to)}">
${isRefused ? `<p id="problem" role="alert">${problem}</p>` : ''}
${asksForUser ? user : ''}
<label for="password">Password</label>
<input id="password" name="password" type="password" autocomplete="current-password"
required${state}${isRefused || !asksForUser ? ' autofocus' : ''}>
<button>Sign in</button>
</form>`
  const what = isRefused ? problem : 'The request has no valid cookie of the password form.'
  // Status 401 needs a challenge (RFC 9110 §15.5.2). Browsers show the page if they do not know its scheme.
  return formPage({ status: 401, title: 'Password required', what, html }, [
    ['WWW-Authenticate', `Cookie realm="${host}", form-action="${signInPath}"`],
  ])
}
