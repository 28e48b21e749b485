// The certificates of an edge: from a local authority, or from a public one that all edges use together.
//
//   handshake → certificate manager → one edge (by rendezvous hashing) orders → it shares the certificate, encrypted
//                                       └ the challenge is a record in the P-Grid, so any edge can answer it
//                                         (a DNS-01 challenge is sent to the name servers)
//
// Authorities count certificates by name, so one edge orders for all. Only edges that DNS may name for a host order its
// certificate, answer challenges and get the key: each of them could pass the challenge and get a certificate of its
// own (docs/operating/certificates.md).

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { EdgeStatus } from '../../../base/api/edge.ts'
import { openOnce } from '../../../base/concurrency/open-once.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { realClockHistory } from '../../../base/io/real-clock-history.ts'
import type { CertificateManager } from '../../../edge/acme/certificate-manager.ts'
import { faultOfLocalRoot } from '../../../edge/io/tls/check-local-root.ts'
import type { Certificates } from '../../../edge/tls/certificate-source.ts'
import type { PeerId } from '../../../overlay/peer-id.ts'
import type { Zone } from '../../../resolver/zone/zone.ts'
import type { Domains } from '../../domains/domains.ts'
import type { Proposal, SwitchedHost } from '../../domains/switched-hosts.ts'
import { isTestDomain, testSuffix } from '../../domains/test-domains.ts'
import type { EdgeContext } from '../../edge-context.ts'
import type { End } from '../../health/warnings.ts'
import type { LiveEdge } from '../../live-edges.ts'
import type { Network } from '../../live-network.ts'
import type { CidSubdomains } from '../../publish/roots-with-subdomain.ts'
import { awaitChallenge } from '../await-challenge.ts'
import { awaitZone } from '../await-zone.ts'
import { CertificateExchange } from '../certificate-exchange.ts'
import type { SharingOptions } from '../certificate-sharing.ts'
import type { ChallengeTable } from '../challenge-table.ts'
import { createKeyAuthorization, labelBelow } from '../edge-authorization.ts'
import { HostRules, type HostRulesOptions } from '../host-rules.ts'
import { watchKeyHolders } from '../key-holders.ts'
import { openDnsChallenges } from '../open-dns-challenges.ts'
import { HostPreparation } from '../prepare-hosts.ts'
import type { PartnerOrders } from './certificate-issuer.ts'
import type { ExposedKeys } from './exposed-keys.ts'
import { copyFirstCertificates } from './first-certificates.ts'
import { localRootEnds } from './local-root-end.ts'
import { openCertificateOffers } from './open-certificate-offers.ts'

export interface CertificateSources {
  readonly isPrivate: boolean
  readonly servesTestDomains?: boolean
  readonly mayBeTestRestore: () => boolean
  readonly challenges: ChallengeTable
  readonly partners?: PartnerOrders | undefined
  readonly domains: Domains
  /** Returns the addresses of the edges that have a tunnel to a host, or mirror it for a partner. */
  readonly carriersOf: (host: string) => readonly string[]
  /** Returns the edges that DNS names for a host now. */
  readonly namedFor: (host: string) => readonly LiveEdge[]
  readonly subdomains: CidSubdomains | undefined
  /** Returns the zones that DNS answers from. */
  readonly zones: () => readonly Zone[]
  readonly switchedHosts: (proposal: Proposal) => Promise<readonly SwitchedHost[]>
  /** Whether the owner's zone for a host is not served yet. */
  readonly isPending: (host: string) => boolean
  readonly trustedKeysOf: HostRulesOptions['trustedKeysOf']
  readonly awaitAdmission: SharingOptions['awaitAdmission']
  /** Whether this edge is still fetching the records of a host's domain, or the version of its site. */
  readonly isZoneLoading: (host: string) => boolean
  /** Whether this edge is still fetching its zones after a start. */
  readonly lacksZones: () => boolean
  /** Whether an edge has sent wrong data. */
  readonly isExcluded: (peer: PeerId) => boolean
}

