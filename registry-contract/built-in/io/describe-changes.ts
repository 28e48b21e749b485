// Says in plain words who changed what on the built-in chain.

import { Fault } from '../../../base/fault.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import { type TeamEvents, teamEventsIn, teamMethod } from '../../io/read-team.ts'
import type { Rpc } from '../../io/rpc-endpoint.ts'
import { decodeEvent, type RegistryEvent } from '../../names/decode-events.ts'
import { idOf } from '../../names/devices.ts'
import { domainHash, noSite } from '../../names/domain-claims.ts'
import { domainOfSpelling } from '../../names/domain-spelling.ts'
import { deviceNameOf, nameOf } from '../../names/rights.ts'
import type { RosterEvent } from '../../names/roster.ts'
import { Team } from '../../names/team.ts'
import type { Sites, TeamChange, TeamRole } from '../../names/team-change.ts'
import { scopesKey } from '../../signed/access-rules.ts'
import { addressAt, argumentsOf, numberAt, selector, textAt, wordAt } from '../call-data.ts'
import { roles } from '../invitation.ts'
import { type NewestFilter, newestTransactions, type PastTransaction } from '../newest-transactions.ts'
import type { LedgerCalls } from './ledger.ts'

export interface ChainChange {
  readonly block: number
  /** Block time in ms since the epoch. */
  readonly at: number
  readonly account: string
  /** `by` is the name of the account, and `what` continues the sentence. */
  readonly by: string
  readonly what: string
  /** Id of the invitation with which a member joined. */
  readonly invitation?: string
  /** Set for a publication. */
  readonly contenthash?: string
}

export interface Selection extends Partial<Pick<NewestFilter, 'senders' | 'subjects' | 'before'>> {
  /** First block to include. */
  readonly from?: number
  readonly limit: number
  /** Chooses among the changes of members and keys. The filter of transactions does not apply to them. */
  readonly isMeant?: (event: RosterEvent) => boolean
}

export class ChainHistory {
  readonly team: Team
  /** Including released claims. */
  readonly claims: readonly { readonly name: string; readonly site: string }[]
  readonly #rpc: Pick<Rpc, 'request'>
  readonly #addresses: Addresses
  readonly #domains: ReadonlyMap<string | undefined, string>

  private constructor(rpc: Pick<Rpc, 'request'>, addresses: Addresses, { events, ownDomains }: TeamEvents) {
    this.#rpc = rpc
    this.#addresses = addresses
    this.team = new Team(events, ownDomains)
    this.claims = events.flatMap(event => {
      if (event.kind === 'claimed') return { name: event.name, site: event.site }
      if (event.kind !== 'changed' || event.change.kind !== 'domainsAdded') return []
      return event.change.domains.map(name => ({ name, site: noSite }))
    })
    this.#domains = new Map(this.claims.map(({ name }) => [domainHash(name), name]))
  }

  /** Faults: input/invalid on an open network, and those of the chain. */
  static async open(rpc: Pick<Rpc, 'request'>, addresses: Addresses): Promise<ChainHistory> {
    if (addresses.builtIn === undefined)
      throw new Fault('input/invalid', `${addresses.suffix} is an open network, which has no members`, {
        hint: '`inxt history` lists the versions of a site, and `inxt domain dns history` the changes of a domain.',
      })
    return new ChainHistory(rpc, addresses, teamEventsIn(await rpc.request(teamMethod, ['latest'])))
  }

