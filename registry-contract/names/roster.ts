// The members and keys of one team, folded from events in the order of the chain. rights.ts says what they may do.
//
// The chain has checked the author of each event. Nobody is forgotten, so that old changes keep their author's name.

import { Devices, idOf } from './devices.ts'
import { foldName, isMisleading } from './member-names.ts'
import type { KeyScope, Sites, TeamChange, TeamRole } from './team-change.ts'

/** Accounts are 0x and lower-case hexadecimal digits. `at` is the time of the block, in ms since the epoch. */
export type RosterEvent = { readonly block: number; readonly at?: number } & (
  | {
      readonly kind: 'joined'
      readonly account: string
      readonly name?: string
      readonly isEdge?: boolean
      readonly invitation?: string | undefined
    }
  | { readonly kind: 'removed'; readonly account: string; readonly by?: string }
  /** An invitation was opened. A change `invited` before it gives its role. */
  | { readonly kind: 'opened'; readonly key: string; readonly by: string }
  /** A site got a deploy key. */
  | { readonly kind: 'delegated'; readonly label: string; readonly account: string; readonly by: string }
  /** `sender` is set if that account has acted for `by`. */
  | { readonly kind: 'changed'; readonly change: TeamChange; readonly by: string; readonly sender?: string }
)

export interface Reach {
  readonly sites: Sites
  /** Domains covered in addition to those of the sites. */
  readonly domains: readonly string[]
}

export interface TeamMember extends Reach {
  readonly account: string
  /** Chosen by the member, so possibly empty or unprintable. `nameOf` tells namesakes apart. */
  readonly name: string
  readonly role: TeamRole
  /** Implies the administrator role, because an edge holds all secrets and can take over the chain. */
  readonly isEdge: boolean
  readonly isRemoved: boolean
}

export interface TeamKey extends Reach {
  readonly account: string
  readonly name: string
  readonly scopes: readonly KeyScope[]
  readonly untilAt?: number | undefined
  readonly madeBy: string
  readonly madeAt: number | undefined
  /** Member or device whose current rights cap those of the key. The key is revoked when its sponsor ends. */
  readonly sponsor: string
  readonly isRevoked: boolean
}

export interface DeployKey extends Pick<TeamKey, 'account' | 'madeBy' | 'madeAt' | 'sponsor' | 'isRevoked'> {
  readonly label: string
}

export interface TeamInvitation extends Reach {
  readonly role: TeamRole
  readonly by: string
  /** Set permanently when the inviter is removed or demoted. */
  readonly isEnded?: boolean
  /** The block in which it ended. */
  readonly endedIn?: number
}

/** Runs for each registration, where a set of all earlier names would be too slow for thousands. */
const joined = (all: readonly string[], more: readonly string[]): string[] =>
  all.concat([...new Set(more)].filter(one => !all.includes(one)))

export class Roster {
  readonly devices = new Devices()
  readonly #members = new Map<string, TeamMember>()
  readonly #keys = new Map<string, TeamKey>()
  /** By label and account. */
  readonly #deployKeys = new Map<string, DeployKey>()
  readonly #invitations = new Map<string, TeamInvitation>()
  /** Accounts that have ever had a name, by its folded form. */
  readonly #namesakes = new Map<string, Set<string>>()
  readonly #history: RosterEvent[] = []
  readonly #everAdministrators = new Set<string>()
  #creation: Extract<TeamChange, { kind: 'founded' }> | undefined

  constructor(events: readonly RosterEvent[] = []) {
    for (const event of events) this.apply(event)
  }

  /** Undefined in the blocks before a conversion (migrations/private-network.ts). */
  get creation(): Extract<TeamChange, { kind: 'founded' }> | undefined {
    return this.#creation
  }

  /** Oldest first. */
  get history(): readonly RosterEvent[] {
    return this.#history
  }

  /** For a device, returns its member, which counts as removed once the device is revoked. */
  member(account: string): TeamMember | undefined {
    const device = this.devices.get(account)
    if (device === undefined) return this.#members.get(account)
    const member = this.#members.get(device.member)
    return member && { ...member, isRemoved: device.isRevoked }
  }

  /** Returns the account of the member if this is a device, and else the same account. */
  memberOf(account: string): string {
    return this.devices.get(account)?.member ?? account
  }

