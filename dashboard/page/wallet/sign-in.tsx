// The ways to sign in, and the account in the header of the page.

import type { ComponentChildren } from 'preact'
import { useContext, useEffect, useState } from 'preact/hooks'
import type { LocalWallet } from '../../overviews/network-overview.ts'
import { PlainDialog } from '../controls/dialog.tsx'
import { Check, Copyable, download, Field, submitting, valuesOf } from '../controls/fields.tsx'
import { Loading, Problem } from '../controls/states.tsx'
import { toast } from '../controls/toasts.tsx'
import { accountText, suffixText } from '../format-text.ts'
import { NetworkContext, type NetworkState, useNetwork } from '../network/network-state.tsx'
import { isTeamAddress } from '../network-source.ts'
import { useRoute, useTitle } from '../route.tsx'
import { LinkDevice, SignOutDevice } from '../team/devices.tsx'
import { roleText } from '../team/role-fields.tsx'
import { useAnswer } from '../use-polling.tsx'
import { walletError } from './browser-wallets.ts'
import { forgetMemberKey, parseMemberKey, readMemberKey, staySignedIn } from './member-key.ts'
import { readSession } from './session.ts'
import { signedInWith, signInCode, useAccountName, useVisitor } from './visitor.tsx'

type Attempt = (signIn: () => Promise<void>) => void

/** Shows its content to a visitor who has signed in, and the ways to sign in to any other. */
export function SignedIn({ children }: { readonly children: ComponentChildren }) {
  const { visitor, isResuming } = useVisitor()
  if (visitor !== undefined) return <>{children}</>
  return isResuming ? <Loading /> : <SignInPage />
}

/** At the address of a team, the page knows nothing of the network before the sign-in. */
function useSuffix(): Pick<NetworkState, 'suffix' | 'isPrivate'> {
  return useContext(NetworkContext) ?? { suffix: location.hostname, isPrivate: true }
}

export function SignInPage() {
  const { suffix } = useSuffix()
  useTitle('Sign in')
  return (
    <section class="welcome stack">
      <img src="/icon.svg" alt="" width="48" height="48" />
      <h1>Sign in to {suffixText(suffix)}</h1>
      <p class="soft">Publish sites, follow their traffic, and edit their domains.</p>
      <SignInChoices />
    </section>
  )
}

function SignInChoices() {
  const { isPrivate } = useSuffix()
  const [problem, setProblem] = useState('')
  const [isBusy, setBusy] = useState(false)
  const attempt: Attempt = async signIn => {
    setBusy(true)
    setProblem('')
    await signIn().catch(error => setProblem(walletError(error).message))
    setBusy(false)
  }
  return (
    <>
      <fieldset class="stack wallets" disabled={isBusy}>
        {isPrivate ? <MemberChoices attempt={attempt} /> : <WalletChoices attempt={attempt} />}
      </fieldset>
      {isBusy && <Loading text="Signing in…" />}
      <Problem text={problem} />
    </>
  )
}

function WalletChoices({ attempt }: { readonly attempt: Attempt }) {
  const { wallets, signIn, signInLocally } = useVisitor()
  const { answer: local } = useAnswer<LocalWallet | null>('/local-wallet', '', 0, 60_000)
  return (
    <>
      {wallets.map(wallet => (
        <button key={wallet.info.uuid} type="button" onClick={() => attempt(() => signIn(wallet))}>
          <img src={wallet.info.icon} alt="" width="22" height="22" />
          {wallet.info.name}
        </button>
      ))}
      {local && (
        <form
          class="stack"
          onSubmit={submitting(({ passphrase = '' }) => attempt(() => signInLocally(passphrase)))}
        >
          {local.isEncrypted && (
            <Field
              label={`Passphrase of ${accountText(local.address)}`}
              name="passphrase"
              type="password"
              required
            />
          )}
          <button type="submit" class="main">
            {local.isEncrypted
              ? 'Use the wallet of this computer'
              : `Use the test account ${accountText(local.address)}`}
          </button>
        </form>
      )}
      <small>
        {wallets.length === 0
          ? 'This browser has no wallet. You can install one as an extension.'
          : 'The wallet signs a message. This sends no transaction and costs nothing.'}
      </small>
    </>
  )
}

