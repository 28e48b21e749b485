// Keeps the edges of one host current: schedules the offers, the copies of zones and the checks of pages.

import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { isFault, withoutFault } from '../../../base/fault.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import type { BaseHost } from '../../../services/host.ts'
import { type Holdings, type Offer, partnerApi } from '../../../services/partners/api.ts'
import { ownTeam, storedEpochs } from '../../../services/partners/epochs/epochs.ts'
import type { PartnerKey } from '../../../services/partners/partner-key.ts'
import { callPartner, type PartnerWire, partnerEdgesOf } from '../../../services/partners/partner-wire.ts'
import type { Owned, Partnerships } from '../../../services/partners/partnerships.ts'
import type { CopyStore } from './copy-store.ts'
import { isAnswering, type Link, newLink } from './link.ts'
import type { OwnContent, Plan, PlannedSite, PlannedZone, Planner } from './mirror-plan.ts'
import { offeredCopies } from './offered-copies.ts'
import { PageChecks } from './page-checks.ts'
import { SentCopies } from './sent-copies.ts'
import { ZoneSender } from './zone-sender.ts'

export interface FeedOptions {
  readonly host: BaseHost
  readonly partnerships: Partnerships
  readonly own: OwnContent
  readonly planner: Planner
  readonly store: CopyStore
  readonly wire: PartnerWire
  readonly sendsState: (owned: Owned) => boolean
}

const syncMs = 5000
/** Each new list of the host's edges costs a write at all edges of the owner, and new copies of all zones. */
const newEdgesEveryMs = 60_000

export class Feed {
  readonly key: PartnerKey
  readonly sent: SentCopies
  readonly zones: ZoneSender
  /** By `itemKey`, the date since which a copy has been seen to lag. */
  lagging: ReadonlyMap<string, number> = new Map()
  owned: Owned
  links: readonly Link[] = []
  readonly #options: FeedOptions
  readonly #mutex = createKeyedMutex()
  #newEdgesAt = Number.NEGATIVE_INFINITY

  constructor(options: FeedOptions, owned: Owned) {
    this.#options = options
    this.owned = owned
    this.key = options.partnerships.keyOf(owned)
    this.sent = new SentCopies({ ...options, id: owned.id, key: this.key, links: () => this.links })
    this.zones = new ZoneSender({
      ...options,
      key: this.key,
      sent: this.sent,
      plan: () => this.plan(),
      onAnswer: (link, holdings) => this.#takeAnswer(link, holdings).then(() => this.#shareHoldings()),
    })
    this.update(owned)
  }

  update(owned: Owned): void {
    this.owned = owned
    this.links = owned.edges.map(
      edge =>
        this.links.find(link => JSON.stringify(link.edge) === JSON.stringify(edge)) ??
        newLink(edge, new PageChecks(this.#options)),
    )
  }

  plan(): Plan {
    return this.#options.planner.plan(this.owned)
  }

  /** Call it once a second. It waits for no partner. */
  round(): void {
    const { host, own } = this.#options
    const plan = this.plan()
    for (const link of this.links) {
      const isFed = isAnswering(link) && own.isReady()
      const hasNews = isFed && JSON.stringify(this.#offerFor(link, plan)) !== link.lastOffer
      if (hasNews || link.syncAt <= host.clock.now()) this.#start(link, 'isSyncing', () => this.sync(link))
      if (!isFed) continue
      this.#start(link, 'isChecking', () =>
        link.checks.checkDue(link.edge.address, currentSitesAt(link, plan)),
      )
      this.#start(link, 'isSendingZones', () => this.zones.sendDue(link))
    }
  }

  /** Returns whether the edge has taken an offer. Each is made at its turn, so none overtakes a later one. */
  sync(link: Link): Promise<boolean> {
    return this.#mutex(link.edge.peerKey, async () => {
      const { host, own } = this.#options
      link.syncAt = host.clock.now() + syncMs
      try {
        // An offer deletes what it lacks, so the edge is first asked what it has.
        if (link.holdings === undefined || !own.isReady()) await this.#call(link)
        if (!own.isReady() || link.holdings?.isEnded) return false
        await this.#shareHoldings()
        await this.sent.record(this.plan())
        const offer = this.#offerFor(link, this.plan())
        link.lastOffer = JSON.stringify(offer)
        await this.#call(link, offer)
        return true
      } catch (error) {
        if (!isFault(error)) throw error
        link.failure = printableText(error.message)
        return false
      }
    })
  }

  /** The other edges need this for the NS records. */
  async #shareHoldings(): Promise<void> {
    const { partnerships } = this.#options
    const { id, domains } = this.owned
    const all = this.links.flatMap(({ holdings }) => holdings ?? [])
    if (all.length === 0) return
    const held = all.flatMap(({ zones }) => zones.filter(zone => zone.held).map(zone => zone.name))
    await partnerships.setList(
      id,
      'held zones',
      domains.filter(domain => held.includes(domain)),
    )
  }

  /** Runs a task in the background, unless its flag says that it is running. */
  #start(
    link: Link,
    flag: 'isSyncing' | 'isSendingZones' | 'isChecking',
    task: () => Promise<unknown>,
  ): void {
    if (link[flag]) return
    link[flag] = true
    task()
      .catch(withoutFault)
      .catch(err => this.#options.host.log.error({ err }, 'updating a partner failed because of a bug'))
      .finally(() => {
        link[flag] = false
      })
  }

  #offerFor(link: Link, plan: Plan): Offer {
    const { host, own, planner } = this.#options
    const digestOf = (zone: PlannedZone): string => this.zones.digestOf(zone, link)
    return {
      epochs: storedEpochs(this.#options.partnerships, ownTeam),
      edges: partnerEdgesOf(host.peers.registered()),
      webhook: this.owned.webhook,
      sendsState: this.#options.sendsState(this.owned),
      ...offeredCopies({ id: this.owned.id, link, plan, own, planner, sent: this.sent, digestOf }),
    }
  }

  async #call(link: Link, offer?: Offer): Promise<void> {
    const call = { key: this.key, body: { offer } }
    await this.#takeAnswer(link, await callPartner(this.#options.wire, link.edge, partnerApi.sync, call))
  }

  async #takeAnswer(link: Link, holdings: Holdings): Promise<void> {
    const { host, own, partnerships } = this.#options
    link.holdings = holdings
    link.heardAt = Math.floor(host.date())
    link.failure = undefined
    const owned = partnerships.owned().find(({ id }) => id === this.owned.id)
    if (owned === undefined || owned.endedBy !== undefined || !own.isReady()) return
    if (holdings.isEnded) return partnerships.put({ ...owned, endedBy: 'host', isTold: true })
    const { edges } = holdings
    if (edges.length === 0 || JSON.stringify(edges) === JSON.stringify(owned.edges)) return
    // Edges that disagree about their list must not take turns at changing it.
    if (this.links.find(isAnswering) !== link || host.clock.now() < this.#newEdgesAt + newEdgesEveryMs) return
    this.#newEdgesAt = host.clock.now()
    await partnerships.put({ ...owned, edges })
  }
}

/** Returns the sites of which an edge has the live version. */
function currentSitesAt({ holdings }: Link, { sites }: Plan): PlannedSite[] {
  return sites.filter(
    ({ name, root }) => root && holdings?.sites.find(site => site.name === name)?.held?.root === root,
  )
}
