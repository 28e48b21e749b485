// The side of a team that uses partners: it adds and ends partnerships, and runs a feed for each.

import type { CID } from 'multiformats/cid'
import { within } from '../../../base/concurrency/within.ts'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { pairHosts } from '../../../base/name-server-pair.ts'
import { isWithinDomain } from '../../../base/text/within-domain.ts'
import {
  isMirrorable,
  type NewRule,
  type Partner,
  type PartnerEdge,
  type PartnerItem,
  type PartnerWebhook,
  partnerApi,
  partnerLimits,
  type Withdrawal,
} from '../../../services/partners/api.ts'
import { holdersItem } from '../../../services/partners/backups/recovery-key.ts'
import { itemKey } from '../../../services/partners/copy-notes.ts'
import { isInvitation, PartnerKey } from '../../../services/partners/partner-key.ts'
import { askAny, callPartner } from '../../../services/partners/partner-wire.ts'
import type { Owned } from '../../../services/partners/partnerships.ts'
import { acceptInvitation, leftOutDomains, requireCopyable, withLaterDomains } from './accept-invitation.ts'
import { describeFeed } from './describe-feed.ts'
import { Feed, type FeedOptions } from './feed.ts'
import { NewerFetcher } from './fetch-newer.ts'
import { findMovedHost } from './find-moved-host.ts'
import { isAnswering, type Link } from './link.ts'
import { Planner } from './mirror-plan.ts'
import { nameServerOf, RegistrarAdvice } from './registrar-advice.ts'

export interface OwnerSideOptions extends Omit<FeedOptions, 'planner'> {
  /** Whether this edge acts for its team. */
  readonly isInCharge: () => boolean
  /** Returns the edges of the teams that have copies here. */
  readonly ownerEdges: () => readonly PartnerEdge[]
}

export interface NewPartner {
  /** An invitation, or the name or id of a partnership. */
  readonly partner: string
  readonly domains?: readonly string[] | undefined
  readonly allDomains?: boolean | undefined
  readonly sharesRules?: boolean | undefined
  readonly webhook?: PartnerWebhook | undefined
}

/** Rules that are being added at the same time are not in force yet. */
const pendingRulesMax = 20
const findEveryMs = 10_000
const lookUpEveryMs = 600_000
const tellEveryMs = 60_000
/** A host that is gone for good must not remain a problem. The signatures of its copies have expired by then. */
const tellForMs = 16 * 86_400_000
/** How long a request waits for work that continues afterwards. */
const waitMs = { reading: 2000, lookUps: 3000, partners: 5000 }

export class OwnerSide {
  readonly #options: OwnerSideOptions & FeedOptions
  readonly #feeds = new Map<string, Feed>()
  readonly #advice: RegistrarAdvice
  readonly #fetcher: NewerFetcher

