// The sites of an account, one page at a time. Events give all its names cheaply, and only the shown ones are read from
// the contract: each such call takes an edge of a private network about 10 ms.

import { LRUCache } from 'lru-cache'
import { readName } from '../../registry-contract/io/read-name.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { claimsOn, labelOn, logsFrom } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { decodeEvent } from '../../registry-contract/names/decode-events.ts'
import { holderOf } from '../../registry-contract/names/team.ts'
import type { OwnSite } from '../own-sites.ts'
import { inBatches } from '../payments/paid-edges.ts'
import { cidOf, followsText } from '../publish/point-name.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

export interface SitePage<Site = OwnSite> {
  readonly sites: readonly Site[]
  /** It counts the matches on all pages. It may be too high, because no event tells a delegate of its replacement. */
  readonly count: number
  /** The next page begins at this position. It is null on the last page. */
  readonly next: number | null
}

/** A node is the hash of its label, so an entry is never outdated. */
const labels = new LRUCache<string, string>({ max: 20_000 })

/** Methods throw the Faults of the chain. */
export class AccountSites {
  readonly #chain: Pick<OpenChain, 'rpc' | 'reader' | 'addresses'>
  readonly #account: string
  readonly #topic: string

  constructor(chain: Pick<OpenChain, 'rpc' | 'reader' | 'addresses'>, account: string) {
    this.#chain = chain
    this.#account = account.toLowerCase()
    this.#topic = `0x${this.#account.slice(2).padStart(64, '0')}`
  }

  /** Returns undefined unless the account is owner or delegate of the name. */
  async site(label: string): Promise<OwnSite | undefined> {
    return this.#read(label, await this.#claimed())
  }

  /** The sites are ordered by name. `search` is a part of a name or of a domain. */
  async page(search: string, first: number, size: number): Promise<SitePage> {
    const [names, claimed] = await Promise.all([this.#names(), this.#claimed()])
    const found = names
      .filter(({ node, label }) => [label, ...(claimed.get(node) ?? [])].some(text => text.includes(search)))
      .sort((a, b) => a.label.localeCompare(b.label))
    const end = first + size
    const read = await Promise.all(found.slice(first, end).map(({ label }) => this.#read(label, claimed)))
    const sites = read.filter(site => site !== undefined)
    return { sites, count: found.length - read.length + sites.length, next: end < found.length ? end : null }
  }

  /** Returns the names that the account has received, and has not given away since. */
  async #names(): Promise<{ node: string; label: string }[]> {
    const { rpc, addresses } = this.#chain
    // The third topic has the new owner, the delegate or the sender of a transfer. The fourth has its receiver.
    const logs = await Promise.all([
      logsFrom(rpc, addresses, 'NameRegistry', [null, null, this.#topic]),
      logsFrom(rpc, addresses, 'NameRegistry', [null, null, null, this.#topic]),
    ])
    const nodes = new Set<string>()
    for (const log of logs
      .flat()
      .sort((a, b) => a.blockNumber - b.blockNumber || a.blockIndex - b.blockIndex)) {
      const event = decodeEvent('NameRegistry', log)
      if (event === undefined || !('node' in event) || event.event === 'ZoneDelegateChanged') continue
      if (event.event === 'NameRegistered') labels.set(event.node, event.label)
      if (event.event === 'NameTransferred' && event.to !== this.#account) nodes.delete(event.node)
      else nodes.add(event.node)
    }
    const names = await inBatches([...nodes], async node => {
      const label = labels.get(node) ?? (await labelOn(rpc, addresses, node))
      labels.set(node, label)
      return label === undefined ? [] : { node, label }
    })
    return names.flat()
  }

  /** Returns the domains that the account has claimed at some time or inherited, by the node of their site. */
  async #claimed(): Promise<Map<string, Set<string>>> {
    const { rpc, addresses } = this.#chain
    const claimed = new Map<string, Set<string>>()
    for (const log of await logsFrom(rpc, addresses, 'DomainClaims', [null, null, this.#topic])) {
      const event = decodeEvent('DomainClaims', log)
      if (event?.event === 'DomainClaimed')
        claimed.set(event.site, (claimed.get(event.site) ?? new Set<string>()).add(event.name))
    }
    for (const claim of (await readTeam(rpc, addresses))?.claims() ?? [])
      if (holderOf(claim) === this.#account)
        claimed.set(claim.site, (claimed.get(claim.site) ?? new Set<string>()).add(claim.name))
    return claimed
  }

  async #read(label: string, claimed: Map<string, Set<string>>): Promise<OwnSite | undefined> {
    const { rpc, reader, addresses } = this.#chain
    const { node, owner, delegate, expiresAt, contenthash } = await readName(reader, addresses, label)
    if (![owner, delegate].includes(this.#account)) return undefined
    const domains = await inBatches([...(claimed.get(node) ?? [])].sort(), async domain => {
      const claims = await claimsOn(rpc, addresses, domain)
      return claims.some(claim => holderOf(claim) === this.#account && claim.site === node) ? domain : []
    })
    return {
      name: label,
      isOwner: owner === this.#account,
      expiresAt,
      cid: cidOf(contenthash) ?? null,
      follows: followsText(contenthash),
      domains: domains.flat(),
    }
  }
}
