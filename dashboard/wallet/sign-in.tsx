// The account in the header of the page, and the dialog in which the visitor chooses a wallet.

import { useRef, useState } from 'preact/hooks'
import type { LocalWallet } from '../../client/dashboard/network-overview.ts'
import { ask } from '../api.ts'
import { isSite } from '../network-source.ts'
import { walletError } from './browser-wallets.ts'
import { useVisitor } from './visitor.tsx'

export function addressText(address: string): string {
  return `${address.slice(0, 6)}…${address.slice(-4)}`
}

/** The header of the page shows this. */
export function VisitorAccount() {
  const { visitor, signOut } = useVisitor()
  if (isSite) return null
  if (visitor === undefined) return <SignInButton />
  return (
    <p class="account">
      <span class="hash" title={visitor.address}>
        {addressText(visitor.address)}
      </span>
      <button type="button" onClick={signOut}>
        Sign out
      </button>
    </p>
  )
}

export function SignInButton({ isMain = false }: { readonly isMain?: boolean }) {
  const { wallets, signIn, signInLocally } = useVisitor()
  const dialog = useRef<HTMLDialogElement>(null)
  const [local, setLocal] = useState<LocalWallet | null>(null)
  const [problem, setProblem] = useState('')
  const [busy, setBusy] = useState(false)
  const open = (): void => {
    dialog.current?.showModal()
    ask<LocalWallet | null>('/local-wallet').then(setLocal, () => setLocal(null))
  }
  const attempt = async (signingIn: Promise<void>): Promise<void> => {
    setBusy(true)
    setProblem('')
    try {
      await signingIn
      dialog.current?.close()
    } catch (error) {
      setProblem(walletError(error).message)
    }
    setBusy(false)
  }
  return (
    <>
      <button type="button" class={isMain ? 'main' : ''} onClick={open}>
        Sign in
      </button>
      <dialog ref={dialog} aria-label="Sign in">
        <h2>Sign in with a wallet</h2>
        <p class="soft">
          {wallets.length === 0
            ? 'This browser has no wallet. You can install one as an extension.'
            : 'The wallet signs a text. This sends no transaction and costs nothing.'}
        </p>
        <div class="wallets">
          {wallets.map(wallet => (
            <button
              key={wallet.info.uuid}
              type="button"
              disabled={busy}
              onClick={() => attempt(signIn(wallet))}
            >
              <img src={wallet.info.icon} alt="" width="24" height="24" />
              {wallet.info.name}
            </button>
          ))}
        </div>
        {local && (
          <LocalSignIn wallet={local} busy={busy} signIn={passphrase => attempt(signInLocally(passphrase))} />
        )}
        {busy && <p role="status">One moment. Your wallet may ask for confirmation.</p>}
        {problem && (
          <p class="problem" role="alert">
            {problem}
          </p>
        )}
        <form method="dialog">
          <button type="submit">Close</button>
        </form>
      </dialog>
    </>
  )
}

interface LocalSignInProps {
  readonly wallet: LocalWallet
  readonly busy: boolean
  readonly signIn: (passphrase: string) => void
}

/** The dashboard then signs by itself, without a question for each transaction. */
function LocalSignIn({ wallet: { address, isEncrypted }, busy, signIn }: LocalSignInProps) {
  const code = new URLSearchParams(location.search).get('code')
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    signIn(`${new FormData(event.currentTarget as HTMLFormElement).get('passphrase') ?? code ?? ''}`)
  }
  return (
    <form class="local" onSubmit={submit}>
      {isEncrypted && (
        <label>
          Passphrase of {addressText(address)}
          <input type="password" name="passphrase" autocomplete="current-password" required />
        </label>
      )}
      <button type="submit" disabled={busy}>
        {isEncrypted || code !== null
          ? 'Use the wallet of this computer'
          : `Use the test account ${addressText(address)}`}
      </button>
    </form>
  )
}
