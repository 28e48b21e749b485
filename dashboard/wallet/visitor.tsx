// The visitor of the page: signs in with a wallet, and acts with it.

import { createContext } from 'preact'
import { useCallback, useContext, useEffect, useState } from 'preact/hooks'
import type { ActionEvent, WalletRequest } from '../../client/dashboard/action-events.ts'
import type { VisitorOverview } from '../../client/dashboard/network-overview.ts'
import type { ProgressEvent } from '../../client/progress.ts'
import { ask, request, send, token } from '../api.ts'
import { type BrowserWallet, walletError, watchWallets } from './browser-wallets.ts'

export interface VisitorState {
  readonly wallets: readonly BrowserWallet[]
  /** It is undefined before the sign-in. */
  readonly visitor: VisitorOverview | undefined
  readonly signIn: (wallet: BrowserWallet) => Promise<void>
  /** Signs in with the wallet file of the machine that serves the page. */
  readonly signInLocally: (passphrase: string) => Promise<void>
  readonly signOut: () => void
  /** Reads balances and edges again. */
  readonly refresh: () => void
  /** Runs an action of the server, whose requests the wallet answers. */
  readonly act: <Result>(
    name: string,
    fields: object,
    onProgress: (event: ProgressEvent) => void,
  ) => Promise<Result>
}

const walletKey = 'inxt-wallet'

/** Whether the visitor signed in with a wallet that asks about each transaction. */
export const hasBrowserWallet = (): boolean => sessionStorage.getItem(walletKey) !== null

export const VisitorContext = createContext<VisitorState | undefined>(undefined)

export function useVisitor(): VisitorState {
  return useContext(VisitorContext)!
}

export function useVisitorState(): VisitorState {
  const [wallets, setWallets] = useState<readonly BrowserWallet[]>([])
  const [visitor, setVisitor] = useState<VisitorOverview>()
  useEffect(() => watchWallets(wallet => setWallets(all => [...all, wallet])), [])

  const refresh = useCallback((): void => {
    if (token.read() === null) return
    ask<VisitorOverview>('/visitor').then(setVisitor, () => {
      // The server was started again, or the sign-in has expired.
      token.remove()
      setVisitor(undefined)
    })
  }, [])
  useEffect(refresh, [refresh])

  const signIn = async ({ info, provider }: BrowserWallet): Promise<void> => {
    const [address] = (await provider.request({ method: 'eth_requestAccounts' })) as string[]
    const { nonce, text } = await send<{ nonce: string; text: string }>('/sign-in/text', { address })
    const signature = await provider.request({ method: 'personal_sign', params: [hexOf(text), address] })
    token.store((await send<{ token: string }>('/sign-in', { nonce, signature })).token)
    sessionStorage.setItem(walletKey, info.rdns)
    setVisitor(await ask<VisitorOverview>('/visitor'))
  }

  const signInLocally = async (passphrase: string): Promise<void> => {
    token.store((await send<{ token: string }>('/sign-in/local', { passphrase })).token)
    sessionStorage.removeItem(walletKey)
    setVisitor(await ask<VisitorOverview>('/visitor'))
  }

  const signOut = (): void => {
    send('/sign-out').catch(() => {})
    token.remove()
    setVisitor(undefined)
  }

  const answer = async ({ id, method, params }: WalletRequest): Promise<void> => {
    const wallet = wallets.find(({ info }) => info.rdns === sessionStorage.getItem(walletKey))
    const missing = { code: 4900, message: 'The wallet with which you signed in is not there any more.' }
    const outcome = await (wallet?.provider.request({ method, params }) ?? Promise.reject(missing)).then(
      result => ({ result }),
      error => ({ error: walletError(error) }),
    )
    await send('/wallet', { id, ...outcome })
  }

  const act: VisitorState['act'] = async (name, fields, onProgress) => {
    const response = await request(`/do/${name}`, { method: 'POST', body: JSON.stringify(fields) })
    for await (const line of linesOf(response.body!)) {
      const event = JSON.parse(line) as ActionEvent
      if ('progress' in event) onProgress(event.progress)
      else if ('wallet' in event) void answer(event.wallet)
      else if ('error' in event) throw new Error(`${event.error.what}\n${event.error.hint}`)
      else if ('result' in event) {
        refresh()
        return event.result as never
      }
    }
    throw new Error('The dashboard has ended. Start it again with `inxt dashboard`.')
  }
  return { wallets, visitor, signIn, signInLocally, signOut, refresh, act }
}

function hexOf(text: string): string {
  return `0x${[...new TextEncoder().encode(text)].map(byte => byte.toString(16).padStart(2, '0')).join('')}`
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
