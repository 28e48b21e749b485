// Runs the probes of other edges (overlay/health/fault-reports.ts), applies the verdicts, and tells the operator the
// verdict on this edge.

import { isDeepStrictEqual } from 'node:util'
import * as v from 'valibot'
import { atBrowserPorts } from '../../../base/browser-ports.ts'
import { realClock } from '../../../base/io/clock.ts'
import { startInterval } from '../../../base/io/interval.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { memoize } from '../../../base/memoize.ts'
import { integerBelow } from '../../../base/random.ts'
import { ProbeClient, type ProbeTarget } from '../../../client/checks/probe-client.ts'
import { publicPorts } from '../../../config/public-ports.ts'
import type { Handler } from '../../../edge/semantics/message.ts'
import type { RuleCache } from '../../../edge/sites/rule-files.ts'
import type { Prober } from '../../../overlay/health/edge-probes.ts'
import type { FailingPaths, PathCheck } from '../../../overlay/health/failing-paths.ts'
import {
  FaultReports,
  type FaultReportsOptions,
  faultReportSchema,
} from '../../../overlay/health/fault-reports.ts'
import type { QuietSites } from '../../../overlay/health/quiet-sites.ts'
import { RealAnswers } from '../../../overlay/health/real-answers.ts'
import { type Faults, failsVisitors, noFaults } from '../../../overlay/health/verdicts.ts'
import { openJsonRequests } from '../../../overlay/io/json-requests.ts'
import type { PeerId } from '../../../overlay/peer-id.ts'
import type { CheckedPort } from '../../../overlay/reputation/port-observers.ts'
import type { EdgeContext, StorageContext } from '../../../services/edge-context.ts'
import { lostIpv6Hint, type Problems } from '../../../services/health/problems.ts'
import type { LiveEdge } from '../../../services/live-edges.ts'
import type { Network } from '../../../services/live-network.ts'
import { type ComparisonParts, comparePaths } from '../../../services/reachability/io/compare-paths.ts'
import { reportQuietSites } from '../../../services/reachability/io/report-quiet-sites.ts'
import { openSavedVerdicts } from '../../../services/reachability/io/saved-verdicts.ts'
import type { Reputation } from '../../../services/reputation/reputation.ts'
import { excuseRelayed } from './excuse-relayed.ts'
import { EdgeProber } from './probe-edge.ts'
import { ipv6EdgesMin, ipv6Prober } from './probe-ipv6.ts'

const turnMs = 1000
/** Other edges find the ports closed during a start. They have probed them again this long after it. */
const reprobedMs = 30_000
const reportBytesMax = 1024 * 1024
/** Limits the names that are read to find the next site. */
const skippedMax = 1000

export interface Reachability {
  /** Returns the ports of this edge that other edges cannot reach. */
  own(): readonly CheckedPort[]
  /** Returns the path for which this edge has left a site. */
  failingPath(label: string): string | undefined
  /** Starts the comparison of failed paths, which needs the pipeline. The results take the answers to visitors. */
  connect(ingress: Handler, rules: RuleCache): { readonly answers: RealAnswers; readonly quiet: QuietSites }
}

interface Parts extends ComparisonParts {
  readonly reputation: Reputation
  readonly problems: Problems
  readonly hasVisitors: () => boolean
}

