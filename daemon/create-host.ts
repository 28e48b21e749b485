// Implements the `Host` of services (services/host.ts) with the parts of a running edge.

import { join } from 'node:path'
import { unlessFault } from '../base/fault.ts'
import { realClock } from '../base/io/clock.ts'
import { freeBuffers } from '../base/io/free-memory.ts'
import { startInterval } from '../base/io/interval.ts'
import { realClockHistory } from '../base/io/real-clock-history.ts'
import { realRandom } from '../base/io/secure-random.ts'
import { openStateFile } from '../base/io/state-file.ts'
import { createClientLimits } from '../base/limits/client-limits.ts'
import { addressesOf, listenAddresses } from '../config/listen-addresses.ts'
import { distanceMs } from '../overlay/coordinates/coordinate.ts'
import { publicKeyOf } from '../overlay/peer-id.ts'
import { createVerify } from '../overlay/signature.ts'
import { networkIdOf } from '../registry-contract/deployment/contract-addresses.ts'
import { isPrivateNetwork } from '../registry-contract/deployment/known-chains.ts'
import { belongTogether } from '../registry-contract/names/rights.ts'
import { admittedByZone } from '../resolver/zone/admitted-edges.ts'
import type { Zone } from '../resolver/zone/zone.ts'
import { agreedLastChange } from '../services/access/agreed-calls.ts'
import { createGrantCheck } from '../services/access/check-grant.ts'
import type { SiteAccess } from '../services/access/site-access.ts'
import type { RestoredCopy } from '../services/backups/io/restored-copy.ts'
import {
  createSiteAdmission,
  type SiteAdmissionSources,
} from '../services/certificates/edge-authorization.ts'
import type { ChainPart } from '../services/chain/chain-part.ts'
import type { ContentPart } from '../services/content/content-part.ts'
import { providerOf } from '../services/content/find-providers.ts'
import type { ServiceContext } from '../services/edge-context.ts'
import type { EdgeEvents } from '../services/edge-events.ts'
import type { BaseHost, Host, HostedSites, Peer, Peers, RegisteredSites } from '../services/host.ts'
import { measureMemory } from '../services/io/free-memory.ts'
import type { Network } from '../services/live-network.ts'
import type { Health } from '../services/monitoring/io/health.ts'
import type { TeamPrivacy } from '../services/privacy/team-privacy.ts'
import { ProcessMemory } from '../services/process-memory.ts'
import type { Reputation } from '../services/reputation/reputation.ts'
import type { Admission } from '../services/selection/admitted-edges.ts'
import type { EdgeSelector } from '../services/selection/select-edges.ts'
import { SiteLogs } from '../services/site-logs.ts'
import type { Activity } from '../services/team/activity.ts'
import type { EdgeKeys, SiteTrust } from '../services/trust/site-trust.ts'
import { hostedContent } from './content/hosted-content.ts'

export interface BaseParts {
  readonly chain: ChainPart
  readonly copy: RestoredCopy
  readonly network: Network
  readonly access: SiteAccess
  readonly content: ContentPart
  readonly health: Health
  readonly reputation: Reputation
  readonly clients: EdgeSelector
  readonly statements: Host['statements']
  /** Returns the countries of edges, as far as they are plausible. */
  readonly countries: () => ReadonlyMap<string, string>
}

export interface HostParts
  extends Pick<Host, 'certificates' | 'origins' | 'siteRules' | 'tenures' | 'countryOfClient'> {
  readonly events: EdgeEvents
  readonly network: Network
  readonly access: SiteAccess
  readonly content: ContentPart
  readonly privacy: TeamPrivacy
  readonly activity: Activity | undefined
  readonly isUnpaid: HostedSites['isUnpaid']
  readonly isIsolated: HostedSites['isIsolated']
  readonly labelOf: HostedSites['labelOf']
  /** Returns the zones that DNS answers from. */
  readonly zones: () => readonly Zone[]
  readonly ownerZones: SiteAdmissionSources['zones']
  readonly admission: Pick<Admission, 'admittedTo' | 'policies' | 'isRestricted'>
  /** Undefined in a private network. */
  readonly trust: SiteTrust | undefined
}

export function createBaseHost(context: ServiceContext, parts: BaseParts): BaseHost {
  const { settings, folder, log, stack } = context
  const { chain, network } = parts
  return {
    ...context,
    addresses: { announced: addressesOf(settings), listening: listenAddresses(settings) },
    networkId: networkIdOf(chain.addresses),
    isPrivateNetwork: isPrivateNetwork(chain.addresses),
    memory: new ProcessMemory(realClock, measureMemory, context.limits, freeBuffers),
    clock: realClock,
    date: Date.now,
    clockHistory: realClockHistory,
    isClockRight: () => parts.health.isClockRight(),
    setProblem: (kind, findings) => parts.health.problems.setAll(kind, findings),
    diskFault: () => parts.health.problems.diskFault,
    mayBeTestRestore: () => parts.copy.isUnconfirmed,
    random: realRandom,
    every(intervalMs, what, task) {
      stack.defer(startInterval(intervalMs, task, err => log.error({ err }, `${what} failed`)))
    },
    openStateFile: (name, codec) =>
      openStateFile(join(folder, name), { ...codec, damage: context.damage }, log),
    registry: network.follower.registry,
    team: network.team,
    sites: registeredSites(network, chain),
    statements: parts.statements,
    peers: createPeers(parts),
    access: parts.access,
  }
}

