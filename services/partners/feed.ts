// Keeps the edges of one host current: sends them offers and zones, and never overwrites what is newer there.

import { hash } from 'node:crypto'
import {
  type Holdings,
  type Offer,
  type PartnerEdge,
  type PartnerItem,
  partnerApi,
  partnerLimits,
} from '../../base/api/partners.ts'
import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { isFault, withoutFault } from '../../base/fault.ts'
import { runInSlices } from '../../base/io/yield.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { copyZone, createCopySigner } from '../../resolver/changes/copy-zone.ts'
import type { OnlineSigner } from '../../resolver/dnssec/online-signer.ts'
import type { BaseHost } from '../host.ts'
import type { CopyStore } from './copy-store.ts'
import type { OwnContent, OwnZone, Plan, PlannedZone, Planner } from './mirror-plan.ts'
import { type CheckedSite, PageChecks } from './page-checks.ts'
import { PartnerKey } from './partner-key.ts'
import { callPartner, type PartnerWire, partnerEdgesOf } from './partner-wire.ts'
import type { Owned, Partnerships, Sent } from './partnerships.ts'

export interface FeedOptions {
  readonly host: BaseHost
  readonly partnerships: Partnerships
  readonly own: OwnContent
  readonly planner: Planner
  readonly store: CopyStore
  readonly wire: PartnerWire
}

/** One edge of the host. */
export interface Link {
  readonly edge: PartnerEdge
  readonly checks: PageChecks
  /** By domain, why its last copy was not stored. */
  readonly refusals: Map<string, { readonly reason: string; readonly retryAt: number }>
  holdings?: Holdings
  heardAt?: number
  /** Why the last call failed. */
  failure?: string | undefined
  lastOffer?: string
  dueAt: number
  isSyncing: boolean
  isCopying: boolean
}

export interface NewerCopy extends PartnerItem, Sent {
  readonly link: Link
}

const syncMs = 5000
const copyAgainMs = 30_000
const dayMs = 86_400_000

export const itemKey = ({ kind, name }: PartnerItem): string => `${kind} ${name}`

export class Feed {
  readonly key: PartnerKey
  owned: Owned
  links: readonly Link[] = []
  readonly #options: FeedOptions
  readonly #mutex = createKeyedMutex()
  readonly #signers = new Map<string, { readonly terms: string; readonly signer: OnlineSigner | undefined }>()
  readonly #notes = new WeakMap<object, Sent | undefined>()

  constructor(options: FeedOptions, owned: Owned) {
    this.#options = options
    this.owned = owned
    this.key = new PartnerKey(owned.seed)
    this.update(owned)
  }

  update(owned: Owned): void {
    const { host, wire, store } = this.#options
    this.owned = owned
    this.links = owned.edges.map(edge => {
      const known = this.links.find(link => JSON.stringify(link.edge) === JSON.stringify(edge))
      const state = { dueAt: 0, isSyncing: false, isCopying: false }
      return known ?? { edge, checks: new PageChecks(host, wire, store), refusals: new Map(), ...state }
    })
  }

  plan(): Plan {
    return this.#options.planner.plan(this.owned.domains)
  }

  /** Call it once a second. It waits for no partner. */
  round(): void {
    const { host, own } = this.#options
    const plan = this.plan()
    const start = (task: Promise<unknown>, onEnd: () => void): void =>
      void task
        .catch(withoutFault)
        .catch(err => host.log.error({ err }, 'updating a partner failed because of a bug'))
        .finally(onEnd)
    for (const link of this.links) {
      const isAnswering = link.holdings !== undefined && link.failure === undefined && own.isReady()
      const offer = isAnswering ? this.#offerFor(link, plan) : undefined
      const hasNews = offer !== undefined && JSON.stringify(offer) !== link.lastOffer
      if (!link.isSyncing && (hasNews || link.dueAt <= host.clock.now())) {
        link.isSyncing = true
        start(this.sync(link), () => {
          link.isSyncing = false
        })
      }
      if (offer === undefined) continue
      link.checks.round(link.edge.address, this.#heldSites(link, plan))
      if (link.isCopying) continue
      link.isCopying = true
      start(this.#copyZones(link), () => {
        link.isCopying = false
      })
    }
  }

