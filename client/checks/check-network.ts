// Finds out whether visitors are served and changes can be made, for `inxt doctor` and `inxt status`.

import { asFault, type Fault, isFault } from '../../base/fault.ts'
import { isEdgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import { checkOpenDelegation } from '../delegation/check-open-delegation.ts'
import { type EdgeReport, edgeReports } from '../edges/status.ts'
import { isDevnet, type Network } from '../network/network-profile.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { frozenEndpoint, type Obstacle } from './chain-progress.ts'
import { type CheckResult, type Checks, notApplicable, notChecked, nothingFound } from './check-result.ts'
import { checkTargets } from './check-targets.ts'
import {
  type ChosenHosts,
  hostsOfDomain,
  hostsOfSite,
  noHosts,
  sampleHosts,
  suspectsIn,
  targetsOf,
} from './choose-hosts.ts'
import { type DelegationCheck, isDelegable } from './delegation.ts'
import { checkChanges, checkEdges, forPublisher, withoutRepairs } from './edges.ts'
import { checkKeyFolders } from './key-folders.ts'
import { agreedServing } from './named-edges.ts'
import { checkPrivacy } from './privacy.ts'
import { changesFail, unknown } from './verdict.ts'
import { VisitorPath } from './visitor-path.ts'
import { type Viewpoint, ZonePath } from './zone-path.ts'

export interface NetworkCheckOptions {
  readonly network: Network
  /** Open chain, or the Fault from opening it. Edges serve visitors without the chain. */
  readonly chain: OpenChain | Fault
  readonly viewpoint: Viewpoint
  /** By default, a sample of the sites is checked. */
  readonly site?: string | undefined
  /** Checks this domain instead of sites. */
  readonly domain?: string | undefined
  /** Visits only this host of `domain`. */
  readonly host?: string | undefined
  /** Set by a caller that shows the health of origins, records and services itself. */
  readonly skipsTargets?: boolean
  /** Checks only what the verdict needs: what the edges report, and one further site and domain. */
  readonly isBrief?: boolean
}

export interface NetworkCheck {
  readonly checks: readonly CheckResult[]
  readonly reports: readonly EdgeReport[]
  /** The sites that were visited, directly or at a domain. */
  readonly sites: readonly string[]
  /** Undefined if the suffix cannot be delegated, or no edge answers. */
  readonly delegation: DelegationCheck | undefined
}

/** Fault config/invalid for the address of a root server. */
export async function checkNetwork(options: NetworkCheckOptions): Promise<NetworkCheck> {
  const { network, chain, viewpoint, site, domain } = options
  const { suffix, edges } = network
  using path = new ZonePath(viewpoint)
  const reporting = reportsOf(network)
  const helping = reporting.then(reports => {
    const live = reports.filter(({ status }) => status !== undefined)
    return (live.find(({ edge, status }) => status!.serving.includes(edge.address)) ?? live[0])?.edge
  })
  const [reports, helper, parent, hosts, frozen] = await Promise.all([
    reporting,
    helping,
    isDelegable(suffix, edges) ? path.parentOfSuffix(suffix, helping) : undefined,
    reporting.then(reports => chooseHosts(options, reports)),
    reporting.then(reports =>
      isFault(chain)
        ? undefined
        : frozenEndpoint(
            chain,
            reports.flatMap(({ status }) => status ?? []),
          ).catch(asFault),
    ),
  ])
  const serving = reports.flatMap(({ status }) => status?.serving ?? [])
  const needsPage = site !== undefined
  const delegable = agreedServing(reports.map(({ status }) => status))
  const isPrivate = isEdgeUrls(network.rpc)
  const open = {
    suffix,
    chain: isFault(chain) ? undefined : chain,
    serving: delegable,
    roots: viewpoint.roots,
  }
  const chosen = isFault(hosts) ? withOnly(site) : hosts
  const reader = new VisitorPath({
    suffix,
    edges,
    serving,
    delegable,
    compareOpen: isPrivate
      ? undefined
      : (parent, registered) => checkOpenDelegation(parent, { ...open, registered }),
    helper,
    viewpoint,
    path,
    needsPage,
    skipsSuffix: options.isBrief && chosen.sites.length > 0,
    namedDomain: domain,
    namedHost: options.host,
  })
  const domains = chosen.domains.map(one => one.domain)
  const [{ checks, delegation }, targets] = await Promise.all([
    reader.check(chosen, parent),
    options.skipsTargets
      ? notApplicable
      : withChain(chain, 'health checks', chain => checkTargets({ ...options, chain, reports, domains })),
  ])
  const shown = chosen.domains.flatMap(one =>
    targetsOf(one, options.host).flatMap(({ site, isOffline }) => (!isOffline && site) || []),
  )
  const isWhole = site === undefined && domain === undefined
  // Every edge sums up the failing targets of all sites.
  const covered = ['origin', 'record', 'service'].filter(
    kind => !isWhole || targets.some(({ name }) => name === kind),
  )
  const ofEdges = checkEdges(
    reports,
    isDevnet(network),
    isWhole ? viewpoint.ownAddress : undefined,
    covered,
    site,
  )
  const changes = withEndpoint(checkChanges(reports, isPrivate), frozen)
  const checksTeam = isWhole && isPrivate && !options.isBrief
  const hint = 'Edges serve the names that they know. Changes wait until the chain answers.'
  const isCutOff = isFault(chain) && !(isPrivate && changes.state === 'failed')
  const advised = (one: CheckResult): CheckResult => {
    if (!isPrivate && !isDevnet(network)) return withoutRepairs(one, viewpoint.ownAddress)
    return isWhole || viewpoint.ownAddress !== undefined ? one : forPublisher(one)
  }
  return {
    checks: [
      // Edges do not tell everybody which sites are blocked.
      ...ofEdges.map(one =>
        one.name === 'restore' && !isWhole ? { ...one, state: 'warning' as const } : advised(one),
      ),
      ...targets,
      ...checkListing(hosts, isPrivate || domain !== undefined, site),
      ...checks.map(advised),
      isCutOff ? changesFail('chain', chain.message, hint) : advised(changes),
      ...(checksTeam ? await withChain(chain, 'privacy', checkPrivacy) : notApplicable),
      ...(checksTeam
        ? await withChain(chain, 'DNSSEC keys', one => checkKeyFolders(one, helper))
        : notApplicable),
    ],
    reports,
    sites: [...new Set([...chosen.sites, ...shown])],
    delegation,
  }
}

/** Makes a check that needs the chain. */
export async function withChain(
  chain: OpenChain | Fault,
  name: string,
  check: (chain: OpenChain) => Promise<Checks>,
): Promise<Checks> {
  return isFault(chain) ? [notChecked(name, 'it needs the chain')] : await check(chain)
}

/** `isNeeded` is false in an open network, whose sites belong to other people. */
function checkListing(hosts: ChosenHosts | Fault, isNeeded: boolean, site: string | undefined): Checks {
  if (isFault(hosts) && isNeeded)
    return [unknown('readers', 'sites', `could not be listed: ${hosts.message}`, hosts.hint)]
  if (!isFault(hosts) && !hosts.areDomainsUnknown) return nothingFound
  if (site === undefined) return notApplicable
  return [
    notChecked('domains', `the chain does not list those of ${site}`, '`inxt doctor DOMAIN` checks one.'),
  ]
}

/** A change also needs the endpoint of this command. `frozen` is a Fault if that could not be examined. */
function withEndpoint(changes: CheckResult, frozen: Obstacle | Fault | undefined): CheckResult {
  if (frozen === undefined) return changes
  if (!isFault(frozen)) return changesFail('chain', frozen.what, frozen.hint)
  return changes.state === 'ok' ? unknown('changes', 'chain', frozen.message, frozen.hint) : changes
}

const withOnly = (site: string | undefined): ChosenHosts => ({ ...noHosts, sites: site ? [site] : [] })

async function reportsOf({ edges }: Network): Promise<readonly EdgeReport[]> {
  const first = await edgeReports({ edges })
  const live = first.flatMap(({ edge, status }) => (status === undefined ? [] : edge))
  if (live.length === edges.length) return first
  // The others may have noticed the silent edge while it was awaited.
  const later = await edgeReports({ edges: live })
  return first.map(report => later.find(({ edge, status }) => edge === report.edge && status) ?? report)
}

async function chooseHosts(
  { chain, site, domain, host, isBrief }: NetworkCheckOptions,
  reports: readonly EdgeReport[],
): Promise<ChosenHosts | Fault> {
  if (isFault(chain)) return chain
  const suspects = suspectsIn(reports, chain.addresses.suffix)
  try {
    if (domain !== undefined) return await hostsOfDomain(chain, domain, host)
    if (site !== undefined) return await hostsOfSite(chain, site)
    return await sampleHosts(chain, suspects, isBrief ? 1 : undefined)
  } catch (error) {
    return asFault(error)
  }
}