  hasBeenAdministrator(member: string): boolean {
    return this.#everAdministrators.has(member)
  }

  /** Returns the account of a member, and those of all devices that it has ever had. */
  withDevices(account: string): string[] {
    return [
      account,
      ...this.devices.all().flatMap(device => (device.member === account ? device.account : [])),
    ]
  }

  /** Whether a name alone does not identify one member. Removed members count, because the history names them. */
  isAmbiguous(name: string): boolean {
    return (this.#namesakes.get(foldName(name))?.size ?? 0) > 1 || isMisleading(name)
  }

  key(account: string): TeamKey | undefined {
    return this.#keys.get(account)
  }

  /** Also returns one that the site has replaced since. */
  deployKey(label: string, account: string): DeployKey | undefined {
    return this.#deployKeys.get(`${label} ${account}`)
  }

  invitation(key: string): TeamInvitation | undefined {
    return this.#invitations.get(key)
  }

  /** Returns the keys of the invitations that a device made, and that have ended with it or with its role. */
  endedInvitationsOfDevices(): string[] {
    return [...this.#invitations].flatMap(([key, { by, isEnded }]) =>
      isEnded && this.devices.get(by) !== undefined ? key : [],
    )
  }

  /** Includes those who were removed. */
  members(): TeamMember[] {
    return [...this.#members.values()]
  }

  /** Includes expired and revoked keys. */
  keys(): TeamKey[] {
    return [...this.#keys.values()]
  }

  deployKeys(): DeployKey[] {
    return [...this.#deployKeys.values()]
  }

  /**
   * Returns the members, keys and devices with this name, address or id. Adds the devices of those members, the
   * devices that those devices linked, and the keys that any of them made.
   */
  accountsOf(typed: string): string[] {
    const word = typed.toLowerCase()
    const people = [...this.members(), ...this.keys()].flatMap(({ name, account }) =>
      name === typed || account === word ? this.withDevices(account) : [],
    )
    const devices = this.devices
      .all()
      .flatMap(({ name, account }) =>
        name === typed || [account, idOf(account)].includes(word) ? account : [],
      )
    const named = new Set([...people, ...this.devices.withLinked(devices)])
    const made = [...this.keys(), ...this.deployKeys()].filter(({ madeBy }) => named.has(madeBy))
    // A colleague whom the member made the delegate of a site acts for itself.
    return [...new Set([...named, ...made.flatMap(({ account }) => (this.member(account) ? [] : account))])]
  }

  apply(event: RosterEvent): void {
    this.#history.push(event)
    switch (event.kind) {
      case 'joined':
        this.#join(event)
        break
      case 'removed':
        this.#remove(event.account, event.by)
        break
      case 'opened':
        if (!this.#invitations.has(event.key))
          this.#invitations.set(event.key, {
            role: 'publisher',
            sites: this.#usualSites(),
            domains: [],
            by: event.by,
          })
        break
      case 'delegated': {
        const { label, account, by, at } = event
        const key = { label, account, madeBy: by, madeAt: at, sponsor: by, isRevoked: false }
        this.#deployKeys.set(`${label} ${account}`, key)
        break
      }
      default:
        this.#change(event.change, event.by, event.at)
    }
  }

  /** Adds to the reach of a member with named sites. A viewer gets only the domains. */
  extend(
    account: string,
    { sites, domains }: { sites: readonly string[]; domains: readonly string[] },
  ): void {
    const member = this.#members.get(this.memberOf(account))
    if (member === undefined || member.sites === 'all') return
    this.#members.set(member.account, {
      ...member,
      sites: member.role === 'publisher' ? joined(member.sites, sites) : member.sites,
      domains: joined(member.domains, domains),
    })
  }

  #extendInvitation(key: string, domains: readonly string[]): void {
    const invitation = this.#invitations.get(key)
    if (invitation !== undefined && this.member(key) === undefined)
      this.#invitations.set(key, { ...invitation, domains: joined(invitation.domains, domains) })
  }