  constructor(options: OwnerSideOptions) {
    const { host, own, store, partnerships } = options
    this.#options = { ...options, planner: new Planner(host, own, store, partnerships) }
    this.#advice = new RegistrarAdvice(own, () => this.#active())
    this.#fetcher = new NewerFetcher(options)
    partnerships.every(1000, 'updating partners', () => this.#round())
    partnerships.every(tellEveryMs, 'telling former partners', () =>
      this.#forEach(owned => this.#tellEnd(owned)),
    )
    partnerships.every(findEveryMs, 'finding moved partners', () =>
      this.#forEach(owned => this.#follow(owned)),
    )
    this.#listServers()
    partnerships.every(lookUpEveryMs, 'looking up the name servers of partners', () =>
      this.#forEach(owned => this.#advice.lookUp(owned)),
    )
  }

  get hasPartners(): boolean {
    return this.#active().length > 0
  }

  /** Whether the last call to an edge of a partner failed. Only the edge in charge makes such calls. */
  get hasUnreachedPartner(): boolean {
    const links = this.#active().flatMap(({ id }) => this.#feeds.get(id)?.links ?? [])
    return links.some(({ failure }) => failure !== undefined)
  }

  /** Faults: input/invalid, access/denied, net/unreachable. */
  async add({ partner, domains, allDomains, sharesRules, webhook }: NewPartner): Promise<Partner> {
    const { own, partnerships, planner } = this.#options
    if (allDomains && domains) throw new Fault('input/invalid', 'choose either all domains or a list')
    if (!own.isReady())
      throw new Fault(
        'net/unreachable',
        'this edge has just started, is a test restore, or has a wrong clock',
      )
    const chosen = domains && [...new Set(domains)].sort()
    for (const domain of chosen ?? []) requireCopyable(own, domain)
    const before = isInvitation(partner)
      ? await acceptInvitation(this.#options, partner, chosen)
      : partnerships.find(partner, this.#active())
    const hasAll = allDomains || (chosen === undefined && this.#hasAllDomains(before))
    const covered = hasAll ? withLaterDomains(own, before.domains) : (chosen ?? before.domains)
    const owned = { ...before, domains: covered, webhook: webhook ?? before.webhook }
    await this.#put(owned, hasAll)
    for (const { name } of sharesRules ? planner.plan(owned).sites : [])
      await partnerships.setList(
        owned.id,
        `rules ${name}`,
        own.rulesOf(name).map(({ id }) => id),
      )
    await this.#round()
    const described = await this.refreshed(owned)
    const dropped = before.domains.filter(domain => !owned.domains.includes(domain))
    return {
      ...described,
      copies: [...described.copies, ...(chosen === undefined ? leftOutDomains(own, owned) : [])],
      registrar: [...described.registrar, ...this.#advice.removals(owned, dropped)],
    }
  }

  async remove(owned: Owned): Promise<Partner> {
    const { host, own, partnerships } = this.#options
    await partnerships.put({ ...owned, endedBy: owned.endedBy ?? 'owner', isRemoved: true })
    this.#feeds.delete(owned.id)
    const lookUps = Promise.all(owned.domains.map(domain => own.lookUp(domain)))
    await Promise.all([this.#tellEnd(this.#present(owned)), within(host.clock, waitMs.lookUps, lookUps)])
    return this.describe(this.#present(owned))
  }

  /** Asks the partner and the parent zones first. */
  async refreshed(owned: Owned): Promise<Partner> {
    const { clock } = this.#options.host
    const feed = this.#feedOf(owned)
    await Promise.all([
      feed && this.#syncAll(feed),
      within(clock, waitMs.lookUps, this.#advice.lookUp(owned)),
    ])
    return this.describe(this.#present(owned))
  }

  describe(owned: Owned): Partner {
    const { id, name } = owned
    const common = { id, name, role: 'owner', nameServer: nameServerOf(owned) } as const
    const feed = this.#feedOf(owned)
    if (feed !== undefined) {
      const state = describeFeed(feed, this.#options.host.date(), this.#options.own.isReady())
      const registrar = this.#advice.additions(owned, this.#heldZones(owned))
      const keyHolders = this.#options.partnerships.list(id, holdersItem(owned.seed))
      return { ...common, ...state, registrar, keyHolders, hasAllDomains: this.#hasAllDomains(owned) }
    }
    const problems: string[] = []
    if (owned.endedBy === 'host' && !owned.isRemoved)
      problems.push(
        `${name} has ended the partnership, and has deleted the copies: run \`inxt partner remove ${id}\``,
      )
    if (this.#mustTell(owned))
      problems.push(`${name} could not be reached, and keeps its copies until an edge has told it of the end`)
    const registrar = this.#advice.removals(owned, owned.domains)
    return { ...common, state: 'ended', copies: [], registrar, problems }
  }

  /**
   * Withdraws a site from all partners, unless `root` is a static version. Returns undefined if only the edge in charge
   * knows the result.
   */
  async withdraw(label: string, root?: string): Promise<Withdrawal | undefined> {
    const { own, planner, isInCharge } = this.#options
    const concerned = this.#active().filter(owned => this.#mayHave(owned, label))
    if (concerned.length === 0 || (root !== undefined && (await planner.isStatic(root))))
      return { left: [], unreached: [] }
    // Every edge notes it, because any of them may be in charge a moment later.
    planner.withdraw(label)
    // A test restore makes no offer, but it knows what a host has.
    const lacksSite = (link: Link) =>
      isAnswering(link) && !link.holdings?.sites.some(({ name }) => name === label)
    const holders = concerned.filter(
      ({ id }) => own.isReady() || !this.#feeds.get(id)?.links.every(lacksSite),
    )
    return isInCharge() ? this.#syncWith(holders) : undefined
  }

  async #syncWith(concerned: readonly Owned[]): Promise<Withdrawal> {
    const feeds = concerned.flatMap(owned => this.#feedOf(owned) ?? [])
    const taken = await Promise.all(feeds.map(feed => this.#syncAll(feed)))
    const names = feeds.map(feed => feed.owned.name)
    return { left: names.filter((_, i) => taken[i]), unreached: names.filter((_, i) => !taken[i]) }
  }

  /** Runs `store`, which adds a rule to a site. A site that becomes private leaves the partners before. */
  async addRule(label: string, added: NewRule, store: () => Promise<void>): Promise<Withdrawal | undefined> {
    const { own, partnerships, planner, isInCharge } = this.#options
    if (!isMirrorable(added.rule)) {
      const withdrawal = await this.withdraw(label)
      await store()
      return withdrawal
    }
    const concerned = this.#active().filter(owned => this.#mayHave(owned, label))
    const readers = added.mayShare ? concerned : []
    for (const { id } of readers) {
      const shared = partnerships.list(id, `rules ${label}`)
      const inForce = own
        .rulesOf(label)
        .map(rule => rule.id)
        .filter(rule => shared.includes(rule))
      await partnerships.setList(id, `rules ${label}`, [
        ...new Set([...inForce, ...shared.slice(-pendingRulesMax), added.id]),
      ])
    }
    await store()
    const leaving = concerned.filter(owned =>
      planner.plan(owned).sites.some(site => site.name === label && site.obstacle),
    )
    return {
      ...(await this.#syncWith(isInCharge() ? leaving : [])),
      readers: readers.map(({ name }) => name),
    }
  }

  /** Returns the edges of the partners that may order a certificate for a host. */
  edgesFor(host: string): (readonly PartnerEdge[])[] {
    const mirrors = (owned: Owned): boolean =>
      this.#options.planner
        .plan({ ...owned, domains: owned.domains.filter(domain => isWithinDomain(host, domain)) })
        .sites.some(({ root, hosts }) => root !== undefined && hosts.includes(host))
    return this.#active()
      .filter(mirrors)
      .map(({ edges }) => edges)
  }

  hostEdges(): PartnerEdge[] {
    return this.#active().flatMap(({ edges }) => edges)
  }

  /** Only a host that was offered this version has its note. Fault content/missing. */
  async offeredBlock(site: string, cid: CID, note: string): Promise<Uint8Array> {
    const { partnerships, planner, store } = this.#options
    for (const owned of this.#active()) {
      const { id } = owned
      const opened =
        partnerships.sent(id, `site ${site}`) && partnerships.keyOf(owned).open(`note site ${site}`, note)
      const root = opened && planner.siteOf(id, site).root
      if (!root || JSON.parse(opened).content !== root) continue
      if ((await store.sizeIn(cid, [root])) !== undefined) return store.blocksOf(cid)(cid)
    }
    throw new Fault('content/missing', 'no offered site has that block at this edge')
  }

  /** Returns the domains that a partner holds, and whose parent zones are known to lack its name server. */
  undelegated({ id }: Partner): string[] {
    const owned = this.#active().find(one => one.id === id)
    return owned === undefined ? [] : this.#advice.confirmedMissing(owned, this.#heldZones(owned))
  }

  /** Returns what to change at the registrar of a domain, which has these name servers. */
  registrarAdvice(domain: string, servers: readonly string[]): string[] {
    const advice = new RegistrarAdvice({ ...this.#options.own, nameServersOf: () => servers }, () =>
      this.#active(),
    )
    const owned = this.#options.partnerships.owned().filter(({ domains }) => domains.includes(domain))
    const texts = owned.flatMap(one => {
      if (one.endedBy !== undefined) return advice.removals(one, [domain])
      return this.#heldZones(one).includes(domain) ? advice.additions(one, [domain]) : []
    })
    return [...new Set(texts)]
  }

  /** Whether a name server belongs to a present or former partner of the domain. */
  isPartnerServer(domain: string, server: string): boolean {
    return this.#options.partnerships
      .owned()
      .some(({ name, domains }) => domains.includes(domain) && pairHosts(name).includes(server))
  }

  /** See `NewerFetcher.fetch`. */
  async fetchNewer(partner: string, item: PartnerItem): Promise<string | undefined> {
    return await this.#fetcher.fetch(this.#findFeed(partner), item)
  }

  /** Lets the next offer replace a newer copy. */
  async settle(partner: string, item: PartnerItem): Promise<void> {
    const { owned, sent } = this.#findFeed(partner)
    // A domain that the partner got after the backup is not in the restored list, so the offer would delete it.
    if (
      item.kind === 'zone' &&
      sent.newer().has(itemKey(item)) &&
      this.#options.own.domains().includes(item.name)
    ) {
      const domains = [...new Set([...owned.domains, item.name])].slice(0, partnerLimits.domainsMax).sort()
      await this.#put({ ...owned, domains }, this.#hasAllDomains(owned))
    }
    await sent.settle(item)
  }

  #active(): Owned[] {
    return this.#options.partnerships.owned().filter(({ endedBy }) => endedBy === undefined)
  }

  #present(owned: Owned): Owned {
    return this.#options.partnerships.owned().find(({ id }) => id === owned.id) ?? owned
  }

  /** Takes a name or an id. Fault input/invalid. */
  #findFeed(partner: string): Feed {
    return this.#feedOf(this.#options.partnerships.find(partner, this.#active()))!
  }

  /** Returns undefined if the partnership has ended. */
  #feedOf(given: Owned): Feed | undefined {
    const owned = this.#present(given)
    if (owned.endedBy !== undefined) return undefined
    const known = this.#feeds.get(owned.id)
    const feed = known?.owned.seed === owned.seed ? known : new Feed(this.#options, owned)
    this.#feeds.set(owned.id, feed)
    if (feed.owned !== owned) feed.update(owned)
    return feed
  }

  /** Whether a partner may have a copy of a site. An edge that is not ready may see rules where there are none. */
  #mayHave({ id, domains }: Owned, label: string): boolean {
    const { own, planner } = this.#options
    const planned = planner.plan({ id, domains }).sites.find(({ name }) => name === label)
    if (planned !== undefined && (planned.obstacle === undefined || !own.isReady())) return true
    const feed = this.#feeds.get(id)
    const held = feed?.links.flatMap(link => feed.sent.heldAt(link)) ?? []
    return held.some(({ kind, name }) => kind === 'site' && name === label)
  }

  /** Returns whether all edges of the host have taken an offer in time. One that has just failed is not waited for. */
  async #syncAll(feed: Feed): Promise<boolean> {
    const syncs = Promise.all(feed.links.map(link => link.failure === undefined && feed.sync(link)))
    const taken = await within(this.#options.host.clock, waitMs.partners, syncs)
    return taken !== undefined && !taken.includes(false)
  }

  async #round(): Promise<void> {
    const { host, planner, isInCharge } = this.#options
    this.#listServers()
    if (!this.hasPartners) return this.#feeds.clear()
    // Any edge may be asked for a challenge, so all of them know which versions are static.
    for (const owned of this.#active()) planner.plan(owned)
    const reading = planner.reading()
    if (reading !== undefined) await within(host.clock, waitMs.reading, reading)
    const fed = isInCharge() ? this.#active() : []
    for (const id of this.#feeds.keys()) if (!fed.some(owned => owned.id === id)) this.#feeds.delete(id)
    for (const owned of fed) this.#feedOf(owned)?.round()
    await Promise.all(
      fed.filter(owned => this.#hasAllDomains(owned)).map(owned => this.#addLaterDomains(owned)),
    )
  }

  async #addLaterDomains(owned: Owned): Promise<void> {
    const { own } = this.#options
    const domains = withLaterDomains(own, owned.domains)
    if (own.isReady() && `${domains}` !== `${owned.domains}`) await this.#put({ ...owned, domains }, true)
  }

  async #put(owned: Owned, hasAllDomains: boolean): Promise<void> {
    const { partnerships } = this.#options
    const all = hasAllDomains ? ['*', ...owned.domains] : []
    await Promise.all([partnerships.put(owned), partnerships.setList(owned.id, 'all domains', all)])
  }

  #hasAllDomains({ id, domains }: Owned): boolean {
    return `${this.#options.partnerships.list(id, 'all domains')}` === `${['*', ...domains]}`
  }

  #heldZones({ id, domains }: Owned): string[] {
    return this.#options.partnerships.list(id, 'held zones').filter(domain => domains.includes(domain))
  }

  /** Some registries, such as that of .de, accept only name servers that the zone already lists. */
  #listServers(): void {
    const servers = new Map<string, string[]>()
    for (const owned of this.#active())
      for (const domain of this.#heldZones(owned))
        servers.set(domain, [...(servers.get(domain) ?? []), nameServerOf(owned)])
    this.#options.own.listServers(servers)
  }

  async #follow(owned: Owned): Promise<void> {
    const { own, partnerships, ownerEdges } = this.#options
    const isLost = this.#feeds.get(owned.id)?.links.every(({ failure }) => failure) ?? this.#mustTell(owned)
    const edges = isLost && own.isReady() && (await findMovedHost(this.#options, owned, ownerEdges()))
    if (edges && JSON.stringify(edges) !== JSON.stringify(owned.edges))
      await partnerships.put({ ...this.#present(owned), edges })
  }

  /** Runs a task for all partnerships, also ended ones, if this edge is in charge. */
  async #forEach(task: (owned: Owned) => Promise<void>): Promise<void> {
    const { partnerships, isInCharge } = this.#options
    if (isInCharge()) await Promise.all(partnerships.owned().map(owned => task(owned).catch(withoutFault)))
  }

  /** The version of a statement is the date of its last change. */
  #mustTell({ endedBy, isTold, version }: Owned): boolean {
    return endedBy !== undefined && !isTold && !this.#options.host.clockHistory.hasAge(version, tellForMs)
  }

  async #tellEnd(owned: Owned): Promise<void> {
    const { own, wire, partnerships } = this.#options
    if (!this.#mustTell(owned) || !own.isReady()) return
    const call = { key: new PartnerKey(owned.seed), body: { ends: true } }
    try {
      await askAny(owned.edges, edge => callPartner(wire, edge, partnerApi.sync, call))
    } catch (error) {
      // A host that has forgotten the partnership needs no message.
      if (!isFault(error, 'access/denied')) return withoutFault(error)
    }
    await partnerships.put({ ...this.#present(owned), isTold: true })
  }
}
