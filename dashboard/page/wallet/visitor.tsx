// The visitor of the page: signs in with a wallet or a key, and acts with it.

import { createContext } from 'preact'
import { useContext, useEffect, useRef, useState } from 'preact/hooks'
import type { VisitorOverview } from '../../overviews/network-overview.ts'
import { type ActionError, ask, proveKey, send } from '../api.ts'
import { accountText, hexOf } from '../format-text.ts'
import { isSite, isTeamAddress } from '../network-source.ts'
import { useRound } from '../use-polling.tsx'
import { type BrowserWallet, watchWallets } from './browser-wallets.ts'
import {
  forgetMemberKey,
  keyToResume,
  type MemberKey,
  newMemberKey,
  openMemberKey,
  staySignedIn,
  staySignedOut,
} from './member-key.ts'
import { type ActionListeners, runAction } from './run-action.ts'
import { endSessions, keepSession, readSession, takeSessionOfOtherTab } from './session.ts'

export type { ActionError }

type VisitorState = ReturnType<typeof useVisitorState>

const codeItem = 'inxt-code'
const rightsMs = 3000

export const signedInWith = (): string | null => readSession().source ?? null

/** Whether the visitor signed in with a wallet that asks about each signature. */
export const hasBrowserWallet = (): boolean => !['local', 'member', 'file', null].includes(signedInWith())

/** The code is removed from the address bar, so that a copied link to a site does not contain it. */
const newCode = isTeamAddress ? null : new URLSearchParams(location.search).get('code')
if (newCode !== null) {
  sessionStorage.setItem(codeItem, newCode)
  history.replaceState(null, '', location.pathname + location.hash)
}
export const signInCode = sessionStorage.getItem(codeItem)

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
    if (readSession().token === undefined) return setVisitor(undefined)
    await ask<VisitorOverview>('/visitor').then(setVisitor, ({ code }: ActionError) => {
      // The server was started again, or the sign-in has expired.
      if (code !== 'wallet/refused') return
      keepSession({})
      setVisitor(undefined)
    })
  }

  // In a private network, an administrator can remove the visitor or change its role at any time.
  const isMember = visitor !== undefined && Object.hasOwn(visitor.members, visitor.member)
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
    keepSession({ token: (await send<{ token: string }>(path, fields)).token, source })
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

  const signInLocally = (passphrase: string): Promise<void> =>
    admit('/sign-in/local', { passphrase }, 'local')

  const signInWithKey = async (source: 'member' | 'file', { privateKey: key }: MemberKey): Promise<void> => {
    keepSession({ ...(await proveKey(key)), source, key })
    setVisitor(await ask<VisitorOverview>('/visitor'))
  }

  /** On a shared computer, only the open tabs have the key. */
  const join = async (suffix: string, invitation: string, name: string, isShared = false): Promise<void> => {
    const key = (isShared ? newMemberKey() : openMemberKey(suffix)).privateKey
    const pass = await proveKey(key, invitation)
    if (pass.isRemoved) {
      forgetMemberKey(suffix)
      return join(suffix, invitation, name)
    }
    keepSession({ ...pass, source: 'member', key })
    await runAction('join', { invitation, name })
    if (!isShared) staySignedIn(suffix)
    if (location.hash.includes(invitation)) location.replace('#sites')
    setVisitor(await ask<VisitorOverview>('/visitor'))
  }

  useEffect(() => {
    const resume = async (): Promise<void> => {
      if (newCode !== null) return signInLocally(newCode)
      if (readSession().token === undefined) await takeSessionOfOtherTab()
      await refresh()
      const key = readSession().token === undefined ? keyToResume() : undefined
      if (key !== undefined) await signInWithKey('member', key)
    }
    const end = (): void => setResuming(false)
    if (!isSite) resume().then(end, end)
  }, [])

  const signOut = (): void => {
    send('/sign-out').catch(() => {})
    staySignedOut()
    endSessions()
    setVisitor(undefined)
  }

  /** Rejects with an ActionError. */
  const act = <Result,>(name: string, fields: object, listeners: ActionListeners): Promise<Result> => {
    const wallet = () => known.current.find(({ info }) => info.rdns === signedInWith())
    return runAction<Result>(name, fields, listeners, wallet).catch((error: ActionError) => {
      if (error.code === 'wallet/refused') void refresh()
      throw error
    })
  }
  return {
    wallets,
    visitor,
    rightsRound,
    isResuming,
    signIn,
    signInLocally,
    signInWithKey,
    join,
    signOut,
    refresh,
    act,
  }
}
