// Signing in with a wallet (EIP-4361): the wallet signs a text with a number that is used once, and gets a token.
//
// The server writes the text and remembers it, so nothing of the signed text has to be parsed. A token is sent in a
// header and not as a cookie: browsers send the cookies of a loopback address to all of its ports, and sites can set
// those of their suffix.
//
// A private network admits only its members, and each request checks that again, also while it runs. An open one
// admits every account.

import { randomBytes } from 'node:crypto'
import { getAddress } from 'ethers/address'
import { LRUCache } from 'lru-cache'
import { boundedCache } from '../../base/cache-bound.ts'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import type { OpenWallet } from '../../client/wallet/chain-access.ts'
import { requireAddress } from '../../client/wallet/parse-address.ts'
import { newLinkHint } from '../../registry-contract/names/devices.ts'
import { type CallView, isSignedBy } from '../../registry-contract/signed/contract-signature.ts'
import type { TeamRights } from '../overviews/network-overview.ts'
import type { Membership } from './membership.ts'

/** Time that a visitor has to confirm the request in the wallet. */
const promptMs = 10 * 60_000
const sessionMs = 12 * 3_600_000
/** Unauthenticated clients can ask for prompts (about 1 kB each), and each new one displaces the oldest. */
const promptsMax = 10_000
const visitorsMax = 1000
/** Maximum sessions per account, so that one account cannot evict those of others. */
const accountSignInsMax = 20
const invitationHint = 'Ask an administrator for an invitation.'
/** Requests that come often, such as those of an upload, share the list of members for this long. */
export const sharedMs = 1000
/** How often a running request is rechecked. With `sharedMs`, it is aborted within 5 s of a removal. */
const watchMs = 2000

/** An account without any right, to which edges show only what is public. */
export const nobody = `0x${'0'.repeat(40)}`

export interface Visitor {
  /** In lower case. */
  readonly address: string
  /** All times in this file are in ms since the epoch. */
  readonly expiresAt: number
  /** Opens the key that the visitor has unlocked; undefined for a wallet in the browser. */
  readonly openWallet?: OpenWallet | undefined
  /** Whether the key is this machine's wallet file. */
  readonly isLocal?: boolean | undefined
  /** Whether the page holds the member's key and signs without a prompt. */
  readonly hasPageKey?: boolean | undefined
  /** Aborted at the end of the session, which closes the visitor's log streams. */
  readonly signedOut: AbortController
}

interface Admission extends Pick<Visitor, 'address' | 'expiresAt'> {
  readonly token: string
  /** Whether the guest's key is a former member, which may have been removed because it leaked. */
  readonly isRemoved?: boolean
}

interface Prompt extends Pick<Visitor, 'address' | 'expiresAt'> {
  /** Host and port of the requesting page. */
  readonly host: string
  readonly text: string
}

export interface SignInRequest {
  readonly address: string
  readonly host: string
  readonly isSecure?: boolean | undefined
  readonly chainId: number
  readonly suffix: string
  readonly now: number
}

export interface SignInAnswer {
  readonly nonce: string
  readonly signature: string
  readonly hasPageKey?: boolean
  /** Checks the invitation of a non-member, whose token then serves only for joining. */
  readonly requireInvited?: (() => Promise<unknown>) | undefined
  readonly host: string
  readonly now: number
}

/** Undefined for an open network. */
type Members = Membership | undefined

export interface Watch extends Disposable {
  /** Aborted with a Fault as its reason. */
  readonly signal: AbortSignal
}

