// Watches the clock, the disk and the sites of this edge, and tells other edges what it has withdrawn from.
//
// When its withdrawal changes, an edge raises its incarnation. Gossip carries that to every member, which then reads
// the edge's condition over HTTP. A healthy network therefore sends almost nothing. Records of the P-Grid were rejected
// for this purpose, because an edge with a wrong clock cannot publish any.

import { join } from 'node:path'
import type { EdgeStatus } from '../../../base/api/edge.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { tryWrite, watchDisk } from '../../../base/io/disk-check.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { startInterval } from '../../../base/io/interval.ts'
import { realClockHistory } from '../../../base/io/real-clock-history.ts'
import { isDiskFull } from '../../../content/io/disk-space.ts'
import type { Route, Routes } from '../../../edge/dependencies.ts'
import { serve } from '../../../edge/serve-route.ts'
import { clockErrorText, clockJumpText, clockToleranceMs } from '../../../overlay/health/clock-vote.ts'
import { ReadSchedule } from '../../../overlay/health/read-schedule.ts'
import type { Withdrawal } from '../../../overlay/health/withdrawals.ts'
import type { View } from '../../access/caller-view.ts'
import type { KeyCheck } from '../../access/key-check.ts'
import type { RestoredCopy } from '../../backups/io/restored-copy.ts'
import { backupProblem, readSchedule } from '../../backups/io/schedule.ts'
import type { ChainPart } from '../../chain/chain-part.ts'
import type { ContentPart } from '../../content/content-part.ts'
import type { EdgeContext } from '../../edge-context.ts'
import { Problems } from '../../health/problems.ts'
import type { LiveEdge } from '../../live-edges.ts'
import type { Network } from '../../live-network.ts'
import { endpointProblem, leavesDns, stalledProblem } from '../../names/standing-text.ts'
import { monitoringApi, withdrawnMax } from '../api.ts'
import { Ipv6Presence } from '../ipv6-presence.ts'
import { compareClocks } from './compare-clocks.ts'

const turnMs = 1000
/** Every member sends one request for each announcement. */
const announceMs = 3000
/** While the clock is wrong or in doubt, a vote is repeated after this time. */
const voteMs = 2000
const backupMs = 5000
const timeoutMs = 3000
const sitesNamedMax = 5

interface Parts {
  readonly network: Network
  readonly chain: ChainPart
  readonly content: Pick<ContentPart, 'denied' | 'versions'>
  readonly copy: Pick<RestoredCopy, 'isUnconfirmed'>
}

const noSites = { deniedSites: [], incompleteSites: [], unpaidSites: [], deniedRoots: [] }

function withdrawalInView(withdrawal: Withdrawal, view: View | undefined): Withdrawal {
  if (view === undefined) return withdrawal
  const own = (labels: readonly string[] = []): string[] => labels.filter(label => view.sites.has(label))
  return {
    ...withdrawal,
    ...noSites,
    deniedSites: own(withdrawal.deniedSites),
    incompleteSites: own(withdrawal.incompleteSites),
  }
}

export class Health {
  readonly problems: Problems
  backup: EdgeStatus['backup']
  readonly #folder: string
  readonly #settings: EdgeContext['settings']
  readonly #parts: Parts
  readonly #ipv6: Ipv6Presence
  readonly #schedule = new ReadSchedule()
  #votedJumpCount = realClockHistory.jumpCount()
  /** The problem `clock` covers the jump that begins it and the one that ends it. */
  #reportedJumpCount: number | undefined
  #votedAt = 0
  #isClockInDoubt = false
  #hasJumped = false
  #announcedAt = 0
  #isAnnounced = true
  #hasHttp3 = false
  #lacksZones = (): boolean => false
  #sitesWithoutData = (): readonly string[] => []
  #unpaidCauses: ReadonlyMap<string, string> = new Map()
  #published: Withdrawal
  /** `blocks` may be on another disk. Its failure must not stop the chain or the databases. */
  #blocksFault: Fault | undefined

  private constructor({ folder, log, settings }: EdgeContext, parts: Parts) {
    this.problems = new Problems(log)
    this.#folder = folder
    this.#settings = settings
    this.#parts = parts
    this.#ipv6 = new Ipv6Presence(settings)
    this.#published = this.#withdrawal()
  }