function MemberChoices({ attempt }: { readonly attempt: Attempt }) {
  const { suffix } = useSuffix()
  const { signInLocally, signInWithKey, join } = useVisitor()
  const [place, word] = useRoute()
  const linked = place === 'join' || place === 'device' ? word : undefined
  const [typed, setTyped] = useState('')
  const isForDevice = linked === undefined ? typed.includes('#device/') : place === 'device'
  const known = readMemberKey(suffix)
  const useOwnKey = async (): Promise<void> => {
    await signInWithKey('member', known!)
    staySignedIn(suffix)
  }
  const useFile = async (file: File): Promise<void> => {
    const key = parseMemberKey(await file.slice(0, 4096).text())
    if (key === undefined) throw new Error(`${file.name} is not the key of a member.`)
    await signInWithKey('file', key)
  }
  return (
    <>
      {signInCode !== null && (
        <button type="button" onClick={() => attempt(() => signInLocally(signInCode!))}>
          Use the key of this computer
        </button>
      )}
      {known && (
        <button type="button" class={linked ? '' : 'main'} onClick={() => attempt(useOwnKey)}>
          Use the key of this browser
        </button>
      )}
      <form
        class="stack"
        onInput={({ currentTarget }) => setTyped(valuesOf(currentTarget)['invitation'] ?? '')}
        onSubmit={submitting(({ invitation = linked ?? '', name = '', shared }) =>
          attempt(() => join(suffix, invitation, name, shared !== undefined)),
        )}
      >
        {!linked && <Field label="Invitation or link" name="invitation" placeholder="inxt1_…" required />}
        {isForDevice ? (
          <Field
            label="Name of this device"
            name="name"
            placeholder="phone"
            hint="This browser signs in as the member whose link this is."
            required
          />
        ) : (
          <Field label="Your name" name="name" hint="The other members see it." required />
        )}
        <Check name="shared" label="Shared computer: forget the key when its last tab closes" />
        <button type="submit" class={known && !linked ? '' : 'main'}>
          {isForDevice ? 'Sign in' : 'Join'}
        </button>
      </form>
      <small>
        <b>Already a member?</b> Create a link where you are signed in, and open it here: choose your name and
        "Link a device". You can also{' '}
        {!isTeamAddress && (
          <>
            open the address that <code>inxt dashboard</code> prints, or{' '}
          </>
        )}
        <label class="file">
          choose your key file
          <input
            type="file"
            onChange={({ currentTarget: { files } }) => files?.[0] && attempt(() => useFile(files[0]!))}
          />
        </label>
        .
      </small>
      <small>
        <b>Signed in nowhere, or lost the browser's data?</b> Ask an administrator to link a device for you.
        You keep your name and role.
      </small>
    </>
  )
}

export function VisitorAccount() {
  const { visitor, signOut } = useVisitor()
  const { suffix } = useSuffix()
  const nameOf = useAccountName()
  const [place] = useRoute()
  const [opened, open] = useState<'account' | 'sign-in' | 'sign-out'>()
  const close = (): void => open(undefined)
  const hasUnusedLink = visitor !== undefined && place === 'device'
  useEffect(() => {
    if (!hasUnusedLink) return
    toast(`This browser is already signed in as ${nameOf(visitor.address)}, so the link was not used.`)
    location.replace('#sites')
  }, [hasUnusedLink])
  if (visitor === undefined)
    return (
      <div class="account">
        <button type="button" onClick={() => open('sign-in')}>
          Sign in
        </button>
        {opened === 'sign-in' && (
          <PlainDialog title="Sign in" closeLabel="Cancel" onClose={close}>
            <SignInChoices />
          </PlainDialog>
        )}
      </div>
    )
  const leave = (): void => {
    close()
    signOut()
  }
  const ownKey = readSession().key
  // On a shared computer, the stored key may be the only one of somebody else.
  const isShared = signedInWith() === 'member' && readMemberKey(suffix)?.privateKey !== ownKey
  const forget = (): void => {
    if (signedInWith() === 'member' && !isShared) forgetMemberKey(suffix)
    leave()
  }
  return (
    <div class="account">
      <button type="button" class="name" title={visitor.address} onClick={() => open('account')}>
        {nameOf(visitor.address)}
      </button>
      {signedInWith() === 'member' && visitor.member !== visitor.address ? (
        <SignOutDevice onRevoked={forget} />
      ) : (
        <button type="button" onClick={isShared ? () => open('sign-out') : leave}>
          Sign out
        </button>
      )}
      {opened === 'sign-out' && (
        <PlainDialog title="Sign out of this shared computer" closeLabel="Cancel" onClose={close}>
          <p>
            To sign in again, you need the downloaded key, a linked device, or a link from an administrator.
          </p>
          <MemberKeyNotice />
          <button type="button" class="danger" onClick={leave}>
            Forget the key
          </button>
        </PlainDialog>
      )}
      {opened === 'account' && (
        <PlainDialog title="Your account" onClose={close}>
          {visitor.rights && <p>You are {roleText(visitor.rights)}.</p>}
          <Copyable text={visitor.address} />
          {visitor.rights && (
            <div>
              <LinkDevice /> <span class="soft">"Members" lists your devices.</span>
            </div>
          )}
          <MemberKeyNotice onForget={forget} />
        </PlainDialog>
      )}
    </div>
  )
}

/** Reminds a member who joined on this page that the browser has the only copy of the key. */
export function MemberKeyNotice({ onForget }: { readonly onForget?: () => void }) {
  const { suffix } = useNetwork()
  const { visitor } = useVisitor()
  const key =
    signedInWith() === 'member' && visitor?.member === visitor?.address ? readSession().key : undefined
  const savedItem = `inxt-saved-${key?.slice(-4)}`
  const [isSaved, setSaved] = useState(localStorage.getItem(savedItem) !== null)
  if (key === undefined || (isSaved && !onForget)) return null
  const save = (): void => {
    download(`${suffix}.key.json`, `${JSON.stringify({ version: 1, privateKey: key })}\n`)
    localStorage.setItem(savedItem, '')
    setSaved(true)
  }
  return (
    <div class="notice banner">
      <p>
        Your key is lost with{' '}
        {readMemberKey(suffix)?.privateKey === key ? "this browser's data" : 'the last tab'}. To keep a way
        in, link a second device under your name, or download the key and keep it secret.
      </p>
      <button type="button" onClick={save}>
        Download the key
      </button>
      {onForget && isSaved && (
        <button type="button" class="danger" onClick={onForget}>
          Remove it from this browser
        </button>
      )}
    </div>
  )
}
