// The DNS thread's copy of the names, zones and edges, behind the interfaces that the responder takes.

import { oncePerTurn, realClock } from '../../../base/io/clock.ts'
import type { Link } from '../../../base/io/threads/link.ts'
import { memoize } from '../../../base/memoize.ts'
import type { Meter } from '../../../base/meter.ts'
import { Withdrawals } from '../../../overlay/health/withdrawals.ts'
import { leaveToMainThread } from '../../../resolver/replica/not-replicated.ts'
import { ZoneReplica } from '../../../resolver/replica/zone-replica.ts'
import type { EdgePolicy } from '../../../resolver/selection/edge-policy.ts'
import { PrefixMap } from '../../../resolver/selection/prefix-map.ts'
import { type Name, nameText } from '../../../resolver/wire/name.ts'
import type { Names } from '../../../resolver/zone/registered-names.ts'
import { createEdgeChooser } from '../../../services/selection/choose-edges.ts'
import { NamedEdges } from '../../../services/selection/named-edges.ts'
import { policyFilter } from '../../../services/selection/policy-filter.ts'
import { type AnswerSources, ttlsOf } from '../edge-responder.ts'
import { type SiteCopy, type Snapshot, type ThreadData, toMain, toThread, type Update } from './messages.ts'

/** The main thread ignores a request for a policy while it reads many others. */
const policyRetryMs = 500
/** After a longer freeze, only the main thread knows whether a name may be denied. */
const snapshotAgeMsMax = 4000
/** A copy takes some 250 bytes. The main thread answers for further names, and then also for missing ones. */
const sitesMax = 150_000

export class Replica {
  readonly sources: AnswerSources
  /** Complete after the first update, which precedes the first query. */
  readonly snapshot = {} as Snapshot
  readonly #link: Link
  readonly #lastSent: Int32Array
  readonly #zones: ZoneReplica
  readonly #sites = new Map<string, SiteCopy>()
  readonly #withdrawals = new Withdrawals()
  /** Roots by label. */
  readonly #requestedPolicies = new Map<string, string>()
  #coverage: 'loading' | 'complete' | 'overflowed' = 'loading'
  #applied = 0
  #next = Promise.withResolvers<void>()

  constructor(
    link: Link,
    { settings, hasStartPage, lastSent }: Omit<ThreadData, 'protection'>,
    meter: Meter,
  ) {
    const { snapshot } = this
    const names = this.#names(hasStartPage)
    const withdrawals = this.#withdrawals
    const readyEdges = () => snapshot.edges.ready
    this.#link = link
    this.#lastSent = lastSent
    this.#zones = new ZoneReplica({
      names,
      ttls: ttlsOf(settings),
      nowS: oncePerTurn(() => Math.floor(Date.now() / 1000)),
    })
    this.sources = {
      names,
      zones: this.#zones.zones,
      network: { liveEdges: () => snapshot.edges.live, readyEdges, withdrawals },
      clients: createEdgeChooser({
        settings,
        meter,
        now: realClock.now,
        map: memoize(
          () => snapshot.clientMap,
          data => new PrefixMap(data),
        ),
        survey: () => snapshot.survey,
        database: () => snapshot.countryDatabase,
        serving: readyEdges,
        rttMs: peer => snapshot.distances.get(peer)?.rttMs,
        coordinateOf: peer => snapshot.distances.get(peer)?.coordinate,
      }),
      named: new NamedEdges({
        liveEdges: readyEdges,
        members: () => snapshot.edges.members,
        registered: () => snapshot.edges.registered,
        preferred: () => snapshot.edges.preferred,
        withdrawals,
        standings: () => snapshot.standings,
        policyOf: label => this.#policyOf(label),
        admission: policyFilter(
          () => snapshot.countries,
          () => snapshot.prices,
        ),
      }),
      onNoZone: name => this.#checkClaims(name),
    }
    link.handle(toThread.takeAnswers, () => this.sources.clients.plan.takeCounts())
    link.handle(toThread.update, update => this.#apply(update))
    link.handle(toThread.allNamesSent, () => {
      if (this.#coverage === 'loading') this.#coverage = 'complete'
    })
  }

  /** Returns a promise if updates wait in this thread's queue. It never depends on further work of the main thread. */
  catchUp(): Promise<void> | undefined {
    const number = Atomics.load(this.#lastSent, 0)
    return number === this.#applied ? undefined : this.#reach(number)
  }

  async #reach(number: number): Promise<void> {
    while (((number - this.#applied) | 0) > 0) await this.#next.promise
  }

  #apply({ number, snapshot, zones, clearsSites, sites }: Update): void {
    const { edges, shares } = snapshot
    const { clients } = this.sources
    if (edges !== undefined) {
      const peers = [...(this.snapshot.edges?.withdrawals.keys() ?? []), ...edges.withdrawals.keys()]
      for (const peer of new Set(peers)) this.#withdrawals.set(peer, edges.withdrawals.get(peer))
    }
    if (shares !== undefined) clients.plan.shares = shares
    Object.assign(this.snapshot, snapshot)
    this.#zones.apply(zones)
    if (clearsSites) {
      this.#sites.clear()
      this.#coverage = 'loading'
    }
    for (const [label, site] of sites) {
      if (site === undefined) this.#sites.delete(label)
      else if (this.#sites.size < sitesMax || this.#sites.has(label)) this.#sites.set(label, site)
      else this.#coverage = 'overflowed'
    }
    this.#applied = number
    this.#next.resolve()
    this.#next = Promise.withResolvers()
  }

  #names(hasStartPage: boolean): Names {
    const now = oncePerTurn(realClock.now)
    return {
      hasStartPage,
      site: label => {
        const site = this.#find(label)
        return site !== undefined && Date.now() < site.expiresAt ? site : undefined
      },
      serial: () => this.snapshot.serial,
      isStale: () =>
        now() - this.snapshot.takenAt > snapshotAgeMsMax ? leaveToMainThread() : this.snapshot.isStale,
      service: label => (this.snapshot.services.sites.has(label) ? leaveToMainThread() : undefined),
      isRoot: leaveToMainThread,
      challenges: leaveToMainThread,
      admittedByToken: () => this.snapshot.admittedByToken,
    }
  }

  #find(label: string): SiteCopy | undefined {
    return this.#sites.get(label) ?? (this.#coverage === 'complete' ? undefined : leaveToMainThread())
  }

  #policyOf(label: string): EdgePolicy | undefined {
    const site = this.#find(label)
    if (site?.contentCid === undefined) return undefined
    const requested = this.#requestedPolicies
    if (site.edgePolicy?.root !== site.contentCid && requested.get(label) !== site.contentCid) {
      if (requested.set(label, site.contentCid).size === 1)
        realClock.after(policyRetryMs, () => requested.clear())
      this.#link.send(toMain.readPolicy, label)
    }
    return site.edgePolicy?.policy
  }

  /** The main thread looks a claimed domain up when it is queried, and answers the checks of registries. */
  #checkClaims(name: Name): void {
    const { claimedDomains } = this.snapshot
    if (claimedDomains.size === 0) return
    const text = `.${nameText(name).slice(0, -1)}`
    for (let dot = 0; dot >= 0; dot = text.indexOf('.', dot + 1))
      if (claimedDomains.has(text.slice(dot + 1))) leaveToMainThread()
  }
}
