// Who was removed from a private network, and who inherited its names and domains. docs/decisions/0048 has the reasons.
//
// All of it follows from events of the chain in their order, so an edge that joins later gets the same result. An open
// network has no such events.

import { Claim, type ClaimEntry, claimKey } from './domain-claims.ts'

/** Accounts, nodes and hashes of domains are 0x and lower-case hexadecimal digits. */
export type TeamEvent = { readonly block: number } & (
  | { readonly kind: 'joined' | 'removed'; readonly account: string }
  /** A name is `acquired` by a registration, a transfer or an assignment of release 0.3.0. */
  | { readonly kind: 'acquired' | 'inherited'; readonly site: string; readonly account: string }
  | { readonly kind: 'claimed'; readonly name: string; readonly site: string; readonly claim: ClaimChange }
  | { readonly kind: 'moved'; readonly site: string; readonly claim: ClaimChange }
  | { readonly kind: 'released'; readonly claim: ClaimChange }
)

/** The account `by` changes the claim that `owner` made. */
interface ClaimChange {
  readonly domain: string
  readonly owner: string
  readonly by: string
}

/** How a name came to its present owner. */
export interface Succession {
  /** These accounts owned the name one after the other, with no sale in between. The present owner is the last. */
  readonly owners: readonly string[]
  /** Maps an account to the one under which its data is stored, if they differ. */
  readonly dataOwners: ReadonlyMap<string, string>
}

export class Team {
  readonly #removed = new Set<string>()
  readonly #everRemoved = new Set<string>()
  readonly #sites = new Map<string, Succession>()
  readonly #claims = new Map<string, ClaimEntry>()
  /** The list outlasts a claim, because its log of changes does. */
  readonly #signers = new Map<string, readonly string[]>()
  #sorted: readonly ClaimEntry[] | undefined

  constructor(events: readonly TeamEvent[] = []) {
    for (const event of events) this.apply(event)
  }

  isRemoved(account: string): boolean {
    return this.#removed.has(account)
  }

  /** It stays true if the account joins again. */
  wasEverRemoved(account: string): boolean {
    return this.#everRemoved.has(account)
  }

  successionOf(site: string): Succession | undefined {
    return this.#sites.get(site)
  }

  /** Returns the claims sorted by domain and owner. The array stays the same until a claim changes. */
  claims(): readonly ClaimEntry[] {
    const textOf = ({ name, owner }: ClaimEntry): string => `${name}\0${owner}`
    return (this.#sorted ??= [...this.#claims.values()].sort((a, b) => (textOf(a) < textOf(b) ? -1 : 1)))
  }

  apply(event: TeamEvent): void {
    switch (event.kind) {
      case 'joined':
        this.#removed.delete(event.account)
        break
      case 'removed':
        this.#removed.add(event.account)
        this.#everRemoved.add(event.account)
        for (const claim of this.claims())
          if (holderOf(claim) === event.account) this.#pass(claim, this.#ownerOf(claim.site))
        break
      case 'acquired':
        this.#acquire(event.site, event.account)
        break
      case 'inherited':
        this.#inherit(event.site, event.account, event.block)
        break
      default:
        this.#changeClaim(event)
    }
  }

  #ownerOf(site: string): string | undefined {
    return this.#sites.get(site)?.owners.at(-1)
  }

  #acquire(site: string, owner: string): void {
    const before = this.#sites.get(site)
    this.#sites.set(site, { owners: [owner], dataOwners: before?.dataOwners ?? new Map() })
    if (before === undefined) return
    for (const claim of this.claims()) if (claim.site === site) this.#put(keyOf(claim), undefined)
  }

  /** The former owner gets a new place for data, and so finds none if somebody sells the name back to it. */
  #inherit(site: string, heir: string, block: number): void {
    const [before, former] = [this.#sites.get(site), this.#ownerOf(site)]
    if (before === undefined || former === undefined || former === heir) return
    const dataOwners = new Map(before.dataOwners)
      .set(heir, before.dataOwners.get(former) ?? former)
      .set(former, `${former}-b${block}`)
    this.#sites.set(site, { owners: endingWith(before.owners, heir), dataOwners })
    for (const claim of this.claims())
      if (claim.site === site && holderOf(claim) === former) this.#pass(claim, heir)
  }

  #pass(claim: ClaimEntry, heir: string | undefined): void {
    if (heir !== undefined && heir !== holderOf(claim)) this.#hold(claim, heir)
  }

  #changeClaim(event: Extract<TeamEvent, { claim: ClaimChange }>): void {
    const { owner, by } = event.claim
    const key = keyOf(event.claim)
    const before = this.#claims.get(key)
    if (before !== undefined && holderOf(before) !== by) return
    const name = event.kind === 'claimed' ? event.name : before?.name
    if (event.kind === 'released') this.#put(key, undefined)
    else if (name !== undefined && this.#sites.has(event.site))
      this.#hold({ name, owner, site: event.site }, by)
  }

  #hold(fields: Pick<ClaimEntry, 'name' | 'owner' | 'site'>, holder: string): void {
    const { domain, name, owner, site, token } = new Claim(fields)
    const key = keyOf({ domain, owner })
    const holders = endingWith(this.#signers.get(key) ?? [], holder)
    this.#signers.set(key, holders)
    this.#put(key, { domain, name, owner, site, token, ...(holders.length > 1 && { holders }) })
  }

  #put(key: string, claim: ClaimEntry | undefined): void {
    if (claim === undefined) this.#claims.delete(key)
    else this.#claims.set(key, claim)
    this.#sorted = undefined
  }
}

const keyOf = ({ domain, owner }: Pick<ClaimEntry, 'domain' | 'owner'>): string => claimKey(domain, owner)

const endingWith = (accounts: readonly string[], last: string): string[] => [
  ...accounts.filter(account => account !== last),
  last,
]

type Held = Pick<ClaimEntry, 'owner' | 'holders'>

/** Returns everybody who has held a claim. The present holder is the last. */
export const holdersOf = ({ owner, holders }: Held): readonly string[] => holders ?? [owner]

export const holderOf = (claim: Held): string => holdersOf(claim).at(-1)!