export async function probeOtherEdges(context: StorageContext, parts: Parts): Promise<Reachability> {
  const { settings, log, meter, stack } = context
  const { network, reputation, isPrivate } = parts
  const { peer: self } = network.overlay
  const suffix = settings['edge.suffix']
  const ownClient = ownClientOf(context)
  const { restored, save } = await openSavedVerdicts(context)
  let paths: FailingPaths<LiveEdge> | undefined
  const failing = (): readonly PathCheck[] => paths?.failing() ?? restored.checks
  const failingPath: Reachability['failingPath'] = label => failing().find(one => one.label === label)?.target
  const accuses = (juror: PeerId, peer: PeerId): boolean => failsVisitors(reports.voteOf(juror, peer))
  const evidence = { hasVisitors: parts.hasVisitors, accuses }
  const excuse = isPrivate ? excuseRelayed(network.overlay.channel, log, evidence) : undefined
  const reports: FaultReports = openReports(context, parts, {
    name: 'faults',
    addressOf: ({ address }) => address,
    proberOf: (peer, target) => {
      const prober = new EdgeProber({
        suffix,
        target,
        isPrivate,
        own: ownClient,
        nextSite: sitesInTurn(network),
        sequenceOf: label => expectedSequence(parts, peer, label),
      })
      return excuse?.(peer, prober) ?? prober
    },
    ownSites: () => failing().map(({ label }) => label),
    restored: restored.ipv4,
  })
  const ipv6Reports = openReports(context, parts, {
    name: 'ipv6-faults',
    addressOf: ({ ipv6 }) => ipv6,
    edgesMin: ipv6EdgesMin,
    proberOf: (_, target) => ipv6Prober({ suffix, target, isPrivate, ownAddress: settings['edge.ipv6'] }),
    ownSites: () => [],
    restored: restored.ipv6,
  })
  const quiet = reportQuietSites(context, network, reports)
  network.onChain(({ labels }) => {
    for (const label of labels.slice(0, skippedMax)) reports.siteChanged(label)
  })
  const onError = (err: unknown): void => log.error({ err }, 'probing other edges failed')
  let counted = reports.own
  let own = noFaults
  let logged = own.closed
  let logsFrom = Number.POSITIVE_INFINITY
  const turn = async (): Promise<void> => {
    reports.turn().catch(onError)
    const verdicts = reports.verdicts()
    ipv6Reports.turn().catch(onError)
    const ipv6Verdicts = ipv6Reports.verdicts()
    const withoutIpv6 = new Set(ipv6Verdicts.keys())
    save({ checks: [...failing()], ipv4: reports.save(verdicts), ipv6: ipv6Reports.save(ipv6Verdicts) })
    reputation.setVerdicts(verdicts, withoutIpv6)
    const cause = `other edges get errors or no answers at ${settings['edge.ipv6']}`
    if (network.withdrawals.of(self)?.lacksIpv6)
      parts.problems.set(
        'ipv6',
        `this machine does not have ${settings['edge.ipv6']}`,
        lostIpv6Hint(isPrivate),
      )
    else parts.problems.set('ipv6', withoutIpv6.has(self) ? cause : undefined)
    own = verdicts.get(self) ?? noFaults
    if (realClock.now() >= logsFrom && !isDeepStrictEqual(own.closed, logged)) {
      logged = own.closed
      logClosedPorts(context, logged)
    }
    setProblems(parts, settings['edge.address'], verdicts, failingPath)
    if (counted === reports.own) return
    meter.count('reachability.reports')
    counted = reports.own
  }
  // The restored verdicts must apply before DNS answers.
  await turn()
  stack.defer(startInterval(turnMs, turn, onError))
  const connect: Reachability['connect'] = (ingress, rules) => {
    logsFrom = realClock.now() + reprobedMs
    const answers = new RealAnswers(realClock.now)
    paths = comparePaths(context, { ...parts, rules }, ingress, answers, restored.checks)
    return { answers, quiet }
  }
  return { own: () => own.closed, failingPath, connect }
}

interface AddressFamily extends Pick<FaultReportsOptions, 'ownSites' | 'restored'> {
  /** Name of the reports on the channel. */
  readonly name: string
  /** Returns '' for an edge that has no such address. It only receives reports. */
  readonly addressOf: (edge: LiveEdge) => string
  /** Number of edges with such an address below which none is probed. */
  readonly edgesMin?: number
  readonly proberOf: (peer: PeerId, target: () => ProbeTarget) => Prober
}

function openReports(
  { log }: EdgeContext,
  { network, reputation }: Parts,
  family: AddressFamily,
): FaultReports {
  const { channel, peer: self } = network.overlay
  const targets = memoize(network.members, edges => probeTargets(edges, family.addressOf))
  const ready = memoize(network.readyEdges, edges => new Set(edges.map(({ peer }) => peer)))
  const reports: FaultReports = new FaultReports({
    ...family,
    self,
    members: memoize(targets, all => (all.size < (family.edgesMin ?? 0) ? [] : [...all.keys()])),
    receivers: memoize(network.members, edges => edges.map(({ peer }) => peer)),
    isReady: peer => ready().has(peer),
    draw: () => reputation.draws()[0],
    proberOf(peer) {
      let target = targets().get(peer)!
      return family.proberOf(peer, () => (target = targets().get(peer) ?? target))
    },
    send: openJsonRequests(channel, log, {
      name: family.name,
      request: faultReportSchema,
      response: v.object({}),
      bytesMax: reportBytesMax,
      timeoutMs: 4000,
      answer(report, from) {
        reports.receive(from, report)
        return {}
      },
    }),
    now: realClock.now,
  })
  return reports
}

