// The one check of host names, below the suffix or in a domain: every name server of their zone (zone-path.ts), then
// each edge that DNS names (visit-host.ts). `inxt doctor` and `inxt domain check` share it.

import { edgeApi } from '../../base/api/edge.ts'
import { mayBeNamed } from '../../base/api/selection-reasons.ts'
import { atBrowserPorts } from '../../base/browser-ports.ts'
import { withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { isBehindNat } from '../../base/io/own-edge.ts'
import type { LookupResult } from '../../resolver/delegation/iterative-lookup.ts'
import { rcodes } from '../../resolver/wire/codes.ts'
import { readAdmittedLists } from '../edges/dwindling-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import type { CaaSet } from './caa.ts'
import { type CheckResult, notChecked } from './check-result.ts'
import type { Target } from './choose-hosts.ts'
import { doctorHint } from './edges.ts'
import { findForgottenServers } from './forgotten-servers.ts'
import { findFrontFault, hasNoFront } from './front-fault.ts'
import { asWarning, leavingUnknown, visitorsFail } from './verdict.ts'
import { offlineResult, usesLocalAuthority, type Visit, visitAtAllPorts } from './visit-host.ts'
import type { NameServerAddress, ZoneAnswers, ZonePath } from './zone-path.ts'

export interface HostCheckOptions {
  readonly suffix: string
  readonly edges: readonly NetworkEdge[]
  /** Addresses of the edges that are in DNS. */
  readonly serving: readonly string[]
  /** An edge that has answered. */
  readonly helper: EdgeEndpoint | undefined
  readonly path: ZonePath
  /** One site is checked, which should have a start page. */
  readonly needsPage: boolean
  /** The domain that the user asked about. The verdict is then about its visitors. */
  readonly namedDomain?: string | undefined
}

export const localHint =
  'The local authority issues only for the suffix. Set certificates.authority to an ACME directory on the servers.'

export const edgesMax = 8

/** A parent zone can delegate only to port 53. */
export const isPublicNetwork = (edges: readonly NetworkEdge[]): boolean =>
  edges.some(({ dnsPort }) => dnsPort === 53)

/** Collects the findings of one or more zones. */
export class HostCheck {
  readonly results: CheckResult[] = []
  readonly visits: Visit[] = []
  /** The CAA records that govern each zone with HTTPS. */
  readonly caa = new Map<string, CaaSet | undefined>()
  readonly #options: HostCheckOptions
  readonly #withoutFront = new Map<NetworkEdge, Promise<boolean>>()

  constructor(options: HostCheckOptions) {
    this.#options = options
  }

  /** `parent` is set if `servers` are the delegated ones. `recordsHint` says where an owner finds the records. */
  async checkZone(
    zone: string,
    targets: readonly Target[],
    servers: readonly NameServerAddress[],
    parent?: LookupResult,
    recordsHint?: string,
  ): Promise<ZoneAnswers> {
    const { path, edges, helper } = this.#options
    const ds = (parent?.kind === 'delegated' && parent.ds) || []
    const hosts = targets.map(({ host }) => host)
    const [answers, above] = await Promise.all([
      path.ask(zone, hosts, servers, ds, edges, recordsHint),
      parent && path.caaAbove(zone),
    ])
    this.results.push(...answers.withoutTcp)
    if (parent !== undefined) this.results.push(...(await findForgottenServers(zone, answers, edges, helper)))
    const visits = (
      await Promise.all(targets.map(target => this.#visit(target, answers, recordsHint)))
    ).flat()
    this.visits.push(...visits)
    const caa = answers.caa.length > 0 ? { owner: zone, records: answers.caa } : above
    if (parent !== undefined && visits.some(({ edge }) => edge.httpsPort !== 0)) this.caa.set(zone, caa)
    return answers
  }

  async #visit(target: Target, zone: ZoneAnswers, recordsHint?: string): Promise<Visit[]> {
    const { host, site, isGuess, isOffline } = target
    const { edges, serving, helper, needsPage, suffix, namedDomain } = this.#options
    const answers = zone.hosts.get(host) ?? []
    const named = answers.flatMap(({ addresses }) => addresses)
    const at = (addresses: readonly string[]) => edges.filter(({ address }) => addresses.includes(address))
    // Unpublishing a site is no fault of the network.
    if (isOffline && namedDomain === undefined) return []
    if (isOffline && named.length === 0) {
      const result = offlineResult(host)
      // If its records could not be read, the domain may be meant for mail only.
      this.results.push(isGuess ? leavingUnknown('readers', asWarning(result)) : result)
      return []
    }
    if (isGuess && at(named).length === 0) return []
    const call = { query: { name: site ? `${site}.${suffix}` : host }, timeoutMs: 2000 }
    const { candidates = [] } =
      (helper && (await callEdge(helper, edgeApi.why, call).catch(withoutFault))) ?? {}
    const willing = candidates.filter(mayBeNamed)
    const isRefused =
      willing.length === 0 && candidates.some(({ reason }) => reason === 'refused by its operator')
    if (isRefused && !needsPage) return []
    const denier = answers.find(({ rcode }) => rcode === rcodes.NXDOMAIN)
    const name = 'name servers'
    if (denier !== undefined) {
      const isEdgeAtFault = site !== undefined && at([denier.server]).length > 0
      const what = `the name server ${denier.server} says that ${host} does not exist`
      this.results.push(
        visitorsFail(name, what, (!isEdgeAtFault && recordsHint) || doctorHint(denier.server)),
      )
    } else if (zone.isServed && !answers.some(({ rcode }) => rcode === rcodes.NOERROR)) {
      const hint = site ? `\`inxt why ${site}\` gives the reason for each edge.` : doctorHint('the servers')
      this.results.push(visitorsFail(name, `DNS lists no edge for ${host}`, hint))
    }
    // The owner may have given the host to another server.
    const isWanted = at(named).length > 0 || (host.endsWith(`.${suffix}`) && (needsPage || !zone.isServed))
    if (!isWanted) return []
    const others = at(willing.map(({ address }) => address)).filter(edge => !named.includes(edge.address))
    // These serve the site. A domain may admit fewer edges, and only those have its certificate.
    const isLimited =
      others.length > 0 && !host.endsWith(`.${suffix}`) && (await readAdmittedLists(edges, host)).length > 0
    const chosen = [...at(named), ...(isLimited ? [] : others)]
    const visited = (chosen.length > 0 ? chosen : at(serving)).slice(0, edgesMax)
    const fronts = atBrowserPorts(edges)
    const visits = visited.map(async edge => {
      const front = isBehindNat(edge.address, edge.httpPort) ? edge : fronts[edges.indexOf(edge)]!
      const isPlain =
        !isPublicNetwork(edges) &&
        !`.${host}`.endsWith(`.${suffix}`) &&
        (await usesLocalAuthority(front.address, front.httpsPort))
      if (isPlain && namedDomain !== undefined)
        this.results.push(notChecked('certificate', `${namedDomain} was visited over HTTP`, localHint))
      const visit = await visitAtAllPorts(host, isPlain ? { ...front, httpsPort: 0 } : front)
      if (site === undefined || isPlain || !visit.page?.status) return visit
      if (!this.#withoutFront.has(edge)) this.#withoutFront.set(edge, hasNoFront(edge, front, suffix))
      if (await this.#withoutFront.get(edge)) return visit
      const fault = await findFrontFault(edge, front, site, suffix, host)
      return { ...visit, isStale: fault === 'stale' }
    })
    return Promise.all(visits)
  }
}
