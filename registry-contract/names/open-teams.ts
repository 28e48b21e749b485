// The teams of an open network: decodes the changes that TeamRegistry.sol stores, and folds them into rosters.
//
// Anybody can create a team, so no stored change may fail here. A change that an edge skipped would also be a right
// on chain that no list shows.

import { decodeTuple, formOf } from './abi.ts'
import { domainHash } from './domain-claims.ts'
import { Roster, type RosterEvent } from './roster.ts'
import { Team } from './team.ts'
import { type KeyScope, keyScopes, type Sites, type TeamRole } from './team-change.ts'

/** In the order of the contract's enums. */
export const changeKinds = ['founded', 'joined', 'role', 'removed', 'key', 'revoked', 'adopted'] as const
export const storedRoles = [undefined, 'administrator', 'publisher', 'viewer'] as const

/** Stored on chain, so a bit never changes its meaning. The contract interprets the first two. */
export const scopeBits: Readonly<Record<KeyScope, number>> = {
  publish: 0,
  dns: 1,
  previews: 2,
  logs: 3,
  statistics: 4,
  secrets: 5,
  values: 6,
  command: 7,
  purge: 8,
  pin: 9,
  services: 10,
  'publish-previews': 11,
}

export interface StoredChange {
  readonly team: string
  readonly kind: (typeof changeKinds)[number]
  readonly role: TeamRole
  /** In ms since the epoch, like the expiry, which is 0 for a key that never expires. */
  readonly at: number
  readonly untilAt: number
  readonly block: number
  readonly by: string
  readonly account: string
  readonly name: string
  readonly sites: Sites
  readonly domains: readonly string[]
  readonly scopes: readonly KeyScope[]
}

const forms = 'address uint8 uint8 uint40 uint40 address uint32 uint64 address bytes bytes bytes'
  .split(' ')
  .map(formOf)
type Fields = [string, number, number, number, number, string, number, number, string, string, string, string]

/** The bytes need not be UTF-8. */
const textOf = (hex: string): string => Buffer.from(hex.slice(2), 'hex').toString('latin1')

/** `encoded` is 0x and lower-case digits. Fault bytes/malformed for what the contract cannot have stored. */
export function decodeChange(encoded: string): StoredChange {
  // A struct with dynamic members begins with its own offset.
  const fields = decodeTuple(forms, `0x${encoded.slice(66)}`) as Fields
  const [team, kind, role, atS, block, by, scopes, untilAt, account, name, sites, domains] = fields
  return {
    team,
    kind: changeKinds[kind] ?? 'removed',
    role: storedRoles[role] ?? 'viewer',
    at: 1000 * atS,
    untilAt,
    block,
    by,
    account,
    name: textOf(name),
    sites: textOf(sites) === '*' ? 'all' : textOf(sites).split(' ').filter(Boolean),
    domains: textOf(domains)
      .split(' ')
      .filter(domain => domainHash(domain) !== undefined),
    scopes: keyScopes.filter(scope => (scopes >>> scopeBits[scope]) & 1),
  }
}

function eventsOf(stored: StoredChange): RosterEvent[] {
  const { kind, block, at, by, account, name, role, sites, untilAt } = stored
  const joined = { kind: 'joined', block, at, account, name } as const
  const changed = { kind: 'changed', block, at, by } as const
  switch (kind) {
    case 'founded':
      return [joined, { ...changed, change: { kind, administrators: [account] } }]
    case 'joined':
      return [joined, { ...changed, change: { kind: 'role', account, role, sites } }]
    case 'role':
      return [{ ...changed, change: { kind, account, role, sites } }]
    case 'removed':
      return [{ kind, block, at, account, by }]
    case 'key': {
      const reach = { sites, domains: [...stored.domains], scopes: [...stored.scopes] }
      return [{ ...changed, change: { kind, account, name, ...reach, ...(untilAt > 0 && { untilAt }) } }]
    }
    default:
      return [{ ...changed, change: { kind, account } }]
  }
}

/** About 1 kB of memory each. */
const defaultChangesMax = 200_000

export class OpenTeams extends Team {
  readonly #rosters = new Map<string, Roster>()
  readonly #changes: StoredChange[] = []
  readonly #teamsByAccount = new Map<string, Set<string>>()
  readonly #changesMax: number
  readonly #dropped = new Set<string>()

  constructor(changes: Iterable<StoredChange> = [], changesMax = defaultChangesMax) {
    super()
    this.#changesMax = changesMax
    for (const change of changes) this.add(change)
  }

  /** Returns undefined without an owner, because the network as a whole is not a team. */
  override rosterOf(owner = ''): Roster | undefined {
    return this.#rosters.get(owner)
  }

  /** Returns the teams that have ever had the account as a member or a key. */
  teamsNaming(account: string): string[] {
    return [...(this.#teamsByAccount.get(account) ?? [])]
  }

  get changeCount(): number {
    return this.#changes.length
  }

  get isFull(): boolean {
    return this.#changes.length >= this.#changesMax
  }

  /** Returns the changes from which the constructor rebuilds the rosters. */
  stored(): readonly StoredChange[] {
    return this.#changes.filter(({ team }) => !this.#dropped.has(team))
  }

  /** When the table is full, a team that changes loses all rights, because the change may be a revocation. */
  add(change: StoredChange): void {
    const { team, kind } = change
    if (this.isFull) {
      if (this.#rosters.delete(team)) this.#dropped.add(team)
      return
    }
    if (kind === 'founded') this.#rosters.set(team, new Roster())
    const roster = this.#rosters.get(team)
    if (roster === undefined) return
    this.#changes.push(change)
    this.#teamsByAccount.set(
      change.account,
      (this.#teamsByAccount.get(change.account) ?? new Set<string>()).add(team),
    )
    for (const event of eventsOf(change)) roster.apply(event)
  }
}
