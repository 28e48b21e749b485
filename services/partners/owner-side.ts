// The side of a team that uses a partner: it adds and ends partnerships, withdraws sites, and takes newer copies back.

import {
  type Partner,
  type PartnerEdge,
  type PartnerItem,
  type PartnerWebhook,
  partnerApi,
  partnerLimits,
} from '../../base/api/partners.ts'
import { targetOf } from '../../base/api/route.ts'
import { within } from '../../base/concurrency/within.ts'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { pairHosts } from '../../base/name-server-pair.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { copyVersion } from './copy-store.ts'
import { describeFeed } from './describe-feed.ts'
import { Feed, type FeedOptions, itemKey, type NewerCopy } from './feed.ts'
import { isWithinDomain } from './held-copies.ts'
import { Planner } from './mirror-plan.ts'
import { deriveSeed, idOfInvitation, isInvitation, PartnerKey, parseInvitation } from './partner-key.ts'
import { askAny, callPartner, downloadBlock } from './partner-wire.ts'
import type { Owned } from './partnerships.ts'

export interface OwnerSideOptions extends Omit<FeedOptions, 'planner'> {
  /** Whether this edge acts for its team. */
  readonly isInCharge: () => boolean
}

export interface NewPartner {
  /** An invitation, or the name or id of a partnership. */
  readonly partner: string
  readonly domains?: readonly string[] | undefined
  readonly webhook?: PartnerWebhook | undefined
}

const lookUpEveryMs = 600_000
const tellEveryMs = 60_000
/** How long a request waits for work that continues afterwards. */
const waitMs = { reading: 2000, lookUps: 3000, download: 10_000 }

const nameServerOf = ({ name }: Owned): string => pairHosts(name)[0]!

export class OwnerSide {
  readonly #options: OwnerSideOptions & FeedOptions
  readonly #feeds = new Map<string, Feed>()
  /** Downloads of newer sites, by their root. */
  readonly #downloads = new Map<string, Promise<unknown>>()

