// The serving edges that the owner of a site admits (resolver/selection/edge-policy.ts), without those that have
// withdrawn from the site (overlay/health/withdrawals.ts).

import { LRUCache } from 'lru-cache'
import { poll } from '../../base/io/poll.ts'
import { memoizePair } from '../../base/memoize.ts'
import { splitVersionLabel } from '../../edge/sites/version-hosts.ts'
import type { EdgePolicy } from '../../resolver/selection/edge-policy.ts'
import { contentFor } from '../content/content-for.ts'
import type { ContentPart } from '../content/content-part.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { Network } from '../live-network.ts'
import type { Reputation } from '../reputation/reputation.ts'
import { createSitePolicies, type KnownPolicy, type SitePolicies } from './edge-policies.ts'
import { NamedEdges } from './named-edges.ts'
import { type EdgePrices, policyFilter } from './policy-filter.ts'
import { type Trust, TrustedPolicies } from './trusted-policies.ts'

/** Number of sites whose edges are cached. Each list takes 32 KiB with 4,096 edges. */
const sitesMax = 200

/** Returns the edges of a site by its label, or undefined if all edges serve it. */
export type AdmittedTo = (label: string) => readonly LiveEdge[] | undefined

export interface Admission extends Pick<Reputation, 'standings'>, Pick<Parts, 'countries'> {
  /** The edges that may run the programs of a site. Unlike `named`, they do not depend on probes of the site. */
  readonly admittedTo: AdmittedTo
  readonly named: NamedEdges
  readonly prices: EdgePrices
  readonly policies: Pick<SitePolicies, 'onRead' | 'isReading'>
  /** Returns the policy that was read last, with the site's trusted edges. It reads nothing. */
  readonly knownPolicy: (label: string) => KnownPolicy | undefined
  /** Undefined in a private network. */
  readonly trusted: TrustedPolicies | undefined
  /** Whether an `_edges` file, or an edge's withdrawal from the site, limits `admittedTo`. */
  readonly isRestricted: (label: string) => boolean
  /** Begins to read the `_edges` of the site's present version, unless it is known. */
  readonly readPolicy: (label: string) => void
  /** Waits up to a second until the `_edges` of the site's present version is read. */
  readonly awaitPolicy: (label: string) => Promise<void>
}

interface Parts {
  readonly network: Network
  readonly content: ContentPart
  readonly reputation: Pick<Reputation, 'standings'>
  readonly countries: () => ReadonlyMap<string, string>
}

export function openAdmission(
  context: EdgeContext,
  parts: Parts,
  prices: EdgePrices,
  trust: Trust | undefined,
): Admission {
  const { network, content, countries, reputation } = parts
  const hasInherited = (): boolean => (trust?.inheritedKeys().size ?? 0) > 0
  const policies = createSitePolicies(context, contentFor(context, content), hasInherited)
  const trusted = trust && new TrustedPolicies(trust, policies, network.registered)
  const filePolicyOf = (label: string): EdgePolicy | undefined => {
    const name = network.name(label)
    const root = name && network.rootOf(name)
    return name === undefined || root === undefined ? undefined : policies.policyOf(name.label, root)
  }
  /** DNS also asks for the label of a preview or an earlier version, which needs the edges of its site. */
  const policyOf = (label: string): EdgePolicy | undefined => {
    if (trusted === undefined) return filePolicyOf(label)
    if (network.name(label) !== undefined) return trusted.add(label, filePolicyOf(label))
    const site = splitVersionLabel(label)?.site
    return site === undefined ? undefined : trusted.add(site, undefined)
  }
  const admittedBy = createAdmission(network.liveEdges, countries, prices)
  const admittedTo: AdmittedTo = label => {
    const policy = policyOf(label)
    const admitted = policy && admittedBy(policy)
    if (!network.withdrawals.concerns(label)) return admitted
    const isCutOff = 2 * network.members().length <= network.registered().length
    return network.withdrawals.serving(label, admitted ?? network.liveEdges(), isCutOff)
  }
  const admission = policyFilter(countries, prices)
  return {
    admittedTo,
    standings: reputation.standings,
    countries,
    prices,
    policies,
    knownPolicy(label) {
      const known = policies.known(label)
      const policy = trusted?.add(label, known?.policy)
      return policy === undefined ? known : { root: known?.root ?? '', policy }
    },
    trusted,
    isRestricted: label => filePolicyOf(label) !== undefined || network.withdrawals.concerns(label),
    readPolicy: policyOf,
    named: new NamedEdges({
      ...network,
      liveEdges: network.readyEdges,
      preferred: () => network.outsiders.preferred(),
      standings: reputation.standings,
      policyOf,
      admission,
    }),
    async awaitPolicy(label) {
      policyOf(label)
      await poll({ withinMs: 1000, pauseMs: 10 }, async () => !policies.isReading(label))
    },
  }
}

/** The admitted edges are the same array until the edges, their countries or their prices change. */
export function createAdmission(
  liveEdges: () => readonly LiveEdge[],
  countries: () => ReadonlyMap<string, string>,
  prices?: EdgePrices,
): (policy: EdgePolicy) => readonly LiveEdge[] {
  const empty = () => new LRUCache<EdgePolicy, readonly LiveEdge[]>({ max: sitesMax })
  const currentFilter = policyFilter(countries, prices)
  const currentCache = memoizePair(currentFilter, liveEdges, empty)
  return policy => {
    const known = currentCache()
    const filter = currentFilter()
    const admitted = known.get(policy) ?? filter(policy, liveEdges())
    known.set(policy, admitted)
    return admitted
  }
}
