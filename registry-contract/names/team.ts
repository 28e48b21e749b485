// Who belongs to a private network, and who holds its names and domains. docs/design/private-networks.md has the
// reasons.
//
// All of it follows from events of the chain in their order, so an edge that joins later gets the same result. An open
// network has no such events.
//
// The signed chain of a network of release 0.3.0 has blocks from before it was a team, whose rules still apply to them:
// - Each name had one owner. An `assign` with the inheritance mark passed on its data and secrets. One without the mark
//   was a sale, whose buyer began with empty data, and what the buyer has stored since must not be replaced.
// - A claim stayed under the account that made it, because its token, name servers and log depend on that account. The
//   heir became its holder. Edges still accept the signatures of former holders from each other.

import { Claim, type ClaimEntry, claimKey, noSite } from './domain-claims.ts'
import { Roster, type RosterEvent } from './roster.ts'

/** Accounts, nodes and hashes of domains are 0x and lower-case hexadecimal digits. */
export type TeamEvent = Exclude<RosterEvent, { kind: 'delegated' }> | PropertyEvent

type PropertyEvent = { readonly block: number; readonly at?: number } & (
  | { readonly kind: 'delegated'; readonly site: string; readonly account: string; readonly by: string }
  /** A name is `acquired` by a registration, a transfer or an assignment without the inheritance mark. */
  | {
      readonly kind: 'acquired' | 'inherited'
      readonly site: string
      readonly account: string
      readonly label?: string
    }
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
  /** Successive owners since the last sale, ending with the current one. */
  readonly owners: readonly string[]
  /** Maps an account to the one under which its data is stored, if they differ. */
  readonly dataOwners: ReadonlyMap<string, string>
}

/** A claim that a team has released. Its log of changes returns with a new claim of the same `owner`. */
export interface Release {
  readonly claim: ClaimEntry
  readonly releasedAt: number
}

/** How long edges keep and copy the log of a released claim. After that, they delete it when they need its space. */
export const releaseKeptDays = 30

export const isRecent = ({ releasedAt }: Release, now: number): boolean =>
  now < releasedAt + releaseKeptDays * 86_400_000

export class Team {
  readonly #roster = new Roster()
  readonly #labels = new Map<string, string>()
  readonly #nodes = new Map<string, string>()
  readonly #removed = new Set<string>()
  readonly #everRemoved = new Set<string>()
  readonly #sites = new Map<string, Succession>()
  readonly #claims = new Map<string, ClaimEntry>()
  /** The list outlasts a claim, because its log of changes does. */
  readonly #signers = new Map<string, readonly string[]>()
  /** By domain, the last release of each owner, newest first. */
  readonly #releases = new Map<string, readonly Release[]>()
  #sorted: readonly ClaimEntry[] | undefined
  readonly #ownDomains: ReadonlySet<string> | undefined

  /** With `ownDomains`, the events are those that a member or key with named sites gets. */
  constructor(events: readonly TeamEvent[] = [], ownDomains?: readonly string[]) {
    this.#ownDomains = ownDomains && new Set(ownDomains)
    for (const event of events) this.apply(event)
  }

  /** Returns the team of the names that an account owns. A private network is one team, once it has converted. */
  rosterOf(_owner?: string): Roster | undefined {
    return this.#roster.creation && this.#roster
  }

  /** Whether other sites, their domains and their keys are left out. */
  get isPartial(): boolean {
    return this.#ownDomains !== undefined
  }

  /** Roster with the members' names, available even before a conversion. */
  get people(): Roster {
    return this.#roster
  }

