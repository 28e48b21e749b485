// Finds the problems that will need a person, and the ends of certificates and signatures.
//
// It reads what other parts know already. Only the delegation of the suffix needs queries of its own.

import { statfs } from 'node:fs/promises'
import type { EdgeStatus, RegisteredEdge } from '../../../base/api/edge.ts'
import { sizeText } from '../../../base/bytes.ts'
import { realClock } from '../../../base/io/clock.ts'
import { startInterval } from '../../../base/io/interval.ts'
import { runInSlices } from '../../../base/io/yield.ts'
import type { CertificatePart } from '../../certificates/io/certificates.ts'
import { withAddresses } from '../../domains/claimed-domains.ts'
import type { Domains } from '../../domains/domains.ts'
import type { ServiceContext } from '../../edge-context.ts'
import type { TargetHealth } from '../../health/api/health.ts'
import {
  causesErrors,
  failsAtOneEdge,
  subjectOfTarget,
  targetHint,
  targetText,
} from '../../health/api/target-text.ts'
import { brokenRouteText, type Problems } from '../../health/problems.ts'
import { type End, endFinding, type Finding, isFilling, soonestOf } from '../../health/warnings.ts'
import type { Network } from '../../live-network.ts'
import type { RequestDetails } from '../../usage/traffic-counter.ts'
import { FailingSites, isForVisitors } from '../failing-sites.ts'

/** The checks of `inxt doctor` supply this. It returns undefined if the parent zone cannot be read. */
export type CheckSuffix = (
  suffix: string,
  edges: readonly Pick<RegisteredEdge, 'peerKey' | 'addresses' | 'dnsPort'>[],
  roots: readonly string[],
  own: { readonly isPrivate: boolean; readonly address: string },
) => Promise<readonly Finding[] | undefined>

export interface WatchSources {
  /** The sites and domains of an open network belong to other people, so their faults are no problems of the edge. */
  readonly isPrivate: boolean
  readonly network: Network
  readonly problems: Problems
  readonly certificates:
    | Pick<CertificatePart, 'ends' | 'rootFault' | 'lacking' | 'accountRefusals'>
    | undefined
  readonly signatures: () => readonly End[]
  readonly credentials: () => readonly Finding[]
  readonly domains: Pick<Domains, 'wrongDelegations'>
  readonly checkSuffix: CheckSuffix | undefined
  readonly targets: () => readonly TargetHealth[]
  /** Returns the targets that count as healthy, but fail at this edge. */
  readonly failingOnlyHere: () => readonly TargetHealth[]
}

const lookMs = 10_000
/** Interval of the checks whose cost grows with the number of sites. */
const slowLookMs = 30_000
const limitLookMs = 5000
const targetLookMs = 5000
const renewalLookMs = 3000
const suffixMs = { right: 300_000, wrong: 60_000 }
/** Downtime below which an edge is assumed to be restarting. */
const awayMs = 20_000

export class Watch {
  readonly #context: ServiceContext
  readonly #sources: WatchSources
  readonly #sites = new FailingSites()
  #awaySince = new Map<string, number>()
  #relayedBefore: ReadonlySet<string> = new Set()
  #suffix: readonly Finding[] = []
  #suffixAt = 0
  /** Addresses of the serving edges at the last check of the suffix. */
  #serving: readonly string[] = []
  #domains: readonly Finding[] = []
  #ends: NonNullable<EdgeStatus['ends']> = { certificates: [], signatures: [] }
  #disk: EdgeStatus['disk']

  constructor(context: ServiceContext, sources: WatchSources) {
    this.#context = context
    this.#sources = sources
  }

