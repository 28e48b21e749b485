// Decides whether a caller has a key of a private network. docs/design/private-networks.md has the reasons.

import { LRUCache } from 'lru-cache'
import { toHex } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { proofField, proofsMax, proofText, viewAsField } from '../../base/io/key-proofs.ts'
import { fieldValue, type IngressRequest } from '../../edge/semantics/message.ts'
import { publicKeyOf } from '../../overlay/peer-id.ts'
import { isOpenLink } from '../../registry-contract/names/device-refusal.ts'
import { endedLinkText, newLinkHint } from '../../registry-contract/names/devices.ts'
import {
  endOfInvitation,
  endOfKey,
  endOfMember,
  isRevokedDevice,
  nameOf,
} from '../../registry-contract/names/rights.ts'
import type { Roster } from '../../registry-contract/names/roster.ts'
import type { Team } from '../../registry-contract/names/team.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import { isSignedByKey } from '../../resolver/changes/change-key.ts'
import {
  commonView,
  type DelegatesOf,
  type DomainKey,
  notForLimited,
  type View,
  viewOfKeys,
} from './caller-view.ts'

export interface KeyCheckOptions {
  /** Returns undefined unless the network is a private team. */
  readonly roster: () => Roster | undefined
  readonly team: () => Team
  readonly isEdge: (peer: string) => boolean
  readonly delegatesOf: DelegatesOf
  readonly isOpenInvitation: (key: string) => Promise<boolean>
  /** Returns why the key is not valid, or undefined. */
  readonly refusalOfDomainKey: (key: DomainKey) => string | undefined
  /** Resolves when the roster has the newest changes. Fault net/unreachable. */
  readonly catchUp: () => Promise<void>
  /** Fault net/limited. */
  readonly countSignature: (client: string) => void
  readonly now: () => number
}

export type Caller = Pick<IngressRequest, 'fields' | 'client' | 'peer'>

interface Refusal {
  readonly what: string
  readonly hint: string
  /** The block that removed the caller, if it was an edge. */
  readonly lastBlock?: number | undefined
}

/** The command with which a member leaves still has to report what remains to be done. */
const leavingMs = 120_000
const signersMax = 2000
const proofPattern = /^(?:0x[0-9a-f]{130}|([0-9a-f]{128}):([0-9a-f]{64}):(0x[0-9a-f]{40}):([\w./-]{1,253}))$/

/** The first hint that applies to one of the caller's keys is the most useful. */
const hints = {
  invitation: 'Ask for a new one: `inxt network invite` creates it.',
  device: newLinkHint,
  domainKey: 'A member can create a new key with `inxt key dns add`.',
  key: 'A member can create a new key with `inxt key new`.',
  member: 'Ask an administrator for a new invitation.',
  unauthenticated:
    'Become a member with `inxt network join INVITATION`, or put the token of a key into INXT_KEY. ' +
    'On a server, use sudo.',
}

export class KeyCheck {
  readonly #options: KeyCheckOptions
  readonly #signers = new LRUCache<string, string | DomainKey | false>({ max: signersMax })

  constructor(options: KeyCheckOptions) {
    this.#options = options
  }

  isOn(): boolean {
    return this.#options.roster() !== undefined
  }