export function createHost(base: BaseHost, parts: HostParts): Host {
  const limits = createClientLimits(realClock.now)
  return {
    ...base,
    sites: hostedSites(base, parts),
    content: hostedContent(base, parts),
    tenures: parts.tenures,
    publishers: {
      ...createGrantCheck(
        { access: parts.access, activity: parts.activity, rights: parts.privacy.content, now: Date.now },
        limits,
      ),
      untilMemory: base.memory.untilFree,
    },
    origins: parts.origins,
    siteRules: parts.siteRules,
    countryOfClient: parts.countryOfClient,
    certificates: parts.certificates,
  }
}

function registeredSites(network: Network, chain: ChainPart): RegisteredSites {
  return {
    ownerOf: label => network.name(label)?.owner,
    ownersOf: network.ownersOf,
    may: network.may,
    hasEverActed: network.hasEverActed,
    belongTogether(first, second) {
      const [one, other] = [network.name(first), network.name(second)]
      return one !== undefined && other !== undefined && belongTogether(network.team(), one, other)
    },
    rootOf(label) {
      const name = network.name(label)
      return name && network.rootOf(name)
    },
    lastChangeOf: agreedLastChange(chain.endpoints, chain.addresses, chain.changeBlocks),
    onChange: action => network.onChain(({ labels }) => action(labels)),
  }
}

function hostedSites({ settings, sites }: BaseHost, parts: HostParts): HostedSites {
  const { events, network, content, zones, trust } = parts
  const suffix = settings['edge.suffix']
  const isRegistered = (label: string): boolean => network.name(label) !== undefined
  const admitByZone = createSiteAdmission({ suffix, isRegistered, zones: parts.ownerZones })
  const among = (edges: readonly Peer[], keys: EdgeKeys | undefined): readonly Peer[] =>
    keys === undefined ? edges : edges.filter(({ peerKey }) => keys.has(peerKey))
  const admit = (label: string, edges: readonly Peer[]) =>
    admitByZone(label, among(edges, trust?.keysOf(label)))
  const edgesOf = (label: string) => admit(label, network.liveEdges())
  const inPolicy = (label: string, edges: readonly Peer[]): readonly Peer[] => {
    const admitted = parts.admission.admittedTo(label)
    return admitted === undefined ? edges : edges.filter(edge => admitted.includes(edge))
  }
  return {
    ...sites,
    labelOf: parts.labelOf,
    isUnpaid: parts.isUnpaid,
    isIsolated: parts.isIsolated,
    edgesOf,
    registeredEdgesOf: label => admit(label, network.registered()),
    trustedEdgesOf: label => inPolicy(label, edgesOf(label)),
    servingEdgesOf: label => inPolicy(label, admitByZone(label, network.liveEdges())),
    restrictsEdges: parts.admission.isRestricted,
    getBlock: (cid, root, signal) => content.blocks.get(cid, { root, ...(signal && { signal }) }),
    logs: new SiteLogs(),
    onZoneReplaced(action) {
      events.on('zone', (label, before) => {
        const wasAdmitted = before && admittedByZone(before, `${label}.${suffix}`)
        const trusted = among(network.liveEdges(), trust?.keysOf(label))
        action(
          label,
          trusted.filter(edge => wasAdmitted?.(edge) ?? true),
        )
      })
      trust?.onChange((labels, before) => {
        for (const label of labels) action(label, admitByZone(label, among(network.liveEdges(), before)))
      })
    },
    onPolicyReplaced: action => parts.admission.policies.onRead((_, isReplaced) => isReplaced && action()),
    zonesVersion: zones,
  }
}

function createPeers({ network, content, reputation, clients, countries }: BaseParts): Peers {
  const { overlay } = network
  const verify = createVerify()
  return {
    self: overlay.peer,
    live: network.liveEdges,
    members: network.members,
    departed: overlay.departed,
    registered: network.registered,
    onChange: network.onChange,
    nearest: network.nearest,
    responsibleFor: network.responsibleEdges,
    rttMs: (peer, client) =>
      client === undefined ? overlay.rttMs(peer) : clients.distanceMs(clients.areaOf(client), peer),
    rttBetweenMs(from, to) {
      if (from === to) return 0
      const [a, b] = [overlay.coordinateOf(from), overlay.coordinateOf(to)]
      return a && b && distanceMs(a.base.point, b.base.point)
    },
    storesValuesOf: (peer, label) => network.withdrawals.storesValuesOf(peer, label),
    hasFullDisk: peer => network.withdrawals.of(peer)?.hasFullDisk === true,
    countryOf: peer => countries().get(peer),
    scoreOf: peer => reputation.of(peer).score,
    isExcluded: peer => reputation.of(peer).excluded,
    draws: reputation.draws,
    channel: overlay.channel,
    sign: overlay.sign,
    verify(peer, bytes, signature) {
      return unlessFault(() => verify(publicKeyOf(peer), bytes, signature)) ?? false
    },
    seal: overlay.seal,
    open: overlay.openSealed,
    records: overlay.records,
    download: (from, cid, bytesMax, signal) =>
      content.gateway.get(providerOf(from, overlay.rttMs(from.peer)), { cid, root: cid, bytesMax, signal }),
  }
}