  /** Returns the newest first. Faults of the chain. */
  async changes({ from = 0, limit, isMeant = () => true, ...filter }: Selection): Promise<ChainChange[]> {
    const { before = Number.POSITIVE_INFINITY } = filter
    const ofMembers = this.team.people.history
      .filter(event => event.block >= from && event.block < before && isMeant(event))
      .filter(isOwnChange)
      .filter(event => !this.#isPartOfInvitation(event))
      .slice(-limit)
      .reverse()
      .map(event => ({
        ...this.#changeOf(event.block, event.at ?? 0, authorOf(event), this.#eventText(event)),
        ...(event.kind === 'joined' && event.invitation && { invitation: idOf(event.invitation) }),
      }))
    const others: ChainChange[] = []
    // A registration and an invitation take two transactions each.
    for await (const transaction of newestTransactions(this.#rpc, { ...filter, count: 2 * limit })) {
      if (transaction.block < Math.max(from, ofMembers[limit - 1]?.block ?? 0)) break
      if (others.push(...this.#changesIn(transaction).reverse()) >= limit) break
    }
    return [...others, ...ofMembers].sort((a, b) => b.block - a.block).slice(0, limit)
  }

  #isPartOfInvitation(event: OwnChange): boolean {
    if (event.kind !== 'changed' || event.change.kind !== 'granted') return false
    return this.team.people.member(event.change.account) === undefined
  }

  #changeOf(block: number, at: number, account: string, what: string): ChainChange {
    return { block, at, account, by: this.#nameOf(account), what: printableText(what) }
  }

  #nameOf(account: string): string {
    return nameOf(this.team.people, account)
  }

  #siteOf(node: string): string {
    return this.team.labelOf(node) ?? node
  }

  #changesIn(transaction: PastTransaction): ChainChange[] {
    const { block, at, from, logs } = transaction
    const called = this.#callText(transaction)
    if (called !== undefined) return [this.#changeOf(block, at, from, called)]
    return logs.flatMap(log => {
      const event = decodeEvent('NameRegistry', log) ?? decodeEvent('DomainClaims', log)
      const what = event && this.#logText(event)
      if (what === undefined) return []
      const isPublication = event?.event === 'ContenthashChanged' && event.contenthash !== '0x'
      return {
        ...this.#changeOf(block, at, from, what),
        ...(isPublication && { contenthash: event.contenthash }),
      }
    })
  }

  #callText({ block, to, input, logs: [log] }: PastTransaction): string | undefined {
    const values = argumentsOf(input)
    if (input.startsWith(setText) && log !== undefined) {
      const name = textAt(log.data.slice(2), 0).slice(0, 80)
      const what = name.startsWith(scopesKey('')) ? 'the scopes of a deploy key' : `the setting ${name}`
      return `changed ${what} of ${this.#siteOf(wordAt(values, 0))}`
    }
    if (to !== this.#addresses.builtIn!.members) return undefined
    const key = addressAt(values, 0)
    if (input.startsWith(revoke)) return this.#revocationText(key, block)
    if (!input.startsWith(invite)) return undefined
    const isEdge = numberAt(values, 1) === roles.indexOf('edge')
    const { role = 'publisher', sites = [], domains = [] } = this.team.people.invitation(key) ?? {}
    const reach = sites === 'all' ? sites : [...sites, ...domains]
    return `made the invitation ${idOf(key)} for ${isEdge ? 'an edge' : roleText(role, reach)}`
  }

  #revocationText(key: string, block: number): string {
    const { people } = this.team
    const { by = '', endedIn = block } = people.invitation(key) ?? {}
    const text = `revoked the invitation ${idOf(key)}`
    if (endedIn >= block || people.devices.get(by) === undefined) return text
    return `${text} automatically, because ${deviceNameOf(people, by)} had lost the right to invite`
  }

