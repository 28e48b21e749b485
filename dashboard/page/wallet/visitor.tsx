// The visitor of the page: signs in with a wallet or a key, and acts with it.

import { createContext } from 'preact'
import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import { type ActionEvent, consentMethod, type WalletRequest } from '../../overviews/action-events.ts'
import type { VisitorOverview } from '../../overviews/network-overview.ts'
import type { ProgressEvent } from '../../../client/progress.ts'
import type { Question } from '../../../client/question.ts'
import { ask, endedText, request, send, token } from '../api.ts'
import { accountText, hexOf } from '../format-text.ts'
import { isSite } from '../network-source.ts'
import { useRound } from '../use-polling.tsx'
import { type BrowserWallet, walletError, watchWallets } from './browser-wallets.ts'

interface ActionListeners {
  readonly signal?: AbortSignal
  readonly onProgress?: (event: ProgressEvent) => void
  readonly onWarning?: (text: string) => void
  readonly onLines?: (lines: readonly object[]) => void
  /** Without it, a question of an operation is answered with no. */
  readonly ask?: (question: Question) => Promise<boolean>
}

/** `code` is that of docs/reference/errors.md. */
export type ActionError = Error & { readonly code?: string | undefined }

/** The server signs with the wallet file of its machine, or with a member's key from the browser or from a file. */
type KeySource = 'local' | 'member' | 'file'

type VisitorState = ReturnType<typeof useVisitorState>

const sourceItem = 'inxt-wallet'
const codeItem = 'inxt-code'
const otherTabMs = 300
const rightsMs = 3000

/** Returns a KeySource, or the `rdns` of a wallet in the browser. */
export const signedInWith = (): string | null => sessionStorage.getItem(sourceItem)

/** Whether the visitor signed in with a wallet that asks about each signature. */
export const hasBrowserWallet = (): boolean => !['local', 'member', 'file', null].includes(signedInWith())

/** The code leaves the address bar, so that a copied link to a site does not contain it. */
const newCode = new URLSearchParams(location.search).get('code')
if (newCode !== null) {
  sessionStorage.setItem(codeItem, newCode)
  history.replaceState(null, '', location.pathname + location.hash)
}
export const signInCode = sessionStorage.getItem(codeItem)

function keepSignIn(value: string, source: string): void {
  token.store(value)
  sessionStorage.setItem(sourceItem, source)
}

/** A link that opens in a new tab gets the sign-in of the other tabs. Only pages of this origin hear the channel. */
const tabs = new BroadcastChannel('inxt-sign-in')
tabs.onmessage = ({ data }) => {
  if (data === 'wanted' && token.read() !== null) tabs.postMessage([token.read(), signedInWith()])
}

function signInOfOtherTab(): Promise<void> {
  return new Promise(resolve => {
    const take = ({ data }: MessageEvent): void => {
      if (!Array.isArray(data)) return
      keepSignIn(data[0], data[1])
      end()
    }
    const end = (): void => {
      tabs.removeEventListener('message', take)
      resolve()
    }
    tabs.addEventListener('message', take)
    tabs.postMessage('wanted')
    window.setTimeout(end, otherTabMs)
  })
}

export const VisitorContext = createContext<VisitorState | undefined>(undefined)

export function useVisitor(): VisitorState {
  return useContext(VisitorContext)!
}

/** Returns a function that names an account: by its member or key, or else by its address. */
export function useAccountName(): (address: string, name?: string) => string {
  const { visitor } = useVisitor()
  return (address, name) => {
    const account = address.toLowerCase()
    const known = [name, visitor?.names[account], visitor?.members[account]]
    return known.find(one => one && one.toLowerCase() !== account) ?? accountText(address)
  }
}