/** Returns undefined if there is no authority. Faults: config/invalid, config/unreadable. */
export async function openCertificates(
  context: EdgeContext,
  network: Network,
  sources: CertificateSources,
): Promise<CertificatePart | undefined> {
  const { settings } = context
  const { domains, subdomains, zones, carriersOf } = sources
  const suffix = settings['edge.suffix']
  const hasContent = (label: string): boolean => {
    const name = network.name(label)
    return name !== undefined && network.rootOf(name) !== undefined
  }
  switch (settings['certificates.authority']) {
    case 'none':
      if (settings['http.tlsPort'] === 0) return undefined
      throw new Fault('config/invalid', 'http.tlsPort is set, and certificates.authority is none', {
        hint: 'Set certificates.authority to a URL or to local, or http.tlsPort to 0.',
      })
    case 'local':
      return openLocal(
        context,
        sources.servesTestDomains ? [suffix, testSuffix] : [suffix],
        host =>
          host === suffix ||
          (sources.servesTestDomains && isTestDomain(host) && domains.labelOf(host) !== undefined) ||
          carriersOf(host).length > 0 ||
          // Visitors of a site that is offline get a page that says so.
          network.name(labelBelow(suffix, host) ?? '') !== undefined ||
          subdomains?.isHost(host) === true,
      )
    default: {
      const { isPrivate } = sources
      const usesWildcards = settings['certificates.wildcards'] === 'on'
      const rules = new HostRules({
        suffix,
        isPrivate,
        usesWildcards,
        carriersOf,
        hasContent,
        domains,
        subdomains,
        zones,
        trustedKeysOf: sources.trustedKeysOf,
      })
      return openAuthority(context, network, rules, sources)
    }
  }
}

/** The local authority is created for the first handshake, because its library takes memory. */
function openLocal(
  { settings, folder, log }: EdgeContext,
  suffixes: readonly string[],
  serves: (host: string) => boolean,
): CertificatePart {
  const rootFolder = settings['certificates.localFolder'] || join(folder, 'authority')
  const load = () => import('../../../edge/io/tls/local-authority.ts')
  // An edge that has created a root has visitors, who should not wait for the library. A handshake reports failures.
  if (existsSync(join(folder, 'authority', 'local-authority.pem'))) load().catch(() => {})
  const open = openOnce(async (): Promise<Certificates> => {
    const { openLocalAuthority } = await load()
    return openLocalAuthority({
      folder: rootFolder,
      log,
      suffixes,
      ownNames: [settings['edge.address']],
      clock: realClock,
      clockHistory: realClockHistory,
      serves,
    })
  }, realClock.now)
  return {
    find: async name => {
      if (name !== undefined && !serves(name)) return undefined
      const authority = await open().catch(error => {
        // The problem `certificate` reports it once for all handshakes.
        if (!isFault(error, 'state/broken')) throw error
      })
      return authority?.find(name)
    },
    isTrusted: () => false,
    challengeText: async () => undefined,
    pendingChallenges: async () => [],
    ends: () => localRootEnds(rootFolder, Date.now()),
    rootFault: () => faultOfLocalRoot(rootFolder),
    lacking: () => [],
    accountRefusals: () => [],
    status: () => ({ held: 0, problems: [], letters: [] }),
  }
}