  #logText(event: RegistryEvent): string | undefined {
    const site = 'node' in event ? this.#siteOf(event.node) : ''
    switch (event.event) {
      case 'NameRegistered':
        return `registered ${site}`
      case 'ContenthashChanged':
        return `${event.contenthash === '0x' ? 'unpublished' : 'published'} ${site}`
      case 'ZonehashChanged':
        return `${event.zonehash === '0x' ? 'removed the' : 'published a'} zone file of ${site}`
      case 'NameTransferred':
        return `gave ${site} to ${this.#nameOf(event.to)}`
      case 'ContentDelegateChanged':
      case 'ZoneDelegateChanged': {
        const key = event.event === 'ZoneDelegateChanged' ? 'key for the zone' : 'deploy key'
        return BigInt(event.delegate) === 0n ? `removed the ${key} of ${site}` : `gave ${site} a ${key}`
      }
      case 'DomainClaimed':
        return `claimed ${domainOfSpelling(event.name)} for ${this.#siteOf(event.site)}`
      case 'DomainReleased':
        return `released ${this.#domains.get(event.domain) ?? event.domain}`
      default:
        return undefined
    }
  }

  #eventText(event: OwnChange): string {
    if (event.kind === 'changed') return this.#changeText(event.change, event.block)
    if (event.kind === 'removed')
      return authorOf(event) === event.account ? 'left' : `removed ${this.#nameOf(event.account)}`
    if (event.block === 0) return 'founded the network'
    return event.isEdge ? 'joined as an edge' : 'joined'
  }

  #changeText(change: TeamChange, block: number): string {
    const name = 'account' in change ? this.#nameOf(change.account) : ''
    switch (change.kind) {
      case 'founded': {
        const chosen = change.administrators.map(
          account => `, with ${this.#nameOf(account)} as administrator`,
        )
        return `${block === 0 ? 'made the network' : 'converted the network to'} a team${chosen.join('')}`
      }
      case 'domainsAdded':
        return `${change.owner === undefined ? 'added' : 'restored'} ${sitesText(change.domains)}`
      case 'domainsRemoved':
        return `released ${sitesText(change.domains)}`
      case 'role':
        return `made ${name} ${roleText(change.role, change.sites)}`
      case 'granted':
        return `gave ${name} a right to ${sitesText([...change.sites, ...change.domains])}`
      case 'deviceLinkCreated':
        return `created a link for a device of ${this.#nameOf(change.member)}`
      case 'deviceAdded':
        return `signed in on the device ${this.team.people.devices.get(change.account)?.name}`
      case 'deviceRevoked':
        return `revoked ${deviceNameOf(this.team.people, change.account)}`
      case 'key': {
        const reach = change.sites === 'all' ? change.sites : [...change.sites, ...change.domains]
        return `made ${name} for ${sitesText(reach)}, with the scopes ${change.scopes.join(', ')}`
      }
      default:
        return `${change.kind} ${name}`
    }
  }
}

const invite = selector('invite((address,uint8,uint40,uint32))')
const revoke = selector('revoke(address)')
const setText = selector('setText(bytes32,string,string)')

type OwnChange = Extract<RosterEvent, { kind: 'joined' | 'removed' | 'changed' }>

/** Invitations and deploy keys are described by their transactions, which say more. */
function isOwnChange(event: RosterEvent): event is OwnChange {
  return event.kind === 'changed'
    ? event.change.kind !== 'invited' && event.change.kind !== 'keysRequired'
    : ['joined', 'removed'].includes(event.kind)
}

export function authorOf(event: RosterEvent): string {
  if (event.kind === 'joined') return event.account
  if (event.kind === 'removed') return event.by ?? event.account
  return event.kind === 'changed' ? (event.sender ?? event.by) : event.by
}

const sitesText = (sites: Sites): string => (sites === 'all' ? 'all sites' : sites.join(', '))

function roleText(role: TeamRole, sites: Sites): string {
  if (role === 'administrator') return 'an administrator'
  return sites.length === 0 ? `a ${role}` : `a ${role} of ${sitesText(sites)}`
}

/** Returns one sentence for each kind of change in a range of blocks, the oldest first. */
export async function describeChanges(
  ledger: Pick<LedgerCalls, 'query'>,
  addresses: Addresses,
  { from, to }: { readonly from: number; readonly to: number },
): Promise<string[]> {
  const history = await ChainHistory.open(
    { request: (method, params) => ledger.query(method, params, to) },
    addresses,
  )
  const changes = await history.changes({ from, limit: Number.MAX_SAFE_INTEGER })
  const groups = Map.groupBy(changes.reverse(), ({ by, what }) => `${by} ${what}`)
  return [...groups].map(([text, { length }]) => (length === 1 ? text : `${text} (${length} times)`))
}