  constructor(options: OwnerSideOptions) {
    const { host, own, store, partnerships } = options
    this.#options = { ...options, planner: new Planner(host, own, store) }
    const inCharge = (task: (owned: Owned) => Promise<unknown>) => async (): Promise<void> => {
      if (options.isInCharge())
        await Promise.all(partnerships.owned().map(owned => task(owned).catch(withoutFault)))
    }
    host.every(1000, 'updating partners', () => this.#round())
    host.every(
      tellEveryMs,
      'telling former partners',
      inCharge(owned => this.#tellEnd(owned)),
    )
    // The NS set of a zone follows the parent, and resolvers that prefer it must find the partner there too.
    host.every(
      lookUpEveryMs,
      'looking up the name servers of partners',
      inCharge(owned => this.#lookUp(owned)),
    )
  }

  get hasPartners(): boolean {
    return this.#active().length > 0
  }

  /** Faults: input/invalid, access/denied, net/unreachable. */
  async add({ partner, domains, webhook }: NewPartner): Promise<Partner> {
    const { own, partnerships } = this.#options
    if (!own.isReady())
      throw new Fault(
        'net/unreachable',
        'this edge has just started, is a test restore, or has a wrong clock',
      )
    const chosen = domains && [...new Set(domains)].sort()
    for (const domain of chosen ?? []) this.#requireCopyable(domain)
    const before = isInvitation(partner)
      ? await this.#accept(partner, chosen)
      : partnerships.find(partner, this.#active())
    const owned = { ...before, domains: chosen ?? before.domains, webhook: webhook ?? before.webhook }
    await partnerships.put(owned)
    await this.#round()
    const described = await this.refreshed(owned)
    const dropped = before.domains.filter(domain => !owned.domains.includes(domain))
    return { ...described, registrar: [...described.registrar, ...this.#removals(owned, dropped)] }
  }

  async remove(owned: Owned): Promise<Partner> {
    const ended = { ...owned, endedBy: owned.endedBy ?? 'owner', isRemoved: true } as const
    await this.#options.partnerships.put(ended)
    this.#feeds.delete(owned.id)
    const lookUps = Promise.all(owned.domains.map(domain => this.#options.own.lookUp(domain)))
    await Promise.all([this.#tellEnd(ended), within(this.#options.host.clock, waitMs.lookUps, lookUps)])
    return this.describe(this.#present(ended))
  }

  /** Asks the partner and the parent zones first. */
  async refreshed(owned: Owned): Promise<Partner> {
    const feed = this.#feedOf(owned)
    const syncs =
      feed?.links.filter(({ failure }) => failure === undefined).map(link => feed.sync(link)) ?? []
    await Promise.all([...syncs, within(this.#options.host.clock, waitMs.lookUps, this.#lookUp(owned))])
    return this.describe(this.#present(owned))
  }

  describe(owned: Owned): Partner {
    const { id, name, endedBy, isTold, isRemoved } = owned
    const common = { id, name, role: 'owner', nameServer: nameServerOf(owned) } as const
    const feed = this.#feedOf(owned)
    if (feed !== undefined) {
      const state = describeFeed(feed, this.#options.host.date())
      // A name server without the zone would be lame.
      const held = state.copies.filter(({ kind, copiedAt }) => kind === 'zone' && copiedAt !== undefined)
      const lacking = this.#undelegated(owned).filter(domain => held.some(copy => copy.name === domain))
      const registrar = lacking.map(
        domain => `Add the name server ${common.nameServer} to those of ${domain}.`,
      )
      return { ...common, ...state, registrar }
    }
    const registrar = this.#removals(owned, owned.domains)
    const problems = [
      ...(endedBy === 'host' && !isRemoved
        ? [`${name} has ended the partnership, and has deleted the copies: run \`inxt partner remove ${id}\``]
        : []),
      ...(isTold
        ? []
        : [`${name} could not be reached, and keeps its copies until an edge has told it of the end`]),
    ]
    return { ...common, state: 'ended', copies: [], registrar, problems }
  }

  /**
   * Takes a site from all partners, unless `root` is a static version. Returns those that may still serve it, or
   * undefined if another edge is in charge.
   */
  async withdraw(label: string, root?: string): Promise<string[] | undefined> {
    const { planner, isInCharge } = this.#options
    if (!isInCharge()) return undefined
    const feeds = this.#active()
      .flatMap(owned => this.#feedOf(owned) ?? [])
      .filter(
        feed =>
          feed.plan().sites.some(({ name, obstacle }) => name === label && obstacle === undefined) ||
          feed.links.some(({ holdings }) => holdings?.sites.some(({ name }) => name === label)),
      )
    if (feeds.length === 0 || (root !== undefined && (await planner.isStatic(root)))) return []
    planner.withdraw(label)
    const outcomes = feeds.map(async feed => {
      // An edge that has just failed is not waited for again.
      const taken = await Promise.all(feed.links.map(link => link.failure === undefined && feed.sync(link)))
      return taken.includes(false) ? [feed.owned.name] : []
    })
    return (await Promise.all(outcomes)).flat()
  }

  /** Returns the edges of the partners that may order a certificate for a host. */
  edgesFor(host: string): (readonly PartnerEdge[])[] {
    const mirrors = (owned: Owned): boolean =>
      this.#options.planner
        .plan(owned.domains.filter(domain => isWithinDomain(host, domain)))
        .sites.some(({ root, hosts }) => root !== undefined && hosts.includes(host))
    return this.#active()
      .filter(mirrors)
      .map(({ edges }) => edges)
  }

  isPartnerAddress(address: string): boolean {
    return this.#active().some(({ edges }) =>
      edges.some(edge => edge.address === address || edge.ipv6 === address),
    )
  }

  /** Returns the root of a site once it is stored here, or the record sets of a zone. Faults: content/*, net/*. */
  async fetchNewer(partner: string, item: PartnerItem): Promise<string | undefined> {
    const { host, store, wire } = this.#options
    const [{ key, owned }, { content, link }] = this.#newerCopy(partner, item)
    if (item.kind === 'zone') {
      const call = { key, params: { domain: item.name }, timeoutMs: 20_000 }
      const text = key.open(
        `records ${item.name}`,
        (await callPartner(wire, link.edge, partnerApi.zoneBackup, call)).backup,
      )
      const backup: { content: string; sets: unknown } | undefined = text && JSON.parse(text)
      if (backup?.content === content) return JSON.stringify(backup.sets)
      throw new Fault('content/mismatch', `${owned.name} has altered the records of ${item.name}`)
    }
    if (!this.#downloads.has(content)) {
      const download = copyVersion(store, {
        root: parseCid(content),
        download: cid =>
          downloadBlock(wire, [link.edge], cid, {
            key,
            target: targetOf(partnerApi.block, { params: { cid: `${cid}` } }),
          }),
        known: [],
        received: new Map(),
        bytesMax: host.settings['content.siteBytesMax'],
      })
      // The next request gets the error.
      download.catch(() => {})
      this.#downloads.set(content, download)
    }
    const ending = this.#downloads.get(content)!
    const bytes = await within(host.clock, waitMs.download, ending).catch(error => {
      this.#downloads.delete(content)
      throw error
    })
    if (bytes === undefined) return undefined
    this.#downloads.delete(content)
    return content
  }

  /** Lets the next offer replace a newer copy. */
  async settle(partner: string, item: PartnerItem): Promise<void> {
    const { partnerships } = this.#options
    const owned = partnerships.find(partner, this.#active())
    const copy = this.#feedOf(owned)?.newer().get(itemKey(item))
    if (copy === undefined) return
    await partnerships.put({
      type: 'sent',
      id: owned.id,
      item: itemKey(item),
      content: copy.content,
      version: copy.version,
    })
  }

  #newerCopy(partner: string, item: PartnerItem): [Feed, NewerCopy] {
    const feed = this.#feedOf(this.#options.partnerships.find(partner, this.#active()))
    const copy = feed?.newer().get(itemKey(item))
    if (feed !== undefined && copy !== undefined) return [feed, copy]
    throw new Fault('input/invalid', `the partner has no newer copy of the ${itemKey(item)}`)
  }

  #active(): Owned[] {
    return this.#options.partnerships.owned().filter(({ endedBy }) => endedBy === undefined)
  }

  #present(owned: Owned): Owned {
    return this.#options.partnerships.owned().find(({ id }) => id === owned.id) ?? owned
  }

  #feedOf(given: Owned): Feed | undefined {
    const owned = this.#present(given)
    if (owned.endedBy !== undefined) return undefined
    const feed = this.#feeds.get(owned.id) ?? new Feed(this.#options, owned)
    this.#feeds.set(owned.id, feed)
    if (feed.owned !== owned) feed.update(owned)
    return feed
  }

  async #round(): Promise<void> {
    const { host, planner, isInCharge } = this.#options
    // Any edge may be asked for a challenge, so all of them know which versions are static.
    for (const { domains } of this.#active()) planner.plan(domains)
    const reading = planner.reading()
    if (reading !== undefined) await within(host.clock, waitMs.reading, reading)
    const active = isInCharge() ? this.#active() : []
    for (const id of this.#feeds.keys()) if (!active.some(owned => owned.id === id)) this.#feeds.delete(id)
    for (const owned of active) this.#feedOf(owned)?.round()
  }

  /** Returns the partnership of an invitation, also if the command has run before. */
  async #accept(text: string, chosen: readonly string[] | undefined): Promise<Owned> {
    const { host, own, wire, partnerships } = this.#options
    const { name, seed: invitationSeed, edges } = parseInvitation(text)
    const suffix = host.settings['edge.suffix']
    if (name === suffix) throw new Fault('input/invalid', 'this invitation is from your own network')
    const invitationKey = new PartnerKey(invitationSeed)
    const id = idOfInvitation(invitationKey)
    const known = partnerships.owned().find(owned => owned.id === id)
    if (known?.endedBy !== undefined)
      throw new Fault('input/invalid', 'the partnership of this invitation has ended', {
        hint: 'Ask for a new one.',
      })
    if (known !== undefined) return known
    const domains = chosen ?? own.domains().sort()
    if (domains.length === 0 || domains.length > partnerLimits.domainsMax)
      throw new Fault(
        'input/invalid',
        `a partner takes 1 to ${partnerLimits.domainsMax} domains, not ${domains.length}`,
        {
          hint: 'Add a domain with `inxt domain add`, or choose some with --domain. The invitation is still valid.',
        },
      )
    const seed = deriveSeed(host.peers.sign, `owner ${invitationKey.peer}`)
    const call = { key: invitationKey, body: { name: suffix, key: new PartnerKey(seed).peer } }
    await askAny(edges, edge => callPartner(wire, edge, partnerApi.accept, call))
    return { type: 'owner', id, version: 0, name, seed, edges, domains }
  }

  #requireCopyable(domain: string): void {
    const zone = this.#options.own.zoneOf(domain)
    if (zone === 'released')
      throw new Fault('input/invalid', `${domain} is not a domain of this team`, {
        hint: '`inxt domain list` shows the domains.',
      })
    if (zone === 'unsupported')
      throw new Fault(
        'input/invalid',
        `the zone of ${domain} is generated or a zone file, which a partner cannot get`,
        {
          hint: 'Give the domain records at the edges with `inxt domain import`.',
        },
      )
  }

  async #tellEnd(owned: Owned): Promise<void> {
    const { own, wire, partnerships } = this.#options
    if (owned.endedBy === undefined || owned.isTold || !own.isReady()) return
    const call = { key: new PartnerKey(owned.seed), body: { ends: true } }
    const isTold = await askAny(owned.edges, edge => callPartner(wire, edge, partnerApi.sync, call)).then(
      () => true,
      error => withoutFault(error) ?? isFault(error, 'access/denied'),
    )
    if (isTold) await partnerships.put({ ...this.#present(owned), isTold })
  }

  /** A partner that has a zone and its parent answers for both. */
  #undelegated(owned: Owned): string[] {
    const { domains } = owned
    return domains
      .filter(domain => !domains.some(other => other !== domain && isWithinDomain(domain, other)))
      .filter(domain => !this.#options.own.nameServersOf(domain)?.includes(nameServerOf(owned)))
  }

  /** Returns the domains that still list the partner, unless a newer partnership with it has them. */
  #lame(owned: Owned, domains: readonly string[]): string[] {
    const renewed = this.#active().filter(({ name }) => name === owned.name)
    return domains
      .filter(domain => this.#options.own.nameServersOf(domain)?.includes(nameServerOf(owned)))
      .filter(domain => !renewed.some(other => other.domains.includes(domain)))
  }

  #removals(owned: Owned, domains: readonly string[]): string[] {
    return this.#lame(owned, domains).map(
      domain => `Remove the name server ${nameServerOf(owned)} from those of ${domain}.`,
    )
  }

  async #lookUp(owned: Owned): Promise<void> {
    const awaited = owned.endedBy === undefined ? this.#undelegated(owned) : this.#lame(owned, owned.domains)
    for (const domain of awaited) await this.#options.own.lookUp(domain)
  }
}