export function useVisitorState() {
  const [wallets, setWallets] = useState<readonly BrowserWallet[]>([])
  const [visitor, setVisitor] = useState<VisitorOverview>()
  // The page has just opened, and looks for an earlier sign-in.
  const [isResuming, setResuming] = useState(!isSite)
  const known = useRef(wallets)
  known.current = wallets
  useEffect(() => watchWallets(wallet => setWallets(all => [...all, wallet])), [])

  /** Reads balances and edges again. */
  const refresh = async (): Promise<void> => {
    if (token.read() === null) return
    await ask<VisitorOverview>('/visitor').then(setVisitor, ({ code }: ActionError) => {
      // The server was started again, or the sign-in has expired.
      if (code !== 'wallet/refused') return
      token.remove()
      setVisitor(undefined)
    })
  }

  // In a private network, an administrator can remove the visitor or change its role at any time.
  const isMember = visitor !== undefined && Object.hasOwn(visitor.members, visitor.address)
  const rightsText = JSON.stringify(visitor?.rights ?? null)
  const [rightsRound, reloadSites] = useRound()
  const lastRights = useRef<string>(undefined)
  useEffect(() => {
    if (visitor === undefined) return
    if ((lastRights.current ?? rightsText) !== rightsText) reloadSites()
    lastRights.current = rightsText
  }, [visitor])
  useEffect(() => {
    if (!isMember) return undefined
    let isAsking = false
    const timer = window.setInterval(async () => {
      if (isAsking || document.hidden) return
      isAsking = true
      const isChanged = await ask('/rights').then(
        rights => JSON.stringify(rights) !== rightsText,
        ({ code }: ActionError) => code === 'wallet/refused',
      )
      if (isChanged) await refresh()
      isAsking = false
    }, rightsMs)
    return () => clearInterval(timer)
  }, [isMember, rightsText])

  const admit = async (path: string, fields: object, source: string): Promise<void> => {
    keepSignIn((await send<{ token: string }>(path, fields)).token, source)
    setVisitor(await ask<VisitorOverview>('/visitor'))
  }

  const signIn = async ({ info, provider }: BrowserWallet): Promise<void> => {
    const [address] = (await provider.request({ method: 'eth_requestAccounts' })) as string[]
    const { nonce, text } = await send<{ nonce: string; text: string }>('/sign-in/text', { address })
    const signature = await provider.request({
      method: 'personal_sign',
      params: [hexOf(new TextEncoder().encode(text)), address],
    })
    await admit('/sign-in', { nonce, signature }, info.rdns)
  }

  const signInWith = (source: KeySource, fields: object): Promise<void> =>
    admit(source === 'local' ? '/sign-in/local' : '/sign-in/member', fields, source)

  useEffect(() => {
    const resume = async (): Promise<void> => {
      if (newCode !== null) return signInWith('local', { passphrase: newCode })
      if (token.read() === null) await signInOfOtherTab()
      await refresh()
    }
    const end = (): void => setResuming(false)
    if (!isSite) resume().then(end, end)
  }, [])

  const signOut = (): void => {
    send('/sign-out').catch(() => {})
    token.remove()
    setVisitor(undefined)
  }

  const answer = async ({ id, method, params }: WalletRequest, listeners: ActionListeners): Promise<void> => {
    const wallet = known.current.find(({ info }) => info.rdns === signedInWith())
    const missing = { code: 4900, message: 'The wallet with which you signed in is not there any more.' }
    const asking =
      method === consentMethod
        ? Promise.resolve(listeners.ask?.(params[0] as Question))
        : (wallet?.provider.request({ method, params }) ?? Promise.reject(missing))
    const outcome = await asking.then(
      result => ({ result }),
      error => ({ error: walletError(error) }),
    )
    await send('/wallet', { id, ...outcome })
  }

  /** Runs an action of the server, whose requests the wallet answers. Rejects with an ActionError. */
  const act = async <Result,>(name: string, fields: object, listeners: ActionListeners): Promise<Result> => {
    const init = { method: 'POST', body: JSON.stringify(fields), signal: listeners.signal ?? null }
    const response = await request(`/do/${name}`, init).catch((error: ActionError) => {
      if (error.code === 'wallet/refused') void refresh()
      throw error
    })
    for await (const line of linesOf(response.body!)) {
      const event = JSON.parse(line) as ActionEvent
      if ('progress' in event) listeners.onProgress?.(event.progress)
      else if ('warning' in event) listeners.onWarning?.(event.warning)
      else if ('lines' in event) listeners.onLines?.(event.lines)
      else if ('wallet' in event) answer(event.wallet, listeners).catch(() => {})
      else if ('result' in event) return event.result as Result
      else {
        if (event.error.code === 'wallet/refused') void refresh()
        throw Object.assign(new Error(`${event.error.what}\n${event.error.hint}`), { code: event.error.code })
      }
    }
    void refresh()
    throw new Error(endedText)
  }
  return { wallets, visitor, rightsRound, isResuming, signIn, signInWith, signOut, refresh, act }
}

async function* linesOf(body: ReadableStream<Uint8Array>): AsyncGenerator<string> {
  const reader = body.getReader()
  const decoder = new TextDecoder()
  let rest = ''
  for (;;) {
    const { done, value } = await reader.read()
    if (done) return
    const lines = (rest + decoder.decode(value, { stream: true })).split('\n')
    rest = lines.pop()!
    yield* lines
  }
}