  status(): Pick<EdgeStatus, 'ends' | 'disk'> {
    return { ends: this.#ends, disk: this.#disk }
  }

  readonly onAnswers = (site: string, requests: number, errors: number, host: string): void => {
    if (this.#isWatched(host)) this.#sites.add(site, requests, errors, realClock.now())
  }

  readonly onDetails = (site: string, details: RequestDetails, host: string): void => {
    if (this.#isWatched(host)) this.#sites.addDetails(site, host, details, realClock.now())
  }

  #isWatched(host: string): boolean {
    return this.#sources.isPrivate && isForVisitors(host, this.#context.settings['edge.suffix'])
  }

  /** `wrongDomains` returns the domains whose delegation was reported as wrong, by any edge. */
  start(wrongDomains: () => readonly string[]): void {
    const { stack, log, limits } = this.#context
    const onError = (err: unknown): void => log.error({ err }, 'looking for problems failed')
    const every = (pauseMs: number | (() => number), check: () => Promise<void>): void => {
      stack.defer(startInterval(pauseMs, check, onError))
    }
    this.#checkEnds()
    this.#checkSpace().catch(onError)
    every(lookMs, () => this.#checkSpace())
    const { problems, isPrivate } = this.#sources
    every(limitLookMs, async () => problems.setAll('limit', limits.findings({ withSites: isPrivate })))
    // `inxt doctor` fails while one has expired, so it must see a renewal soon.
    const endsMs = (): number =>
      problems.has('certificate') || problems.has('signature') ? renewalLookMs : slowLookMs
    every(endsMs, async () => this.#checkEnds())
    every(limitLookMs, async () => this.#checkAccount())
    every(slowLookMs, () => this.#checkSuffix())
    every(limitLookMs, async () => this.#checkRoutes())
    if (!isPrivate) return
    every(lookMs, async () => this.#checkEdges())
    // The saved failures of the last run still count.
    this.#checkTargets()
    every(targetLookMs, async () => this.#checkTargets())
    every(slowLookMs, () => this.#checkDomains(wrongDomains()))
  }

  async #checkSpace(): Promise<void> {
    const { folder } = this.#context
    const { problems } = this.#sources
    const { bsize, blocks, bavail } = await statfs(folder)
    const disk = (this.#disk = { bytes: bsize * blocks, freeBytes: bsize * bavail })
    const cause = `the disk of ${folder} has only ${sizeText(disk.freeBytes)} free`
    problems.set('space', isFilling(disk, problems.has('space')) ? cause : undefined)
  }

  #checkAccount(): void {
    const refusals = this.#sources.certificates?.accountRefusals() ?? []
    const address = this.#context.settings['edge.address']
    const cause = `the certificate authority refuses the account of ${address} (${refusals.join('; ')})`
    this.#sources.problems.set('account', refusals.length > 0 ? cause : undefined)
  }

  #checkEnds(): void {
    const { problems, isPrivate } = this.#sources
    const certificates = this.#sources.certificates?.ends() ?? []
    const signatures = this.#sources.signatures()
    this.#ends = { certificates: soonestOf(certificates), signatures: soonestOf(signatures) }
    const fault = this.#sources.certificates?.rootFault?.()
    const root = fault
      ? [{ subject: 'authority', cause: fault.message, hint: fault.hint, isFailing: true }]
      : []
    if (!isPrivate) {
      problems.setAll('certificate', root)
      return
    }
    const findings = (noun: string, ends: readonly End[]): Finding[] =>
      ends.flatMap(end => endFinding(noun, end, Date.now()) ?? [])
    const lacking = this.#sources.certificates?.lacking() ?? []
    problems.setAll('certificate', [
      ...root,
      ...findings('the certificate', certificates),
      ...lacking.map(host => ({ subject: host, cause: `${host} gets no certificate` })),
    ])
    problems.setAll('signature', findings('a DNSSEC signature', signatures))
    problems.setAll('credential', this.#sources.credentials())
  }

  #checkEdges(): void {
    const { network, problems } = this.#sources
    const now = realClock.now()
    const serving = new Set(network.liveEdges().map(({ peer }) => peer))
    const alive = new Set(network.members().map(({ peer }) => peer))
    const away = network.registered().filter(({ peer }) => {
      const { hasWrongClock, hasOldChain, lacksZones } = network.withdrawals.of(peer) ?? {}
      // An edge in this state reports the cause itself.
      return !serving.has(peer) && !(alive.has(peer) && (hasWrongClock || (hasOldChain && !lacksZones)))
    })
    this.#awaySince = new Map(away.map(({ peer }) => [peer, this.#awaySince.get(peer) ?? now]))
    const gone = away.filter(({ peer }) => now - this.#awaySince.get(peer)! >= awayMs)
    problems.setAll(
      'edge',
      gone.map(({ address }) => ({ subject: address, cause: `the edge ${address} does not serve` })),
    )
  }

  /** Both ends word a route alike, so that it is one incident. A restart can cause a relay for a moment. */
  #checkRoutes(): void {
    const { network, problems } = this.#sources
    const broken = network.overlay.channel.routes.broken()
    const lasting = network
      .registered()
      .filter(({ peer }) => broken.has(peer) && this.#relayedBefore.has(peer))
    this.#relayedBefore = new Set(broken.keys())
    const own = this.#context.settings['edge.address']
    const routes = lasting.map(({ address }) => [address, own].sort().join('-'))
    problems.setAll(
      'route',
      routes.map(subject => ({ subject, cause: brokenRouteText(subject) })),
    )
  }

  /** The hosting service reports applications itself, with their failed updates. */
  #checkTargets(): void {
    const { problems, targets } = this.#sources
    const all = targets()
    const failingHere = this.#sources.failingOnlyHere()
    const failing = [...all.filter(({ state }) => state === 'failing'), ...failingHere.filter(failsAtOneEdge)]
    const findingOf = (one: TargetHealth): Finding => ({
      subject: subjectOfTarget(one),
      cause: targetText(one),
      hint: targetHint(one),
      isUrgent: one.affectsVisitors,
    })
    for (const kind of ['origin', 'record', 'service'] as const)
      problems.setAll(kind, failing.filter(one => one.kind === kind).map(findingOf))
    problems.downSites = new Set(failing.filter(causesErrors).flatMap(({ site }) => site ?? []))
    this.#sites.followTargets(all, failingHere)
    this.#checkSites()
  }

  #checkSites(): void {
    const { problems } = this.#sources
    const failures = this.#sites.judge(realClock.now())
    problems.siteFailures = failures.map(({ site, cause, isLasting }) => ({
      site,
      reason: `it ${cause}`,
      isLasting,
    }))
    const lasting = failures.filter(({ isLasting }) => isLasting)
    problems.setAll(
      'errors',
      lasting.map(({ site, cause, advice }) => ({
        subject: site,
        cause: `${site} ${cause}`,
        hint: `${advice} \`inxt logs ${site} --requests --since 10m\` shows the failed requests.`,
        isSymptom: this.#sites.isExplained(site),
      })),
    )
  }

  async #checkDomains(reported: readonly string[]): Promise<void> {
    const { domains, problems } = this.#sources
    const watched = new Set([...reported, ...this.#domains.map(({ subject }) => subject)])
    this.#domains = (await runInSlices(domains.wrongDelegations(watched))).map(({ domain, what }) => ({
      subject: domain,
      cause: `${domain} ${what}`,
      hint: `\`inxt domain show ${domain}\` prints the records for its registrar.`,
    }))
    problems.setAll('delegation', [...this.#suffix, ...this.#domains])
  }

  async #checkSuffix(): Promise<void> {
    const { settings } = this.#context
    const { checkSuffix, network, problems, isPrivate } = this.#sources
    const serving = new Set(network.readyEdges().map(({ address }) => address))
    // An edge of an open network may go for good without notice, and may have been a name server.
    const hasLostEdge = !isPrivate && this.#serving.some(address => !serving.has(address))
    if (checkSuffix === undefined || (realClock.now() < this.#suffixAt && !hasLostEdge)) return
    this.#serving = [...serving]
    const edges = network.registered().map(edge => ({ ...edge, ...withAddresses(edge) }))
    const own = { isPrivate, address: settings['edge.address'] }
    const found = await checkSuffix(settings['edge.suffix'], edges, settings['domains.roots'].split(','), own)
    this.#suffix = found ?? this.#suffix
    this.#suffixAt = realClock.now() + (found?.length === 0 ? suffixMs.right : suffixMs.wrong) - slowLookMs
    problems.setAll('delegation', [...this.#suffix, ...this.#domains])
  }
}
