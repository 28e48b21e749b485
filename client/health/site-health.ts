// What the visitors of each site get, for `inxt sites` and the dashboard.

import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { allSites, healthRoot } from '../../registry-contract/signed/upload-grant.ts'
import { healthApi, type TargetHealth } from '../../services/health/api/health.ts'
import { type Signer, signedGrant } from '../access/signed-grant.ts'
import { findRefusals, needsAttention } from '../edges/refused-sites.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import { ownSites } from '../names/own-sites.ts'
import { type SignedRequest, withWallet } from '../operations/signed-request.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { findCachedSites } from './cached-sites.ts'
import type { HealthWay } from './read-health.ts'
import { judgeSites, type SiteHealth } from './site-state.ts'

export interface SitesHealth {
  /** Sites that have a problem, the worst first. All other sites of the signer are live. */
  readonly sites: readonly SiteHealth[]
  /** Origins, records, services and applications that the signer may see, failing ones first. */
  readonly targets: readonly TargetHealth[]
}

/** Each edge counts only the errors of its own visitors. */
const edgesMax = 16
const timeoutMs = 3000
/** Longer than the expected clock skew. */
const grantMs = 10 * 60_000

/** Says what the visitors of the signer's sites get. Faults: access/denied, net/*, edge/failed, chain/*, wallet/*. */
export function readSitesHealth(request: SignedRequest): Promise<SitesHealth> {
  return withWallet(request, (chain, wallet) => sitesHealthOn(chain, wallet, request.network.edges))
}

/** As `readSitesHealth`, on an open chain. */
export async function sitesHealthOn(
  chain: OpenChain,
  wallet: Signer & { readonly address: string },
  edges: readonly EdgeEndpoint[],
): Promise<SitesHealth> {
  const channel = await PrivateEdges.open(chain)
  const { edge, ...found } = await surveyHealth({ wallet, ...channel.wayTo(edges) })
  const { targets } = found
  const withoutOrigin = targets.filter(({ kind, affectsVisitors }) => kind === 'origin' && affectsVisitors)
  const cachedSites = await findCachedSites(
    chain,
    edge,
    withoutOrigin.flatMap(({ site }) => site ?? []),
  )
  return {
    sites: judgeSites({ ...found, cachedSites, unpaid: await unpaidSites(chain, wallet.address) }),
    targets,
  }
}

async function unpaidSites(chain: OpenChain, address: string): Promise<SiteHealth[]> {
  if (chain.addresses.contracts.EdgePayments === undefined) return []
  const sites = (await ownSites(chain, address).catch(withoutFault))?.map(({ name }) => name) ?? []
  return (await findRefusals(chain, sites)).filter(needsAttention).map(({ site, isTotal, what, hint }) => ({
    site,
    state: isTotal ? 'failing' : 'degraded',
    reason: `${what}. ${hint}`,
  }))
}

/** Asks the edges at once, and returns one that has answered. Faults of the first edge if none answers. */
export async function surveyHealth({ wallet, edges, holder }: HealthWay) {
  const terms = { name: allSites, root: healthRoot, untilAt: Date.now() + grantMs, holder }
  const authorization = await signedGrant(wallet, terms)
  const faults: unknown[] = []
  const ask = (edge: EdgeEndpoint) =>
    callEdge(edge, healthApi.list, { query: {}, authorization, timeoutMs }).then(
      answer => ({ ...answer, edge }),
      error => {
        if (!isFault(error)) throw error
        faults.push(error)
        return []
      },
    )
  const answers = (await Promise.all(edges.slice(0, edgesMax).map(ask))).flat()
  if (answers[0] === undefined) {
    throw faults[0] ?? new Fault('net/unreachable', 'no edge of this network is known')
  }
  // An edge that has just started lacks targets or their results.
  const targets = new Map<string, TargetHealth>()
  for (const one of answers.flatMap(answer => answer.targets))
    if (!targets.has(one.id) || targets.get(one.id)!.isPending) targets.set(one.id, one)
  const rank = ({ state }: TargetHealth): number => ['failing', 'not-checked', 'healthy'].indexOf(state)
  const failures = answers.flatMap(({ siteFailures = [] }) => siteFailures)
  failures.sort((a, b) => Number(a.isLasting) - Number(b.isLasting))
  return {
    siteFailures: [...new Map(failures.map(one => [one.site, one])).values()],
    targets: [...targets.values()].sort((a, b) => rank(a) - rank(b)),
    failingSites: [...new Set(answers.flatMap(({ failingSites = [] }) => failingSites))],
    edge: answers[0].edge,
  }
}
