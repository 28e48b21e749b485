// Decides on an edge what a key may do for a site. It gives `may` (registry-contract/names/rights.ts) a chain that is
// current, and the rules that are text records (signed/access-rules.ts).
//
// A rule is read when it is first needed. After that, one request per block shows whether any rule has changed. While
// the chain is unreachable, known rules stay in force, also after a restart, and an unknown rule permits nothing.

import { hash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import * as v from 'valibot'
import { boundedCache } from '../../base/cache-bound.ts'
import { createSingleFlight } from '../../base/concurrency/single-flight.ts'
import { Fault, isFault, unknownNameMeaning } from '../../base/fault.ts'
import type { TextRecords } from '../../registry-contract/io/text-records.ts'
import {
  type Action,
  isPreviewKey,
  mayRegister,
  type Rights,
  refusalOf,
  stateOf,
} from '../../registry-contract/names/rights.ts'
import {
  allScopes,
  generationKey,
  parseGeneration,
  parseScopes,
  type Scope,
  scopesKey,
} from '../../registry-contract/signed/access-rules.ts'
import type { ContractOwners } from '../../registry-contract/signed/contract-owners.ts'
import { keyTokenPrefix, readKeyToken } from '../../registry-contract/signed/key-token.ts'
import type { ShownCredential } from '../host.ts'
import type { CurrentRights } from './current-rights.ts'
import { ExpiringCredentials } from './expiring-credentials.ts'
import { type KeyUses, keysOfOtherSites, savedUse } from './key-uses.ts'

export interface SiteAccessOptions {
  readonly network: string
  readonly records: TextRecords
  /** Returns the newest block that the edge has read. */
  readonly height?: () => number
  /** Returns undefined for an unregistered name. */
  readonly nameOf: (label: string) => { readonly owner: string; readonly delegate: string } | undefined
  readonly team: () => Rights
  /** Returns the system time, because keys expire at a date. */
  readonly date: () => number
  /** Only the edges of a private network may be given the token of a key. */
  readonly isPrivate?: boolean
  readonly contractOwners?: ContractOwners
  /** If absent, the edge counts as up to date. */
  readonly current?: Pick<CurrentRights, 'caughtUp' | 'confirm' | 'holds'>
  readonly uses?: KeyUses
  /** Rules saved by an earlier run. They apply only while the chain is unreachable. */
  readonly restored?: readonly KnownRule[]
  /** Called when `known` has changed. */
  readonly onChange?: () => void
}

type KnownRule = readonly [id: string, text: string]

export const rulesFile = v.object({
  version: v.literal(1),
  rules: v.array(v.tuple([v.string(), v.string()])),
  uses: v.optional(v.array(savedUse)),
})

interface Rule {
  readonly label: string
  readonly key: string
  /** Undefined once the rule is no longer refreshed. */
  text: string | undefined
}

const rulesMax = 5000
const tokensMax = 1000
export class SiteAccess {
  readonly network: string
  /** If absent, only keys can sign for a name. */
  readonly contractOwners?: ContractOwners | undefined
  readonly expiring = new ExpiringCredentials()
  readonly #options: SiteAccessOptions
  readonly #rules = boundedCache<string, Rule>(rulesMax, {
    dispose(rule) {
      rule.text = undefined
    },
  })
  /** Accounts by token hash. */
  readonly #accounts = new LRUCache<string, string>({ max: tokensMax })
  readonly #reads = createSingleFlight<Rule>()
  readonly #restored: Map<string, string>
  #version: string | undefined
  #refreshedHeight = -1

  constructor(options: SiteAccessOptions) {
    this.network = options.network
    this.contractOwners = options.contractOwners
    this.#options = options
    this.#restored = new Map(options.restored)
  }

  /** Returns the rules for the next run. */
  known(): KnownRule[] {
    const read = Array.from(this.#rules, ([id, { text }]): KnownRule => [id, text!])
    return [...read, ...this.#restored].slice(0, rulesMax)
  }

  /** Every change of a rule up to this block is in force. */
  get height(): number {
    const knowsNone = this.#rules.size === 0 && this.#reads.size() === 0
    return knowsNone ? (this.#options.height?.() ?? -1) : this.#refreshedHeight
  }

  /** Waits until rights are current. Call it before checking a credential. Fault net/unreachable. */
  async caughtUp(): Promise<void> {
    await this.#options.current?.caughtUp()
  }

  /** Waits for pending revocations. Call it before accepting a statement that is passed on. Fault net/unreachable. */
  async confirmRights(): Promise<void> {
    await this.#options.current?.confirm()
  }

  /** Notes that a key has acted for a site or a domain of `owner`. */
  noteUse(owner: string, key: string): void {
    this.#options.uses?.note(owner, key)
  }

  noteExpiry(credential: ShownCredential): void {
    this.expiring.note(credential, this.#options.date())
  }

  /** Returns when keys were last used for the account, or for a team in which it is a member or a valid key. */
  usesFor(account: string): { key: string; at: number }[] {
    const { team, uses, date } = this.#options
    const isInside = (owner: string): boolean => {
      const roster = team().rosterOf(owner)
      if (roster === undefined) return owner === account && !team().isRemoved(account)
      const key = roster.key(account)
      return (
        roster.member(account)?.isRemoved === false || (key !== undefined && stateOf(key, date()) === 'valid')
      )
    }
    const all = uses?.last(isInside) ?? []
    const roster = team().rosterOf()
    if (roster === undefined) return all
    if (isPreviewKey(roster, account)) return all.filter(({ key }) => key === account)
    const hidden = keysOfOtherSites(roster, account)
    return all.filter(({ key }) => !hidden.has(key))
  }

  /**
   * Returns a function that says whether the key still has the right. Faults: access/denied with the cause,
   * name/invalid, net/unreachable, chain/unreachable. A private network takes an upload before its name is registered.
   */
  async require(
    key: string | undefined,
    action: Action,
    label: string,
    { isUpload = false } = {},
  ): Promise<() => boolean> {
    const { nameOf, team, date, current, isPrivate } = this.#options
    await this.caughtUp()
    const first = nameOf(label)
    if (first === undefined) {
      const mayUpload = (): boolean => {
        const roster = isUpload && isPrivate ? team().rosterOf() : undefined
        return !!roster && !!key && current?.holds() !== false && mayRegister(roster, key, label, date())
      }
      if (mayUpload()) return mayUpload
      throw unknownName(label)
    }
    const refusalWith = (delegateScopes: readonly Scope[], name = nameOf(label)): string | undefined =>
      name === undefined
        ? `the name ${label} has expired`
        : refusalOf(
            team(),
            key,
            action,
            { label, owner: name.owner, delegate: name.delegate, delegateScopes },
            date(),
          )
    const needsRule = refusalWith([]) !== undefined && refusalWith(allScopes) === undefined
    const rule = needsRule ? await this.#rule(label, scopesKey(key!)) : undefined
    const refusal = (): string | undefined =>
      refusalWith(rule?.text === undefined ? [] : parseScopes(rule.text))
    // A command reads the secrets of an application and changes its volumes, which no later revocation undoes.
    if (action === 'command' && refusal() === undefined) await this.confirmRights()
    const cause = refusal()
    if (cause !== undefined) {
      const hint = needsRule ? `Set its scopes with: inxt key deploy new ${label} --scope SCOPE` : undefined
      throw new Fault('access/denied', cause, { hint })
    }
    this.noteUse(first.owner, key!)
    return () => {
      if (current?.holds() === false || refusal() !== undefined) return false
      this.noteUse(first.owner, key!)
      return true
    }
  }

  /** Returns the owner of a name if that is a contract which accepts a signature that no key of the name made. */
  async contractSigner(
    label: string,
    signed: { readonly text: string; readonly signature: string; readonly signer: string | undefined },
    client: string,
  ): Promise<string | undefined> {
    const { text, signature, signer } = signed
    const name = this.#options.nameOf(label)
    if (name === undefined || this.#options.team().rosterOf(name.owner) !== undefined) return undefined
    if (signer === name.owner || signer === name.delegate) return undefined
    return (await this.contractOwners?.hasSigned(name.owner, text, signature, client))
      ? name.owner
      : undefined
  }

  /** Returns undefined if the text is not a key's token. Fault access/denied, which never quotes the text. */
  accountOfToken(text: string): string | undefined {
    if (!text.startsWith(keyTokenPrefix)) return undefined
    if (!this.#options.isPrivate)
      throw new Fault('access/denied', 'the edges of an open network must not get the token of a key', {
        meaning: 'The operator of this edge can use the key now.',
        hint: 'Run `inxt key revoke`. Give programs what `inxt key purge`, `inxt key pin` or `inxt redis` prints.',
      })
    const id = hash('sha256', text)
    const account = this.#accounts.get(id) ?? readKeyToken(text)?.account
    if (account === undefined) throw new Fault('access/denied', 'the key is incomplete, or was changed')
    this.#accounts.set(id, account)
    return account
  }

  /** Returns a function that says whether passwords of this generation are still valid. Fault chain/unreachable. */
  async watchGeneration(label: string, generation: number, key = generationKey): Promise<() => boolean> {
    const rule = await this.#rule(label, key)
    return () => rule.text !== undefined && generation >= parseGeneration(rule.text)
  }

  /** Returns a text record of a name, which `refresh` keeps current from then on. Fault chain/unreachable. */
  async textRecord(label: string, key: string): Promise<string> {
    return (await this.#rule(label, key)).text ?? ''
  }

  /** Reads the known rules again if any record has changed. Fault chain/unreachable. */
  async refresh(): Promise<void> {
    if (this.#rules.size === 0) return
    const height = this.#options.height?.() ?? -1
    const wasReading = this.#reads.size() > 0
    const version = await this.#options.records.version()
    for (const rule of version === this.#version ? [] : [...this.#rules.values()]) {
      const text = await this.#read(rule.label, rule.key)
      if (rule.text === undefined || rule.text === text) continue
      rule.text = text
      this.#options.onChange?.()
    }
    // A rule that is being read for the first time may be older than this version.
    if (wasReading || this.#reads.size() > 0) return
    this.#version = version
    this.#refreshedHeight = height
  }

  #rule(label: string, key: string): Rule | Promise<Rule> {
    const id = `${label} ${this.#options.nameOf(label)?.owner} ${key}`
    return (
      this.#rules.get(id) ??
      this.#reads.join(id, async () => {
        const text = await this.#read(label, key).catch(error => {
          const earlier = this.#restored.get(id)
          if (earlier === undefined || !isFault(error)) throw error
          // The next refresh reads it, even if no record has changed since the last one.
          this.#version = undefined
          return earlier
        })
        const rule = { label, key, text }
        this.#rules.set(id, rule)
        this.#restored.delete(id)
        this.#options.onChange?.()
        return rule
      })
    )
  }

  async #read(label: string, key: string): Promise<string> {
    try {
      return await this.#options.records.read(label, key)
    } catch (cause) {
      // One owner's oversized record must not stop the refresh for all others.
      if (isFault(cause, 'bytes/malformed')) return 'invalid'
      if (!isFault(cause)) throw cause
      throw new Fault('chain/unreachable', `this edge cannot read the access rules of ${label}`, { cause })
    }
  }
}

function unknownName(label: string): Fault {
  return new Fault('name/invalid', `the name ${label} is not registered`, {
    meaning: unknownNameMeaning,
    hint: 'If it was registered just now, the edge sees it with the next block: try again.',
  })
}