  /** Resolves after the first checks, so that an edge with a wrong clock writes no value. */
  static async open(context: EdgeContext, parts: Parts): Promise<Health> {
    const health = new Health(context, parts)
    await health.#vote()
    health.#checkDisk()
    await health.#checkSelf()
    const onError = (err: unknown): void => context.log.error({ err }, 'checking the health of edges failed')
    await health.#checkBackup().catch(onError)
    for (const task of [() => health.#checkSelf(), () => health.#checkClock(), () => health.#readOthers()])
      context.stack.defer(startInterval(turnMs, task, onError))
    context.stack.defer(startInterval(turnMs, () => health.#findOutsiders(context.log), onError))
    context.stack.defer(startInterval(backupMs, () => health.#checkBackup(), onError))
    context.stack.defer(startInterval(turnMs, async () => health.#checkDisk(), onError))
    health.#watchDisks(context.stack)
    // Others read the condition as soon as this edge has refuted their suspicion.
    parts.network.onChange(() => {
      if (parts.network.overlay.returnShare() !== health.#published.returnShare) health.#publish()
    })
    return health
  }

  #watchDisks(stack: EdgeContext['stack']): void {
    const onWrite = (fault: Fault | undefined): void => void (this.problems.diskFault = fault)
    const writeToBlocks = async (): Promise<Fault | undefined> => {
      const fault = await tryWrite(join(this.#folder, 'blocks', 'half'))
      // Both folders are usually on one disk, and the first report must not blame only the blocks.
      if (fault !== undefined) onWrite(await tryWrite(this.#folder))
      return fault
    }
    stack.defer(watchDisk(() => tryWrite(this.#folder), onWrite))
    stack.defer(watchDisk(writeToBlocks, fault => void (this.#blocksFault = fault)))
  }

  routes(keys: KeyCheck): Routes {
    const { overlay } = this.#parts.network
    return serve(monitoringApi.condition, async request => {
      const withdrawal = (await keys.refusalOf(request))
        ? { ...this.#published, ...noSites }
        : withdrawalInView(this.#published, await keys.viewOf(request))
      return {
        peer: overlay.peer,
        withdrawal,
        unpaidCauses: withdrawal.unpaidSites?.map(site => this.#unpaidCauses.get(site) ?? ''),
        now: Date.now(),
        hasSkippedTime: realClockHistory.hasSkippedTime(),
      }
    })
  }

  /** An edge with a wrong clock cannot check the expiry of a grant. Its Fault makes commands try the next edge. */
  guard(routes: Routes): Routes {
    const guarded = (route: Route): Route => ({
      ...route,
      answer: request =>
        this.isClockRight()
          ? route.answer(request)
          : Promise.reject(new Fault('net/unreachable', 'the clock of this edge is wrong')),
    })
    return Object.fromEntries(
      Object.entries(routes).map(([key, route]) => [
        key,
        route.definition.caller === 'publisher' ? guarded(route) : route,
      ]),
    )
  }

  /** False from the moment at which the clock is set, until other edges have confirmed the new time. */
  isClockRight(): boolean {
    return !this.problems.has('clock') && !this.#wasClockSet()
  }

  setHttp3(isRunning: boolean): void {
    this.#hasHttp3 = isRunning
    this.#publish()
  }

  /** Keeps the edge out of DNS while `lacksZones` returns true. */
  watchZones(lacksZones: () => boolean): void {
    this.#lacksZones = lacksZones
    this.#publish()
  }

  /** Withdraws from the sites that `labels` returns. */
  watchData(labels: () => readonly string[]): void {
    this.#sitesWithoutData = labels
  }

  setUnpaidSites(causes: readonly [label: string, cause: string][]): void {
    this.#unpaidCauses = new Map(causes.slice(0, withdrawnMax))
    this.#publish()
  }

  #wasClockSet(): boolean {
    return realClockHistory.jumpCount() !== this.#votedJumpCount
  }

  async #checkClock(): Promise<void> {
    const isInDoubt = this.#isClockInDoubt || this.problems.has('clock')
    if (this.#wasClockSet() || (isInDoubt && realClock.now() >= this.#votedAt + voteMs)) await this.#vote()
    const jumpMs = realClockHistory.recentJumpMs()
    const isReported = this.#reportedJumpCount === this.#votedJumpCount
    this.problems.set('jump', jumpMs === 0 || isReported ? undefined : clockJumpText(jumpMs))
  }

  async #vote(): Promise<void> {
    const { network, chain } = this.#parts
    const isOther = ({ peer }: LiveEdge): boolean => peer !== network.overlay.peer
    const members = network.members().filter(isOther)
    const voters = members.length > 0 ? members : network.registered().filter(isOther)
    const jumpCount = realClockHistory.jumpCount()
    const wasSet = this.#wasClockSet()
    this.#isClockInDoubt = false
    const own = { hasJumped: this.#hasJumped || wasSet, wasWrong: this.problems.has('clock') }
    const errorMs = await compareClocks(voters, chain.endpoints, own)
    this.#hasJumped = own.hasJumped && (errorMs === undefined ? !wasSet : errorMs !== 0)
    // Without a vote, the verdict holds until somebody sets the clock.
    if (errorMs !== undefined || wasSet)
      this.problems.set('clock', errorMs ? clockErrorText(errorMs) : undefined)
    if (own.wasWrong || errorMs) this.#reportedJumpCount = jumpCount
    this.#votedAt = realClock.now()
    this.#votedJumpCount = jumpCount
    this.#publish()
  }

  async #checkSelf(): Promise<void> {
    await this.#ipv6.check(realClock.now())
    this.problems.set('endpoint', endpointProblem(this.#settings, this.#parts.network.standing))
    this.problems.set('stalled', stalledProblem(this.#parts.chain.follower.status()))
    const labels = this.#parts.content.versions.unreachableSites()
    const named = `${labels.slice(0, sitesNamedMax).join(', ')}${labels.length > sitesNamedMax ? ' and more' : ''}`
    this.problems.set(
      'stale',
      labels.length > 0 ? `no edge delivers the current version of ${named}` : undefined,
    )
    this.#publish()
  }

  /** Awaits nothing, because writes that hang can occupy the whole thread pool. */
  #checkDisk(): void {
    const { problems } = this
    const fault = problems.diskFault ?? this.#blocksFault
    const disk = `the disk of ${fault === problems.diskFault ? this.#folder : join(this.#folder, 'blocks')}`
    const had = problems.has('disk')
    if (fault?.code === 'state/unwritten')
      problems.set('disk', `${disk} cannot be written (${fault.message})`, fault.hint)
    else
      problems.set(
        'disk',
        fault || isDiskFull(this.#folder, had) ? `${disk} is full` : undefined,
        fault?.hint,
      )
    if (had !== problems.has('disk')) this.#publish()
  }

  async #findOutsiders(log: EdgeContext['log']): Promise<void> {
    const { network, content, copy } = this.#parts
    // A test restore stays away from the network of its original.
    if (copy.isUnconfirmed) return
    const wasCutOff = network.outsiders.preferred().length > 0
    await network.outsiders.turn(content.versions.unreachableSites().length > 0)
    if (wasCutOff || network.outsiders.preferred().length === 0) return
    log.error(
      { hint: `Open port ${this.#settings['overlay.port']} for UDP.` },
      'other edges answer over TCP but not by gossip, so this edge sends visitors to them',
    )
  }

  async #checkBackup(): Promise<void> {
    const problem = await backupProblem(this.#folder, Date.now())
    const schedule = await readSchedule(this.#folder).catch(withoutFault)
    this.backup = schedule ? { period: schedule.period, succeededAt: schedule.succeededAt } : null
    this.problems.set('backup', problem?.cause, problem?.hint)
  }

  #publish(): void {
    const { network } = this.#parts
    this.#published = this.#withdrawal()
    if (network.withdrawals.set(network.overlay.peer, this.#published)) {
      this.#isAnnounced = false
      network.changed()
    }
    if (this.#isAnnounced || realClock.now() < this.#announcedAt + announceMs) return
    this.#isAnnounced = true
    this.#announcedAt = realClock.now()
    network.overlay.refresh()
  }

  #withdrawal(): Withdrawal {
    const { network, content } = this.#parts
    const { denied, versions } = content
    const partial = [...denied.partialRoots()].filter(network.named.has)
    const incomplete = [
      ...versions.unreachableSites(),
      ...versions.labelsOf(...partial),
      ...this.#sitesWithoutData(),
    ]
    const disputed = network.standing.disputedSites ?? []
    const roots = [...denied.sites().values()].filter(root => denied.hasRoot(root))
    const hasOldChain =
      this.#parts.chain.builtIn?.hasOldChain() ?? leavesDns(this.#settings, network.standing)
    const unpaidSites = [...this.#unpaidCauses.keys()]
    const lacksZones = !hasOldChain && this.#lacksZones()
    return {
      hasWrongClock: this.problems.has('clock'),
      hasOldChain: hasOldChain || lacksZones,
      lacksZones,
      hasOldRights: network.standing.isBehind,
      hasFullDisk: this.problems.has('disk'),
      hasHttp3: this.#hasHttp3,
      returnShare: network.overlay.returnShare(),
      lacksIpv6: this.#ipv6.isMissing,
      deniedSites: [...denied.sites().keys()].slice(0, withdrawnMax),
      incompleteSites: [...incomplete, ...disputed, ...unpaidSites].sort().slice(0, withdrawnMax),
      unpaidSites,
      deniedRoots: [...roots, ...partial].slice(0, withdrawnMax),
    }
  }

  async #readOthers(): Promise<void> {
    const { network } = this.#parts
    const { due, gone } = this.#schedule.next(network.overlay.routable(), realClock.now())
    if (gone.filter(peer => network.withdrawals.set(peer, undefined)).length > 0) network.changed()
    const read = async ({ id, incarnation }: (typeof due)[number]): Promise<void> => {
      const edge = network.members().find(({ peer }) => peer === id)
      const answer =
        edge && (await callEdge(edge, monitoringApi.condition, { timeoutMs }).catch(withoutFault))
      if (answer?.peer !== id) return
      this.#schedule.succeeded(id, incarnation)
      if (Math.abs(Date.now() - answer.now) > clockToleranceMs) this.#isClockInDoubt = true
      if (network.withdrawals.set(id, answer.withdrawal)) network.changed()
    }
    await Promise.all(due.map(read))
  }
}