export class SignIn {
  readonly #readMembers: () => Promise<Members>
  #known: { readonly at: number; readonly members: Members } | undefined
  readonly #prompts = boundedCache<string, Prompt>(promptsMax)
  /** A visitor's unlocked key is dropped from memory when the session expires. */
  readonly #visitors = new LRUCache<string, Visitor>({
    max: visitorsMax,
    ttl: sessionMs,
    ttlAutopurge: true,
    dispose: ({ signedOut }) => signedOut.abort(),
  })

  constructor(readMembers: () => Promise<Members>) {
    this.#readMembers = readMembers
  }

  /** Returns the text that the wallet must sign. Fault `input/invalid` for anything but an address. */
  prompt({ address: typed, host, isSecure, chainId, suffix, now }: SignInRequest): {
    nonce: string
    text: string
  } {
    const address = requireAddress(typed, 'an address')
    const nonce = randomBytes(16).toString('hex')
    const expiresAt = now + promptMs
    const text = [
      `${host} wants you to sign in with your Ethereum account:`,
      getAddress(address),
      '',
      `Sign in to the dashboard of .${suffix}. This sends no transaction and costs nothing.`,
      '',
      `URI: ${isSecure ? 'https' : 'http'}://${host}`,
      'Version: 1',
      `Chain ID: ${chainId}`,
      `Nonce: ${nonce}`,
      `Issued At: ${new Date(now).toISOString()}`,
      `Expiration Time: ${new Date(expiresAt).toISOString()}`,
    ].join('\n')
    this.#prompts.set(nonce, { address, host, text, expiresAt })
    return { nonce, text }
  }

  /**
   * `callView` asks an account that is a contract. Faults: `wallet/refused` for a wrong, late or repeated answer,
   * `access/denied` for a non-member.
   */
  async confirm(
    { nonce, signature, host, now, hasPageKey, requireInvited }: SignInAnswer,
    callView: CallView,
  ): Promise<Admission> {
    const prompt = this.#prompts.get(nonce)
    this.#prompts.delete(nonce)
    if (prompt === undefined || prompt.host !== host || now > prompt.expiresAt)
      throw refused('This request to sign in is not known, or it has expired.')
    if (!(await isSignedBy(prompt.address, prompt.text, signature, callView)))
      throw refused(`The signature is not that of ${prompt.address}.`)
    const visitor = { address: prompt.address, hasPageKey }
    if (await this.#isMember(prompt.address, now, 0)) return this.admit(visitor, now)
    if (requireInvited === undefined)
      throw this.#refusal(
        'access/denied',
        prompt.address,
        `${prompt.address} is not a member of this network.`,
      )
    await requireInvited()
    const isRemoved = this.#known?.members?.removed?.includes(prompt.address) === true
    return { ...this.admit(visitor, now), isRemoved }
  }

  /** The key of this machine may also be a deploy key, so only a removed member is refused. Fault access/denied. */
  async requireNotRemoved(address: string, now: number): Promise<void> {
    const members = await this.#members(now, 0).catch(withoutFault)
    if (members?.removed?.includes(address))
      throw this.#refusal('access/denied', address, 'The key of this computer was removed from the network.')
  }

  /** Returns a token for a visitor who has proved to have the account. */
  admit(visitor: Omit<Visitor, 'expiresAt' | 'signedOut'>, now: number): Admission {
    const token = randomBytes(32).toString('hex')
    const expiresAt = now + sessionMs
    const own = [...this.#visitors].filter(([, { address }]) => address === visitor.address)
    for (const [unused] of own.slice(accountSignInsMax - 1)) this.#visitors.delete(unused)
    this.#visitors.set(token, { ...visitor, expiresAt, signedOut: new AbortController() })
    return { address: visitor.address, expiresAt, token }
  }

  /** Returns the sender of a request with this `Authorization` field. Fault `wallet/refused` for a bad token. */
  visitorOf(authorization: string | undefined, now: number): Visitor {
    const visitor = this.#visitors.get(tokenIn(authorization))
    if (visitor !== undefined && now <= visitor.expiresAt) return visitor
    throw refused('You are not signed in, or the sign-in has expired.')
  }

  /**
   * Like `visitorOf`, but signs a removed member out. The key of this machine waits for no check here, so that an
   * operator can examine an edge whose chain does not answer. Faults of the chain.
   */
  async memberOf(authorization: string | undefined, now: number, ageMaxMs = 0): Promise<Visitor> {
    const visitor = this.visitorOf(authorization, now)
    const { isLocal, address } = visitor
    if (
      isLocal
        ? !this.#known?.members?.removed?.includes(address)
        : await this.#isMember(address, now, ageMaxMs)
    )
      return visitor
    this.signOut(authorization)
    throw this.#refusal('wallet/refused', address, 'You are no longer a member of this network.')
  }

  /** Returns null outside a team. Faults as `memberOf`, whose check includes the key of this machine here. */
  async rightsOf(authorization: string | undefined, now: number, ageMaxMs = 0): Promise<TeamRights | null> {
    this.visitorOf(authorization, now)
    const members = await this.#members(now, ageMaxMs)
    const { address } = await this.memberOf(authorization, now, sharedMs)
    return members?.rights?.get(address) ?? null
  }

  /**
   * Returns the account whose view of a private network a request gets, or undefined for all that this machine may
   * see. Refuses nothing, because a guest who is about to join must keep its session.
   */
  async viewOf(authorization: string | undefined, now: number): Promise<string | undefined> {
    const visitor = this.#visitors.get(tokenIn(authorization))
    if (visitor === undefined || now > visitor.expiresAt) return nobody
    const { address, isLocal } = visitor
    if (!isLocal && !(await this.#isMember(address, now, sharedMs).catch(withoutFault))) return nobody
    const sites = this.#known?.members?.rights?.get(address)?.sites ?? 'all'
    return sites === 'all' ? undefined : address
  }

  /**
   * Rechecks a running request. The signal aborts when the session ends, or when `check` throws access/denied. An
   * unreachable chain aborts nothing, because the edges verify each signature themselves.
   */
  watch(authorization: string | undefined, check?: (rights: TeamRights | null) => void): Watch {
    const { signedOut } = this.visitorOf(authorization, Date.now())
    const ended = new AbortController()
    const end = (): void => ended.abort(refused('The session has ended.'))
    signedOut.signal.addEventListener('abort', end)
    let isAsking = false
    const timer = setInterval(async () => {
      if (isAsking) return
      isAsking = true
      try {
        const rights = await this.rightsOf(authorization, Date.now(), sharedMs)
        check?.(rights)
      } catch (error) {
        if (!isFault(error) || error.code === 'access/denied') ended.abort(error)
      }
      isAsking = false
    }, watchMs)
    return {
      signal: ended.signal,
      [Symbol.dispose]() {
        clearInterval(timer)
        signedOut.signal.removeEventListener('abort', end)
      },
    }
  }

  signOut(authorization: string | undefined): void {
    this.#visitors.delete(tokenIn(authorization))
  }

  /** A revoked device gets another message than `what`, because it needs a new link and no invitation. */
  #refusal(code: 'access/denied' | 'wallet/refused', address: string, what: string): Fault {
    const meaning = 'The request was not carried out.'
    return this.#known?.members?.revokedDevices?.includes(address)
      ? new Fault(code, 'This device was revoked.', { meaning, hint: newLinkHint })
      : new Fault(code, what, { meaning, hint: invitationHint })
  }

  /** Admits from a cached list younger than `ageMaxMs`, but refuses only after a fresh read. */
  async #isMember(address: string, now: number, ageMaxMs: number): Promise<boolean> {
    const isIn = (found: Members): boolean => found?.members.includes(address) ?? true
    return isIn(await this.#members(now, ageMaxMs)) || (ageMaxMs > 0 && isIn(await this.#members(now, 0)))
  }

  async #members(now: number, ageMaxMs: number): Promise<Members> {
    if (this.#known && Math.abs(now - this.#known.at) < ageMaxMs) return this.#known.members
    const members = await this.#readMembers()
    this.#known = { at: now, members }
    return members
  }
}

function tokenIn(authorization = ''): string {
  return /^Bearer ([0-9a-f]{64})$/.exec(authorization)?.[1] ?? ''
}

function refused(what: string): Fault {
  return new Fault('wallet/refused', what, {
    meaning: 'The request was not carried out.',
    hint: 'Sign in again.',
  })
}