  /** Conversion gives nobody a right to a colleague's site, also not by an invitation from before it. */
  #usualSites(): Sites {
    return this.#creation === undefined ? [] : 'all'
  }

  #join({
    account,
    name = '',
    isEdge = false,
    invitation = '',
  }: Extract<RosterEvent, { kind: 'joined' }>): void {
    const {
      role = 'publisher',
      sites = this.#usualSites(),
      domains = [],
    } = this.#invitations.get(invitation) ?? {}
    this.#members.set(account, { account, name, isEdge, isRemoved: false, role, sites, domains: [] })
    const folded = foldName(name)
    this.#namesakes.set(folded, (this.#namesakes.get(folded) ?? new Set<string>()).add(account))
    this.#setRole(account, isEdge ? 'administrator' : role, sites)
    this.extend(account, { sites: [], domains })
  }

  #remove(account: string, by: string | undefined): void {
    const member = this.#members.get(account)
    if (member !== undefined) this.#members.set(account, { ...member, isRemoved: true })
    // A server is no person who could use the links, and may have let in the last administrator.
    if (!member?.isEdge) this.#endLinked(this.withDevices(account), by)
    this.#end(this.withDevices(account))
  }

  /** Whoever created a link may have used it. The sender of the change must not lock itself out. */
  #endLinked(linkers: readonly string[], sender: string | undefined): void {
    const linked = this.devices.linkedBy(linkers, sender)
    if (linked.length > 0) this.#end(linked.map(({ account }) => account))
  }

  /** Ends the devices among the accounts, and the keys, invitations and links that any of them made. */
  #end(accounts: readonly string[]): void {
    this.devices.end(accounts)
    this.#changeKeys(key => accounts.includes(key.sponsor), { isRevoked: true })
    this.#endInvitations(accounts)
  }

  #endInvitations(makers: readonly string[]): void {
    const endedIn = this.#history.at(-1)!.block
    for (const [key, invitation] of this.#invitations)
      if (makers.includes(invitation.by) && !invitation.isEnded)
        this.#invitations.set(key, { ...invitation, isEnded: true, endedIn })
  }

  #setRole(account: string, role: TeamRole, sites: Sites): void {
    const member = this.#members.get(account)
    if (role === 'administrator') this.#everAdministrators.add(account)
    if (member !== undefined)
      this.#members.set(account, {
        ...member,
        role,
        sites: role === 'administrator' ? 'all' : sites,
        domains: [],
      })
  }

  #change(change: TeamChange, by: string, at: number | undefined): void {
    switch (change.kind) {
      case 'founded':
        this.#creation ??= change
        for (const account of change.administrators) this.#setRole(account, 'administrator', 'all')
        break
      case 'keysRequired':
      case 'domainsAdded':
      case 'domainsRemoved':
        break
      case 'invited':
        this.#invitations.set(change.key, { role: change.role, sites: change.sites, domains: [], by })
        break
      case 'role':
        this.#setRole(change.account, change.role, change.sites)
        if (change.role === 'administrator') break
        this.#endInvitations(this.withDevices(change.account))
        this.#endLinked(this.withDevices(change.account), by)
        break
      case 'granted':
        this.extend(change.account, change)
        this.#extendInvitation(change.account, change.domains)
        break
      case 'deviceLinkCreated':
      case 'deviceAdded':
        this.devices.apply(change, by, at ?? 0)
        break
      case 'deviceRevoked':
        if (!change.keepsLinked) this.#endLinked([change.account], by)
        this.#end([change.account])
        break
      case 'key': {
        const { kind: _, ...fields } = change
        this.#keys.set(change.account, { ...fields, madeBy: by, madeAt: at, sponsor: by, isRevoked: false })
        break
      }
      default: {
        const fields = change.kind === 'revoked' ? { isRevoked: true } : { sponsor: by }
        this.#changeKeys(key => key.account === change.account, fields)
      }
    }
  }

  #changeKeys(
    isMeant: (key: TeamKey | DeployKey) => boolean,
    fields: Partial<Pick<TeamKey, 'sponsor' | 'isRevoked'>>,
  ): void {
    for (const [id, key] of this.#keys) if (isMeant(key)) this.#keys.set(id, { ...key, ...fields })
    for (const [id, key] of this.#deployKeys)
      if (isMeant(key)) this.#deployKeys.set(id, { ...key, ...fields })
  }
}
