// Connects the origins of the live versions to the health checks of an edge.

import { LRUCache } from 'lru-cache'
import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { rendezvous } from '../../base/rendezvous-hash.ts'
import type { OriginState } from '../../edge/proxy/origin-state.ts'
import type { RuleCache } from '../../edge/sites/rule-files.ts'
import type { Domains } from '../../services/domains/domains.ts'
import { ownEdge } from '../../services/domains/zone-secrets.ts'
import { type HealthChecks, observersMax } from '../../services/health/health-checks.ts'
import { originTargets } from '../../services/health/origin-targets.ts'
import { SiteTargets } from '../../services/health/site-targets.ts'
import type { Host, Service } from '../../services/host.ts'
import type { SiteTrust } from '../../services/trust/site-trust.ts'
import { originServers } from '../http/origins.ts'

export interface OriginParts {
  readonly services: Service
  readonly rules: RuleCache
  readonly state: OriginState
  readonly domains: Pick<Domains, 'sitesByDomain' | 'onLabelsChange'>
  readonly versions: { labelsOf(...roots: string[]): string[] }
  /** Undefined in a private network. */
  readonly trust: Pick<SiteTrust, 'listOf' | 'labelsTrusting'> | undefined
}

const loadMs = 30_000
/** An edge of an open network follows a site for this long after its owner has asked. */
const askedMs = 600_000
const askedMax = 1000
const storedMs = 10_000
const triedAtOnceMax = 32

export function checkOrigins(host: Host, checks: HealthChecks, parts: OriginParts) {
  const { settings, sites, peers, clock, isPrivateNetwork } = host
  const { application: openApplication, connectTunnel, siteSecrets } = parts.services
  const servers = {
    ...originServers(host, host.origins, { openApplication, connectTunnel }),
    secretsOf: siteSecrets?.of,
  }
  const hostsOf = createHostFinder(parts.domains, settings['edge.suffix'])
  const asked = new LRUCache<string, true>({ max: askedMax, ttl: askedMs })
  let stored = { labels: [] as string[], at: Number.NEGATIVE_INFINITY }
  const storedSites = async (): Promise<string[]> => {
    if (clock.now() >= stored.at + storedMs) {
      const held = parts.versions.labelsOf(...(await host.content.publishedRoots()))
      const trusting = parts.trust?.labelsTrusting(ownEdge(host).peerKey!) ?? []
      stored = { labels: [...held, ...trusting], at: clock.now() }
    }
    return [...stored.labels, ...asked.keys()]
  }
  const observersOf = (label: string, root: string): readonly string[] => {
    const able = sites.trustedEdgesOf(label).map(({ peer }) => peer)
    // The edges that store a version may all be untrusted, and then cannot read its origins.
    if (isPrivateNetwork || parts.trust?.listOf(label) !== undefined)
      return rendezvous(label, able, observersMax)
    // No edge of an open network reads the rules of all sites.
    const holders = peers.responsibleFor(root, Math.min(observersMax, settings['content.replicas']))
    return holders.map(({ peer }) => peer).filter(peer => able.includes(peer))
  }
  const targets = new SiteTargets(host, {
    // A test restore must not disturb the origins of its original.
    labels: () =>
      host.mayBeTestRestore() ? [] : isPrivateNetwork ? SiteTargets.allSites(host) : storedSites(),
    async load(label, root) {
      const tenure = host.tenures.keyOf(label)
      return originTargets(await parts.rules.load(root, AbortSignal.timeout(loadMs), label), {
        label,
        tenure,
        clock,
        hasDefaultCheck: isPrivateNetwork && settings['origin.defaultCheck'] !== 'off',
        checksOwnChoice:
          isPrivateNetwork && sites.trustedEdgesOf(label).some(({ peer }) => peer === peers.self),
        observers: () => observersOf(label, root),
        hosts: () => hostsOf(label),
        notesOf: ({ id }) => parts.state.of(tenure, id).health,
        servers,
      })
    },
  })
  checks.add(() => targets.targets())
  return {
    /** Brings the origins of a site up to date. */
    update(label: string): Promise<void> {
      asked.set(label, true)
      return targets.update(label)
    },
    /** Checks each origin server once from this edge, and returns those that fail. */
    async tryAll() {
      const isOwn = (label: string) => sites.trustedEdgesOf(label).some(({ peer }) => peer === peers.self)
      const labels = isPrivateNetwork ? SiteTargets.allSites(host).filter(isOwn) : []
      await mapConcurrently(labels, triedAtOnceMax, label => targets.update(label))
      const servers = targets
        .targets()
        .filter(({ about }) => isOwn(about.site!) && /^https?:/.test(about.target))
      const found = await mapConcurrently(servers, triedAtOnceMax, async ({ about, probe }) => {
        const result = await probe({ hasPassed: false })
        return result?.state === 'failing'
          ? { site: about.site, target: about.target, reason: result.reason }
          : []
      })
      return found.flat()
    },
  }
}

/** A server usually knows the owner's domain, and may not know the host below the suffix, so that comes last. */
export function createHostFinder(
  domains: OriginParts['domains'],
  suffix: string,
): (label: string) => string[] {
  let byLabel: Map<string | undefined, (readonly [string, string | undefined])[]> | undefined
  domains.onLabelsChange(() => {
    byLabel = undefined
  })
  return label => {
    byLabel ??= Map.groupBy(
      [...domains.sitesByDomain()].flatMap(([domain, { label, byHost }]) =>
        byHost ? [...byHost] : [domain, `www.${domain}`].map(host => [host, label] as const),
      ),
      ([, site]) => site,
    )
    const own = (byLabel.get(label) ?? []).map(([host]) => host.replace(/^\*/, 'inxt-health-check'))
    return [...own.sort((a, b) => a.length - b.length || (a < b ? -1 : 1)), `${label}.${suffix}`]
  }
}
