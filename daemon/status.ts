// What an edge says of itself at /inxt/status: nothing of clients, all of it cheap to read.

import type { EdgeProblem, EdgeStatus } from '../base/api/edge.ts'
import { realClock } from '../base/io/clock.ts'
import { startInterval } from '../base/io/interval.ts'
import { missingAddOns } from '../base/io/native-addon.ts'
import { programVersion } from '../base/io/version.ts'
import { formatCid } from '../content/dag/cid.ts'
import { siteBlocksMax } from '../content/replication/pinned-sites.ts'
import { siteFormat } from '../edge/sites/rule-files.ts'
import { zoneProblem } from '../resolver/owner-zones/explain-zone-problem.ts'
import type { ZoneStatus } from '../resolver/owner-zones/zone-entry.ts'
import type { ContentPart } from '../services/content/content-part.ts'
import type { EdgeContext } from '../services/edge-context.ts'
import type { Network } from '../services/live-network.ts'
import { ExpiringNames, searchEveryMs } from '../services/names/io/expiring-names.ts'
import { namesFrom } from '../services/names/standing-text.ts'
import { linksAllSites } from './dns/dnslink.ts'

export interface PartStatus {
  readonly rulesHeight: () => number
  readonly hasOldChain: () => boolean | undefined
  /** Returns undefined on an open network. */
  readonly changes: () => Pick<EdgeStatus['chain'], 'sequencer' | 'obstacle'> | undefined
  readonly closedPorts: () => readonly string[]
  readonly isExcluded: () => boolean
  readonly hasPartners: () => boolean
  readonly hasOutdatedPartner: () => boolean
  readonly problems: () => readonly EdgeProblem[]
  readonly backup: () => EdgeStatus['backup']
  readonly countries: () => EdgeStatus['countries']
  readonly sandbox: () => EdgeStatus['sandbox']
  readonly watched: () => Pick<EdgeStatus, 'ends' | 'disk'>
  readonly domains: () => EdgeStatus['domains']
  readonly zoneSync: () => EdgeStatus['zoneSync']
  readonly zones: () => readonly ZoneStatus[]
  readonly location: () => EdgeStatus['location']
  /** Undefined if HTTPS is off. */
  readonly certificates: (() => EdgeStatus['certificates']) | undefined
}

export function createStatus(
  edgeContext: EdgeContext,
  network: Network,
  content: ContentPart,
  parts: PartStatus,
): () => EdgeStatus {
  const startedAt = Math.round(realClock.now())
  const { follower, overlay } = network
  const expiring = watchExpiry(edgeContext, network)
  const rates = createRateMeter(edgeContext)
  const missing = missingAddOns()
  return () => {
    const { height, healthy, behindMs, endpoints, pace } = follower.status()
    const { blocks, bytes, pinnedBytes, bytesMax } = content.store.usage()
    const siteBytesMax = edgeContext.settings['content.siteBytesMax']
    return {
      peer: overlay.peer,
      address: edgeContext.settings['edge.address'],
      ipv6: edgeContext.settings['edge.ipv6'],
      ...programVersion(),
      startedAt,
      ...(parts.hasPartners() && { hasPartners: true }),
      ...(parts.hasOutdatedPartner() && { hasOutdatedPartner: true }),
      redisPort: edgeContext.settings['redis.port'],
      closedPorts: parts.closedPorts(),
      isExcluded: parts.isExcluded(),
      problems: parts.problems(),
      chain: {
        height,
        rulesHeight: parts.rulesHeight(),
        isOld: parts.hasOldChain(),
        namesFrom: namesFrom(edgeContext.settings, network.standing),
        ...parts.changes(),
        healthy: healthy && pace !== 'stalled' && !network.standing.missesEvents,
        behindMs: Number.isFinite(behindMs) ? Math.round(behindMs) : null,
        endpoints: endpoints.map(({ host, state, height }) => ({ host, state, height })),
      },
      names: follower.registry.nameCount(),
      backup: parts.backup(),
      sandbox: parts.sandbox(),
      countries: parts.countries(),
      location: parts.location(),
      missingAddOns: missing,
      linksAllSites: linksAllSites(edgeContext.settings),
      expiringNames: expiring.status(Date.now()),
      refused: follower.registry.rejectedEvents(),
      ...overlay.status(),
      frames: rates(),
      serving: network.readyEdges().map(({ address }) => address),
      content: {
        blocks,
        bytes,
        bytesMax,
        pinnedBytes,
        siteBytesMax,
        siteBlocksMax: siteBlocksMax(siteBytesMax),
        deniedSites: content.denied.sites().size,
        siteFormat,
        takesFreeNames: true,
        holds: content.pinnedSites.roots().complete.map(formatCid),
      },
      domains: parts.domains(),
      zoneSync: parts.zoneSync(),
      zones: zonesOf(parts.zones()),
      certificates: parts.certificates?.() ?? { held: 0, problems: [], letters: [] },
      ...parts.watched(),
      memoryBytes: process.memoryUsage.rss(),
      counts: edgeContext.meter.read(),
    }
  }
}

function watchExpiry({ log, stack }: EdgeContext, { follower }: Network): ExpiringNames {
  const names = new ExpiringNames(follower.registry)
  const search = (): Promise<void> => names.search(Date.now())
  const onError = (error: unknown): void => log.error({ err: error }, 'searching for expiring names failed')
  void search().catch(onError)
  stack.defer(startInterval(searchEveryMs, search, onError))
  return names
}

const problemsMax = 50

function zonesOf(zones: readonly ZoneStatus[]): EdgeStatus['zones'] {
  const problems = zones.flatMap(zone => {
    const what = zoneProblem(zone)
    return what === undefined ? [] : { site: zone.label, what }
  })
  const served = zones.filter(({ zone }) => zone !== undefined).length
  return { served, problems: problems.slice(0, problemsMax) }
}

const rateIntervalMs = 5000

/** Measures the frames per second of gossip and P-Grid, over the last whole interval. */
function createRateMeter({ meter, log, stack }: EdgeContext): () => EdgeStatus['frames'] {
  const read = () => {
    const counts = meter.read()
    const sum = (...names: string[]) => names.reduce((total, name) => total + (counts[name] ?? 0), 0)
    return {
      at: realClock.now(),
      sent: sum('overlay.frames.sent', 'overlay.streams.sent'),
      received: sum('overlay.frames.received', 'overlay.streams.received'),
    }
  }
  let before = read()
  let frames: EdgeStatus['frames'] = { sentPerS: 0, receivedPerS: 0 }
  const measure = async (): Promise<void> => {
    const now = read()
    const perS = (count: number): number => Math.round((10_000 * count) / (now.at - before.at)) / 10
    frames = { sentPerS: perS(now.sent - before.sent), receivedPerS: perS(now.received - before.received) }
    before = now
  }
  stack.defer(startInterval(rateIntervalMs, measure, err => log.error({ err }, 'counting frames failed')))
  return () => frames
}