  /** Decides without waiting for other edges. For responses that are only filtered, not refused. */
  async isUnauthenticated(caller: Caller): Promise<boolean> {
    try {
      return (await this.#judge(caller)) !== undefined
    } catch (error) {
      if (isFault(error)) return true
      throw error
    }
  }

  /** Returns the caller's valid keys. Fault net/limited. */
  async validKeysOf(caller: Caller): Promise<(string | DomainKey)[]> {
    const valid: (string | DomainKey)[] = []
    for (const signer of this.#signersOf(caller)) {
      const refusal =
        typeof signer === 'string' ? await this.#judgeAccount(signer) : this.#judgeDomainKey(signer)
      if (refusal === undefined) valid.push(signer)
    }
    return valid
  }

  /** Fault net/limited. */
  async hasValidKey(caller: Caller): Promise<boolean> {
    return this.isOn() && (await this.validKeysOf(caller)).length > 0
  }

  /** Returns undefined if the caller may see everything. An unauthenticated one sees nothing. Fault net/limited. */
  async viewOf(caller: Caller): Promise<View | undefined> {
    if (!this.isOn()) return undefined
    const { team, delegatesOf } = this.#options
    const keys = this.#needsNoKey(caller) ? undefined : await this.validKeysOf(caller)
    const own = keys && viewOfKeys(team(), keys, delegatesOf)
    const account = fieldValue(caller.fields, viewAsField)
    const asked = account === undefined ? undefined : viewOfKeys(team(), [account], delegatesOf)
    return own && asked ? commonView(own, asked) : (own ?? asked)
  }

  /** Returns the caller's view if it fails the test, also with the newest changes. Faults: net/*. */
  async viewWithout(caller: Caller, isShown: (view: View) => boolean): Promise<View | undefined> {
    const lacking = async (): Promise<View | undefined> => {
      const view = await this.viewOf(caller)
      return view === undefined || isShown(view) ? undefined : view
    }
    if ((await lacking()) === undefined) return undefined
    await this.#options.catchUp()
    return lacking()
  }

  /** Returns a test for the domains whose records the caller may read. Fault net/limited. */
  async zonesReadableBy(caller: Caller): Promise<(domain: string) => boolean> {
    const view = await this.viewOf(caller)
    return domain => view === undefined || view.zones.has(domain)
  }

  /** As `refusalOf`, for a copy of the whole chain. */
  async refusalOfChain(caller: Caller): Promise<Refusal | undefined> {
    const refusal = await this.refusalOf(caller)
    const view = refusal === undefined ? await this.viewOf(caller) : undefined
    if (view === undefined) return refusal
    const { message, hint } = notForLimited(view, 'the whole chain')
    return { what: message, hint }
  }

  /** With `domain`, the key of another domain does not count. Faults: access/denied, net/limited, net/unreachable. */
  async require(caller: Caller, domain?: string): Promise<void> {
    const refusal = await this.refusalOf(caller, domain)
    if (refusal === undefined) return
    const meaning = 'This private network shows its members, history, sites and zones only to its own keys.'
    throw new Fault('access/denied', refusal.what, { meaning, hint: refusal.hint })
  }

  /** Faults: net/limited, net/unreachable. */
  async refusalOf(caller: Caller, domain?: string): Promise<Refusal | undefined> {
    const refusal = await this.#judge(caller, domain)
    if (refusal === undefined || fieldValue(caller.fields, proofField) === undefined) return refusal
    // The key may have been made a moment ago, through another edge.
    await this.#options.catchUp()
    return this.#judge(caller, domain)
  }

  #needsNoKey({ peer }: Caller): boolean {
    return !this.isOn() || (peer !== undefined && this.#options.isEdge(peer))
  }

  async #judge(caller: Caller, domain?: string): Promise<Refusal | undefined> {
    if (this.#needsNoKey(caller)) return undefined
    const refusals: Refusal[] = []
    for (const signer of this.#signersOf(caller)) {
      const refusal =
        typeof signer === 'string' ? await this.#judgeAccount(signer) : this.#judgeDomainKey(signer, domain)
      if (refusal === undefined) return undefined
      refusals.push(refusal)
    }
    const order = Object.values(hints)
    const [first] = refusals.sort((a, b) => order.indexOf(a.hint) - order.indexOf(b.hint))
    const lastBlock = refusals.find(one => one.lastBlock !== undefined)?.lastBlock
    return {
      what: 'this request needs a key of the network',
      hint: hints.unauthenticated,
      ...first,
      lastBlock,
    }
  }

  async #judgeAccount(account: string): Promise<Refusal | undefined> {
    const { delegatesOf, isOpenInvitation, now } = this.#options
    const roster = this.#options.roster()!
    const member = roster.member(account)
    const key = roster.key(account)
    const invitation = roster.invitation(account)
    if (member !== undefined) {
      if (!member.isRemoved) return undefined
      if (isRevokedDevice(roster, account)) return { what: endOfMember(roster, account), hint: hints.device }
      const removal = roster.history.findLast(event => event.kind === 'removed' && event.account === account)
      const hasLeft = removal?.kind === 'removed' && removal.by === account
      if (hasLeft && Math.abs(now() - (removal.at ?? 0)) < leavingMs) return undefined
      const what = endOfMember(roster, account)
      return { what, hint: hints.member, lastBlock: member.isEdge ? removal?.block : undefined }
    }
    if (key !== undefined) {
      const what = endOfKey(roster, key, now())
      return what === undefined ? undefined : { what, hint: hints.key }
    }
    if (invitation !== undefined) {
      if (!invitation.isEnded && (await isOpenInvitation(account))) return undefined
      const what = invitation.isEnded
        ? endOfInvitation(roster, invitation.by)
        : 'The invitation has expired, is used up, or was revoked.'
      return { what, hint: hints.invitation }
    }
    const deployKeys = roster.deployKeys().filter(one => one.account === account)
    if (deployKeys.some(({ label, isRevoked }) => !isRevoked && delegatesOf(label).includes(account)))
      return undefined
    if (roster.devices.link(account) !== undefined)
      return isOpenLink(roster, account, now()) ? undefined : { what: endedLinkText, hint: hints.device }
    return deployKeys.length > 0
      ? { what: `${nameOf(roster, account)} was revoked, or its creator was removed`, hint: hints.key }
      : { what: `${account} is neither a member nor a key of the team`, hint: hints.unauthenticated }
  }

  #judgeDomainKey(key: DomainKey, domain = key.domain): Refusal | undefined {
    const what =
      domain === key.domain ? this.#options.refusalOfDomainKey(key) : `the key is not for ${domain}`
    return what === undefined ? undefined : { what, hint: hints.domainKey }
  }

  *#signersOf({ fields, client, peer }: Caller): Generator<string | DomainKey> {
    if (peer === undefined) return
    for (const proof of fieldValue(fields, proofField)?.split(',', proofsMax) ?? []) {
      const id = `${peer} ${proof}`
      if (!this.#signers.has(id) && proofPattern.test(proof)) {
        this.#options.countSignature(client)
        this.#signers.set(id, signerOf(proof, proofText(`0x${toHex(publicKeyOf(peer))}`)))
      }
      const signer = this.#signers.get(id)
      if (signer) yield signer
    }
  }
}

function signerOf(proof: string, text: string): string | DomainKey | false {
  const [, signature, id = '', owner = '', domain = ''] = proofPattern.exec(proof)!
  if (signature === undefined) return signerOfText(text, proof) ?? false
  return isSignedByKey(id, text, signature) && { id, owner, domain }
}