/** An edge with a local authority cannot judge other edges' certificates. */
function ownClientOf({ settings }: EdgeContext): ProbeClient | undefined {
  if (['local', 'none'].includes(settings['certificates.authority'])) return undefined
  // No public authority certifies hosts below a suffix of one label.
  if (!settings['edge.suffix'].includes('.')) return undefined
  const { httpPort, httpsPort } = publicPorts(settings)
  const browserPorts = { http: httpPort, https: httpsPort }
  return new ProbeClient(settings['edge.suffix'], () => ({ address: settings['edge.address'], browserPorts }))
}

function probeTargets(
  edges: readonly LiveEdge[],
  addressOf: AddressFamily['addressOf'],
): ReadonlyMap<PeerId, ProbeTarget> {
  const targets = atBrowserPorts(edges).map(({ peer, httpPort: http, httpsPort: https }, i) => {
    return [peer, { ...edges[i]!, address: addressOf(edges[i]!), browserPorts: { http, https } }] as const
  })
  return new Map(targets.filter(([, { address }]) => address !== ''))
}

/** Cycles through the sites from a random start, so that the observers together cover them sooner. */
function sitesInTurn({ follower: { registry }, rootOf }: Network): () => string | undefined {
  const all = () => registry.names()[Symbol.iterator]()
  let names = all()
  for (let i = integerBelow(realRandom, Math.min(skippedMax, registry.nameCount()) + 1); i > 0; i--)
    names.next()
  return () => {
    for (let i = Math.min(skippedMax, registry.nameCount()); i >= 0; i--) {
      const { value } = names.next()
      if (value === undefined) names = all()
      else if (rootOf(value) !== undefined) return value.label
    }
    return undefined
  }
}

/** Nothing is expected for a site that the edge has withdrawn from, or that this edge cannot serve either. */
function expectedSequence({ network, content }: Parts, peer: PeerId, label: string): number | undefined {
  if ([peer, network.overlay.peer].some(edge => network.withdrawals.hasLeft(edge, label))) return undefined
  const version = content.versions.find(label)
  return version === undefined || content.versions.isUnreachable(version.root) ? undefined : version.sequence
}

export function setProblems(
  { network, problems }: Pick<Parts, 'network' | 'problems'>,
  address: string,
  verdicts: ReadonlyMap<PeerId, Faults>,
  failingPath: Reachability['failingPath'],
): void {
  const { failing, isSlow, sites } = verdicts.get(network.overlay.peer) ?? noFaults
  const cause = `other edges get errors or no answers over ${failing.join(' and ')}`
  problems.set('probes', failing.length > 0 ? cause : undefined)
  problems.set('slow', isSlow ? 'other edges get slow answers' : undefined)
  const worksElsewhere = (label: string): boolean =>
    network.liveEdges().some(({ peer }) => !verdicts.get(peer)?.sites.includes(label))
  problems.setAll(
    'pages',
    sites.filter(worksElsewhere).map(site => {
      const path = failingPath(site)
      const what = path === undefined ? `${site} fails or is stale` : `the path ${path} of ${site} fails`
      return { subject: site, cause: `${what} at ${address}, unlike at other edges` }
    }),
  )
}

function logClosedPorts({ settings, log }: EdgeContext, ports: readonly CheckedPort[]): void {
  if (ports.length === 0) {
    log.info('other edges reach all ports of this edge again')
    return
  }
  const { httpPort, httpsPort } = publicPorts(settings)
  const numbers = { DNS: settings['dns.port'], HTTP: httpPort, HTTPS: httpsPort }
  const closed = ports.map(port => `${port} (port ${numbers[port]})`).join(', ')
  log.error(
    { closed, address: settings['edge.address'] },
    'other edges cannot reach this edge, so DNS does not list it: open the ports in the firewall and the router',
  )
}