export interface CertificatePart extends Certificates {
  /** Whether this edge has a certificate of an ACME authority for the host. Orders nothing. */
  isTrusted(host: string): boolean
  /** Returns the text at `/.well-known/acme-challenge/<token>` of a host (RFC 8555 §8.3). */
  challengeText(host: string, token: string): Promise<string | undefined>
  /** Returns the key authorizations of this network's orders for a host. */
  pendingChallenges(host: string): Promise<readonly string[]>
  status(): EdgeStatus['certificates']
  ends(): End[]
  /** Returns the damage to the files of a local authority. */
  rootFault?(): Fault | undefined
  /** Returns the hosts whose first certificate cannot be obtained. */
  lacking(): string[]
  /** Returns the answers of the authorities that refuse the account of this edge. */
  accountRefusals(): string[]
  /** Absent with a local authority, whose keys never leave their server. */
  readonly exposedKeys?: ExposedKeys
  /** Absent with a local authority, which issues nothing for domains. */
  readonly preparation?: HostPreparation
  /** Whether this edge is new in a private network, and is still copying its certificates. */
  readonly isCopying?: (() => boolean) | undefined
}

/** Longer than a handshake waits, and shorter than the response timeout. */
const shareWaitMs = 25_000
const problemsMax = 50
/** Time for the other edges to learn of a new host, because the authority may send its challenge to any of them. */
const aheadDelayMs = 5000