  labels(): string[] {
    return [...this.#nodes.keys()]
  }

  nodeOf(label: string): string | undefined {
    return this.#nodes.get(label)
  }

  labelOf(site: string): string | undefined {
    return this.#labels.get(site)
  }

  /** Returns the owner of a name, after those from whom it inherited the name. */
  ownersOf(label: string): readonly string[] {
    return this.#sites.get(this.#nodes.get(label) ?? '')?.owners ?? []
  }

  isRemoved(account: string): boolean {
    return this.#removed.has(account)
  }

  /** Stays true if the account rejoins. */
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

  /** A partial team also has the claims above and below the reader's domains, whose records the edges withhold. */
  readableClaims(): readonly ClaimEntry[] {
    return this.claims().filter(({ name }) => this.#ownDomains?.has(name) ?? true)
  }

  /** Returns the released claims to a domain, newest first. */
  releasesOf(name: string): readonly Release[] {
    return this.#releases.get(name) ?? []
  }

  /** Returns the last release of each domain that has no claim now. */
  released(): Release[] {
    const claimed = new Set(this.claims().map(({ name }) => name))
    return [...this.#releases].flatMap(([name, [last]]) => (claimed.has(name) ? [] : (last ?? [])))
  }

  apply(event: TeamEvent): void {
    switch (event.kind) {
      case 'joined':
        this.#roster.apply(event)
        this.#removed.delete(event.account)
        break
      case 'opened':
        this.#roster.apply(event)
        break
      case 'changed':
        this.#roster.apply(event)
        if (event.change.kind === 'founded') this.#keepRights()
        if (event.change.kind === 'domainsAdded') this.#addDomains(event.change.domains, event.by)
        if (event.change.kind === 'domainsRemoved') this.#removeDomains(event.change.domains, event.at)
        break
      case 'delegated': {
        const { site, ...fields } = event
        this.#roster.apply({ ...fields, label: this.labelOf(site) ?? site })
        break
      }
      case 'removed':
        this.#roster.apply(event)
        this.#removed.add(event.account)
        this.#everRemoved.add(event.account)
        for (const claim of this.rosterOf() ? [] : this.claims())
          if (holderOf(claim) === event.account) this.#pass(claim, this.#ownerOf(claim.site))
        break
      case 'acquired':
        if (event.label !== undefined) this.#register(event.site, event.label, event.account)
        this.#acquire(event.site, event.account)
        break
      case 'inherited':
        this.#inherit(event.site, event.account, event.block)
        break
      default:
        this.#changeClaim(event)
    }
  }

  #register(site: string, label: string, owner: string): void {
    this.#labels.set(site, label)
    this.#nodes.set(label, site)
    if (this.rosterOf()) this.#roster.extend(owner, { sites: [label], domains: [] })
  }

  /** After a conversion, each publisher can change what it could change before. */
  #keepRights(): void {
    const labelsOf = Map.groupBy(this.#labels, ([site]) => this.#ownerOf(site))
    const claimsOf = Map.groupBy(this.claims(), holderOf)
    for (const { account } of this.#roster.members()) {
      const sites = (labelsOf.get(account) ?? []).map(([, label]) => label)
      const others = (claimsOf.get(account) ?? []).filter(({ site }) => this.#ownerOf(site) !== account)
      this.#roster.extend(account, { sites, domains: others.map(({ name }) => name) })
    }
  }

  #addDomains(domains: readonly string[], by: string): void {
    const claimsOf = Map.groupBy(this.#claims.values(), ({ name }) => name)
    for (const name of domains) {
      const claims = claimsOf.get(name) ?? []
      const claim =
        claims.find(({ isAdded }) => isAdded) ?? claims.find(({ owner }) => owner === by) ?? claims[0]
      if (claim === undefined) this.#hold({ name, owner: by, site: noSite }, by, true)
      else this.#put(keyOf(claim), { ...claim, isAdded: true })
    }
  }

  #removeDomains(names: readonly string[], at: number | undefined): void {
    for (const claim of this.#claims.values())
      if (claim.site === noSite && names.includes(claim.name)) this.#release(claim, at)
  }

  #release(claim: ClaimEntry, releasedAt = 0): void {
    this.#put(keyOf(claim), undefined)
    if (this.rosterOf())
      this.#releases.set(claim.name, [{ claim, releasedAt }, ...this.releasesOf(claim.name)])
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

  /** The former owner gets a new namespace for data, and so finds none if somebody sells the name back to it. */
  #inherit(site: string, heir: string, block: number): void {
    const before = this.#sites.get(site)
    const former = this.#ownerOf(site)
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
    const { owner } = event.claim
    const key = keyOf(event.claim)
    const before = this.#claims.get(key)
    // In a team, the sequencer has checked the sender, and the holder no longer changes.
    const by = before !== undefined && this.rosterOf() ? holderOf(before) : event.claim.by
    if (before !== undefined && holderOf(before) !== by) return
    const name = event.kind === 'claimed' ? event.name : before?.name
    if (event.kind === 'released') {
      if (before !== undefined) this.#release(before, event.at)
    } else if (name !== undefined && this.#sites.has(event.site))
      this.#hold({ name, owner, site: event.site }, by)
  }

  #hold(fields: Pick<ClaimEntry, 'name' | 'owner' | 'site'>, holder: string, isBeingAdded = false): void {
    const { domain, name, owner, site, token } = new Claim(fields)
    const key = keyOf({ domain, owner })
    const holders = endingWith(this.#signers.get(key) ?? [], holder)
    this.#signers.set(key, holders)
    if (this.#releases.has(name))
      this.#releases.set(
        name,
        this.releasesOf(name).filter(({ claim }) => claim.owner !== owner),
      )
    const isAdded = isBeingAdded || this.#claims.get(key)?.isAdded
    const optional = { ...(isAdded && { isAdded }), ...(holders.length > 1 && { holders }) }
    this.#put(key, { domain, name, owner, site, token, ...optional })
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