  /** Returns whether the edge has taken an offer. Each is made at its turn, so none overtakes a later one. */
  sync(link: Link): Promise<boolean> {
    return this.#mutex(link.edge.peerKey, async () => {
      const { host, own, wire } = this.#options
      const call = async (offer?: Offer): Promise<void> =>
        this.#heard(
          link,
          await callPartner(wire, link.edge, partnerApi.sync, { key: this.key, body: { offer } }),
        )
      link.dueAt = host.clock.now() + syncMs
      try {
        // An offer deletes what it lacks, so the edge is first asked what it has.
        if (link.holdings === undefined || !own.isReady()) await call()
        if (!own.isReady() || link.holdings?.isEnded) return false
        await this.#recordSent(this.plan())
        const offer = this.#offerFor(link, this.plan())
        link.lastOffer = JSON.stringify(offer)
        await call(offer)
        return true
      } catch (error) {
        if (!isFault(error)) throw error
        link.failure = printableText(error.message)
        return false
      }
    })
  }

  /** Returns the copies that were sent after the backup from which this network was restored. */
  newer(): Map<string, NewerCopy> {
    const { partnerships } = this.#options
    const found = new Map<string, NewerCopy>()
    for (const copy of this.#heldCopies()) {
      const key = itemKey(copy)
      const known = Math.max(
        partnerships.sent(this.owned.id, key)?.version ?? 0,
        found.get(key)?.version ?? 0,
      )
      if (copy.version > known && copy.content !== this.#contentOf(copy)) found.set(key, copy)
    }
    return found
  }

  /** Returns the digest that the copy of a zone at an edge should have. */
  digestOf({ fingerprint }: PlannedZone, { address, ipv6 }: PartnerEdge): string {
    return hash('sha256', `${fingerprint} ${address} ${ipv6} ${this.#day}`).slice(0, 32)
  }

  get #day(): number {
    return Math.floor(this.#options.host.date() / dayMs)
  }

  async #heard(link: Link, holdings: Holdings): Promise<void> {
    const { host, own, partnerships } = this.#options
    link.holdings = holdings
    link.heardAt = Math.floor(host.date())
    link.failure = undefined
    const owned = partnerships.owned().find(({ id }) => id === this.owned.id)
    if (owned === undefined || owned.endedBy !== undefined || !own.isReady()) return
    if (holdings.isEnded) return partnerships.put({ ...owned, endedBy: 'host', isTold: true })
    // Edges that disagree about their list must not take turns at changing it.
    const isFirst = this.links.find(one => one.holdings && !one.failure) === link
    const { edges } = holdings
    if (isFirst && edges.length > 0 && JSON.stringify(edges) !== JSON.stringify(owned.edges))
      await partnerships.put({ ...owned, edges })
  }

  /** Leaves out the copies whose notes this team has not written. */
  #heldCopies(): NewerCopy[] {
    return this.links.flatMap(link =>
      (['zone', 'site'] as const).flatMap(kind => {
        const listed: readonly { name: string; held?: { note: string } | undefined }[] =
          link.holdings?.[`${kind}s`] ?? []
        return listed.flatMap(({ name, held }) => {
          const sent = held && this.#openNote({ kind, name }, held)
          return sent === undefined ? [] : { kind, name, link, ...sent }
        })
      }),
    )
  }

  #openNote(item: PartnerItem, held: { readonly note: string }): Sent | undefined {
    if (!this.#notes.has(held)) {
      const text = this.key.open(`note ${itemKey(item)}`, held.note)
      this.#notes.set(held, text === undefined ? undefined : JSON.parse(text))
    }
    return this.#notes.get(held)
  }

  /** Returns undefined unless the table has recorded this content. */
  #noteOf(item: PartnerItem, content: string): string | undefined {
    const sent = this.#options.partnerships.sent(this.owned.id, itemKey(item))
    if (sent?.content !== content) return undefined
    return this.key.seal(`note ${itemKey(item)}`, JSON.stringify({ version: sent.version, content }))
  }

  #contentOf({ kind, name }: PartnerItem): string | undefined {
    const { own } = this.#options
    if (kind === 'site') return own.rootOf(name)
    const zone = own.zoneOf(name)
    return typeof zone === 'string' ? undefined : contentOfZone(zone)
  }

  /** A backup must know of everything that the partner had at its time. */
  async #recordSent({ zones, sites }: Plan): Promise<void> {
    const { partnerships } = this.#options
    const { id } = this.owned
    const [newer, held] = [this.newer(), Map.groupBy(this.#heldCopies(), itemKey)]
    const items: PartnerItem[] = [
      ...zones.flatMap(({ name, own }) => (typeof own === 'string' ? [] : { kind: 'zone' as const, name })),
      ...sites.flatMap(({ name, root }) => (root === undefined ? [] : { kind: 'site' as const, name })),
    ]
    const rows = items.flatMap(one => {
      const [item, content] = [itemKey(one), this.#contentOf(one)]
      const version = Math.max(0, ...(held.get(item) ?? []).map(copy => copy.version))
      const sent = partnerships.sent(id, item)
      if (content === undefined || newer.has(item)) return []
      if (sent?.content === content && sent.version >= version) return []
      return { type: 'sent' as const, id, item, content, version }
    })
    await partnerships.put(...rows)
  }

  #offerFor(link: Link, plan: Plan): Offer {
    const { host, own, planner } = this.#options
    const newer = this.newer()
    const namesOf = (kind: PartnerItem['kind']): string[] =>
      [...newer.values()].filter(copy => copy.kind === kind).map(({ name }) => name)
    const domains = [...new Set([...this.owned.domains, ...namesOf('zone')])]
    const zones = domains.flatMap((name): Offer['zones'][number][] => {
      const planned = plan.zones.find(zone => zone.name === name)
      if (newer.has(itemKey({ kind: 'zone', name })))
        return [{ name, isOrphan: own.zoneOf(name) === 'released' }]
      if (planned === undefined || planned.own === 'released' || planned.own === 'unsupported') return []
      return [planned.own === 'waiting' ? { name } : { name, digest: this.digestOf(planned, link.edge) }]
    })
    // A zone that is only kept may show sites that the plan does not know.
    const kept = zones.some(({ digest }) => digest === undefined) ? (link.holdings?.sites ?? []) : []
    const names = [...plan.sites.map(({ name }) => name), ...namesOf('site'), ...kept.map(({ name }) => name)]
    const sites = [...new Set(names)].flatMap((name): Offer['sites'][number][] => {
      const planned = plan.sites.find(site => site.name === name)
      const { root, obstacle, hosts } = planned ?? planner.siteOf(name)
      if (newer.has(itemKey({ kind: 'site', name }))) {
        const isServed = own.obstacleOf(name) === undefined && (own.rootOf(name) === undefined || !obstacle)
        return [{ name, isServed, isApproved: false }]
      }
      if (obstacle !== undefined) return []
      const note = planned && root && this.#noteOf({ kind: 'site', name }, root)
      if (!note || root === undefined) return [{ name, isServed: true, isApproved: false }]
      return [
        {
          name,
          current: { root, note },
          isServed: true,
          isApproved: link.checks.hasPassed({ name, root, hosts }),
        },
      ]
    })
    return {
      edges: partnerEdgesOf(host.peers.registered()),
      webhook: this.owned.webhook,
      zones: zones.slice(0, 2 * partnerLimits.domainsMax),
      sites: sites.slice(0, 2 * partnerLimits.sitesMax),
    }
  }

  #heldSites({ holdings }: Link, { sites }: Plan): CheckedSite[] {
    return sites.flatMap(({ name, root, hosts }) => {
      const held = holdings?.sites.find(site => site.name === name)?.held
      return root !== undefined && held?.root === root ? { name, root, hosts } : []
    })
  }

  async #copyZones(link: Link): Promise<void> {
    const { host, wire } = this.#options
    const isDue = (zone: PlannedZone): boolean => {
      const there = link.holdings?.zones.find(({ name }) => name === zone.name)
      if (typeof zone.own === 'string' || there === undefined || there.refusal !== undefined) return false
      if ((link.refusals.get(zone.name)?.retryAt ?? 0) > host.clock.now()) return false
      return there.held?.digest !== this.digestOf(zone, link.edge)
    }
    for (const { name } of this.plan().zones.filter(isDue)) {
      // A site may have been withdrawn while the previous zone was sent.
      const zone = this.plan().zones.find(one => one.name === name)
      if (zone === undefined || typeof zone.own === 'string') continue
      const item = { kind: 'zone', name } as const
      const note = this.#noteOf(item, contentOfZone(zone.own))
      if (note === undefined || this.newer().has(itemKey(item))) continue
      try {
        const body = {
          name,
          note,
          digest: this.digestOf(zone, link.edge),
          ...(await this.#copyOf(zone, zone.own, link)),
        }
        const call = { key: this.key, body, timeoutMs: 120_000 }
        await this.#heard(link, await callPartner(wire, link.edge, partnerApi.putZone, call))
        link.refusals.delete(name)
      } catch (error) {
        if (!isFault(error)) throw error
        const retryAt = host.clock.now() + (error.code === 'net/unreachable' ? syncMs : copyAgainMs)
        link.refusals.set(name, { reason: printableText(error.message), retryAt })
      }
    }
  }

  async #copyOf({ name, sites }: PlannedZone, { source, log }: OwnZone, { edge }: Link) {
    const terms = `${this.#day} ${source.keys.length} ${log.settings.signing?.secrets.map(({ id }) => id)}`
    if (this.#signers.get(name)?.terms !== terms)
      this.#signers.set(name, { terms, signer: createCopySigner(source) })
    const copy = await runInSlices(
      copyZone(source, {
        // The partner is checked at the ports of the owner, which a visitor may know from a cached HTTPS record.
        edge: {
          ipv4: edge.address,
          ipv6: edge.ipv6 || undefined,
          httpsPort: source.around.edges[0]?.httpsPort,
        },
        sites,
        signer: this.#signers.get(name)!.signer,
        nowS: Math.floor(this.#options.host.date() / 1000),
      }),
    )
    const backup = JSON.stringify({ content: contentOfZone({ source, log }), sets: log.recordSets() })
    return { ...copy, backup: this.key.seal(`records ${name}`, backup) }
  }
}

/** A zone that follows a primary server catches up there after a restore. */
const contentOfZone = ({ log }: OwnZone): string => (log.settings.primary ? 'secondary' : log.digest)