async function openAuthority(
  context: EdgeContext,
  network: Network,
  rules: HostRules,
  {
    domains,
    challenges,
    isPending,
    isZoneLoading,
    lacksZones,
    isExcluded,
    awaitAdmission,
    isPrivate,
    mayBeTestRestore,
    namedFor,
    partners,
    switchedHosts,
  }: CertificateSources,
): Promise<CertificatePart> {
  const { CertificateIssuer } = await import('./certificate-issuer.ts')
  const seal = {
    seal: (text: Uint8Array, about: string) => network.overlay.seal(network.overlay.peer, text, about),
    open: network.overlay.openSealed,
  }
  const { settings, meter, log } = context
  const { overlay } = network
  const edgesOf = (host: string): readonly LiveEdge[] =>
    rules.hasCertificate(host) ? network.liveEdges().filter(edge => rules.admits(host, edge)) : []
  const holderOf = watchKeyHolders(network, { isPrivate, isExcluded, now: realClock.now })
  const mayHold = (host: string, peer: PeerId): boolean => {
    const edge = rules.hasCertificate(host) ? holderOf(peer) : undefined
    return edge !== undefined && rules.admits(host, edge)
  }
  const isServed = (host: string): boolean => mayHold(host, overlay.peer)
  const sharing: SharingOptions = {
    date: Date.now,
    meter,
    mayHave: (host, peer) => !isPending(host) && mayHold(host, peer),
    awaitAdmission,
    async find(host) {
      await exposedKeys.beforeSharing(host)
      return issuer.share(host, manager, shareWaitMs)
    },
    get perHourMax() {
      // Each edge of a team gets every certificate.
      return settings['certificates.sharesPerPeerPerHour'] + (isPrivate ? manager.all().length : 0)
    },
  }
  let exchange: CertificateExchange | undefined
  const requestFrom = (edge: LiveEdge, host: string) => exchange!.request(edge, host)
  const isExpected = (host: string): boolean => rules.isExpected(host)
  const dnsChallenges = openDnsChallenges(context, network, domains, {
    table: challenges,
    mayOrder: createKeyAuthorization(edgesOf, isPending),
    isExpected,
  })
  const issuer = new CertificateIssuer({
    context,
    network,
    seal,
    requestFrom,
    edgesOf,
    namedFor,
    isPrivate,
    handicap() {
      if (network.self() === undefined) return 'DNS does not list the edge that was asked to order'
      const isFull = (peer: PeerId): boolean => network.withdrawals.of(peer)?.hasFullDisk === true
      // A disk counts as full before writes fail. If all do, one edge must still order for the rest.
      if (!isFull(overlay.peer) || network.liveEdges().every(({ peer }) => isFull(peer))) return undefined
      return `the disk of the edge ${settings['edge.address']} is full or cannot be written`
    },
    mayBeTestRestore,
    dnsChallenges,
    isExpected,
    partners,
  })
  const awaitedOf = (names: readonly string[]): string[] =>
    rules.certificatesFor(names.flatMap(domains.delegatedHostsOf)).filter(host => !manager.holds(host))
  let isCopying: (() => boolean) | undefined
  let offer: ReturnType<typeof openCertificateOffers> | undefined
  const manager: CertificateManager = await issuer.account.manage({
    isServed,
    isOfPartner: host => partners?.isMirrored(host) === true,
    obtain: (host, old, begin) => issuer.obtain(host, old, begin),
    // On an open network, strangers choose the hosts, and could use up the orders of this edge.
    hostsToOrderAhead() {
      if (isCopying?.() !== false || lacksZones()) return []
      const awaited = awaitedOf(domains.confirmed().map(({ claim }) => claim.name))
      return awaited.filter(host => !isPending(host) && issuer.rankedPeers(host)[0] === overlay.peer)
    },
    isIssuedElsewhere: host => issuer.isIssuedElsewhere(host),
    hasLostEdge: host => issuer.hasLostEdge(host),
    challenge: host => issuer.tlsChallenge(host),
    onRemoved: host => issuer.withdraw(host),
    onStored: certificate => offer?.([certificate]),
    onCheck: () => offer?.(manager.inUse()),
  })
  const exposedKeys: ExposedKeys = await issuer.account.openExposedKeys(manager)
  // Requests of other edges may start orders, so they are accepted only now.
  const { sharing: transfers } = (exchange = new CertificateExchange(overlay, sharing, log))
  const adopt = (host: string, edge: LiveEdge) => manager.adopt(host, () => issuer.fetchFrom(edge, host))
  const hostsFor = (peer: PeerId): string[] =>
    manager.inUse().flatMap(({ host }) => (sharing.mayHave(host, peer) ? host : []))
  // On an open network, a key reaches only the edges that have visitors for it.
  offer = isPrivate
    ? openCertificateOffers(overlay, log, {
        edgesOf: host => (isPending(host) ? [] : edgesOf(host)),
        accept: adopt,
      })
    : undefined
  const isNew = !network.registered().some(({ peer }) => peer === overlay.peer)
  if (isPrivate) {
    isCopying = copyFirstCertificates(context, network, { hostsFor, adopt, lacksZones })
    domains.readAwaitedHostsFrom(domain => awaitedOf([domain]))
    let cancelCheck: (() => void) | undefined
    const checkSoon = (): void => {
      cancelCheck ??= realClock.after(aheadDelayMs, () => {
        cancelCheck = undefined
        manager.reconcile()
      })
    }
    for (const onChange of [domains.onLabelsChange, domains.onDelegationChange, network.onChain])
      onChange(checkSoon)
    context.stack.defer(() => cancelCheck?.())
  }
  const caaNames = () => issuer.account.caaNames()
  return {
    exposedKeys,
    isCopying: isNew ? isCopying : undefined,
    preparation: new HostPreparation({
      network,
      log,
      isPrivate,
      domains,
      switchedHosts,
      rules,
      manager,
      authority: settings['certificates.authority'],
      caaNames,
    }),
    find: awaitZone(
      name => manager.find(name),
      isZoneLoading,
      () => settings['certificates.handshakeWaitMs'],
    ),
    isTrusted: host => manager.holds(host),
    challenge: name => manager.challenge(name),
    challengeText: awaitChallenge(async (host, token) =>
      isServed(host) ? issuer.httpChallenge(host, token) : undefined,
    ),
    pendingChallenges: host => issuer.pendingChallenges(host),
    status: () => ({
      held: manager.counts().certificates,
      problems: manager.problems(problemsMax),
      letters: transfers.shared(),
    }),
    lacking: () => manager.lacking(),
    accountRefusals: () => issuer.account.refusals(),
    // A renewal begins when about a third of the validity is left.
    ends: () =>
      manager.inUse().map(({ host, notBefore, notAfter }) => ({
        name: host,
        endsAt: notAfter,
        isNear: notAfter - Date.now() < (notAfter - notBefore) / 6,
      })),
  }
}
