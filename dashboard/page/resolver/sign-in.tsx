// The sign-in, and the form that sets its password.

import { useState } from 'preact/hooks'
import { Problem } from '../controls/states.tsx'
import { toast } from '../controls/toasts.tsx'
import { endSessions, keepSession, readSession } from '../wallet/session.ts'
import { onForm, useChange, usePage } from './page-state.tsx'

export function SignIn() {
  const { status, refresh } = usePage()
  const change = useChange()
  const signIn = onForm(async field => {
    const answer = await change.run<{ token: string }>('/sign-in', { password: field('password') })
    if (answer !== undefined) keepSession({ token: answer.token, source: 'password' })
    refresh()
  })
  return (
    <section class="invitation">
      <h2>Sign in</h2>
      <p class="soft">You need the password of the resolver to see queries and to change settings.</p>
      {status.access.hasPassword ? (
        <form onSubmit={signIn}>
          <label class="fills">
            Password
            <input name="password" type="password" autocomplete="current-password" required />
          </label>
          <button type="submit" class="main" disabled={change.isRunning}>
            Sign in
          </button>
        </form>
      ) : (
        <p>
          There is none yet. Only the operator can set it, on the resolver's machine: on this page, or with{' '}
          <code>inxt resolver password</code>.
        </p>
      )}
      <Problem text={change.problem} />
    </section>
  )
}

export function SignOut() {
  const { isAdmitted } = usePage().status.access
  const change = useChange()
  if (!isAdmitted) return <a href="#queries">Sign in</a>
  if (readSession().token === undefined) return null
  return (
    <button type="button" onClick={() => change.run('/sign-out').then(endSessions)}>
      Sign out
    </button>
  )
}

export function PasswordForm() {
  const { status, refresh } = usePage()
  const { hasPassword } = status.access
  const change = useChange()
  const [isMistyped, setMistyped] = useState(false)
  const save = onForm(async (field, form) => {
    const body = { password: field('password') }
    setMistyped(body.password !== field('again'))
    if (body.password !== field('again')) return
    const isChanged = (await change.run('/password', body)) !== undefined
    // The new password applies to this page too.
    const answer = isChanged ? await change.run<{ token: string }>('/sign-in', body) : undefined
    if (answer !== undefined) keepSession({ token: answer.token, source: 'password' })
    // This form is gone while the old session has ended.
    if (isChanged) toast('The password is set.')
    refresh()
    form.reset()
  })
  return (
    <section>
      <h2>Password</h2>
      <p class="soft">
        {hasPassword
          ? 'A new password ends all sessions.'
          : 'Without one, only this machine can change settings. Set one before you put a proxy in front of this page.'}
      </p>
      <form onSubmit={save}>
        <label class="fills">
          New password
          <input name="password" type="password" autocomplete="new-password" minLength={8} required />
        </label>
        <label class="fills">
          The same again
          <input name="again" type="password" autocomplete="new-password" required />
        </label>
        <button type="submit" disabled={change.isRunning}>
          Set password
        </button>
      </form>
      <Problem text={isMistyped ? 'The two passwords differ.' : change.problem} />
    </section>
  )
}
