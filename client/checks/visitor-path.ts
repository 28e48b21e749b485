// Takes the visitor's path from the parent zones of the suffix and of domains to their hosts (check-hosts.ts), and
// sums it up in one line for each step.

import { edgeApi, type RegisteredEdge } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { isServerOfSuffix } from '../../base/name-server-pair.ts'
import { needsGlue } from '../../registry-contract/names/name-servers.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { checkCaa } from './caa.ts'
import { edgesMax, HostCheck, type HostCheckOptions, isPublicNetwork, localHint } from './check-hosts.ts'
import { type CheckResult, notChecked, ok, warning } from './check-result.ts'
import { type ChosenDomain, type ChosenHosts, type Target, targetsOf } from './choose-hosts.ts'
import {
  compareDelegation,
  type DelegationCheck,
  delegationResult,
  isResolvedInternally,
  parentAtEdges,
  type SuffixParent,
} from './delegation.ts'
import { DomainParent, isInParent, lostResult, nameServersMax, parentText } from './domain-parent.ts'
import { glueAdvice, glueChanges, staleAddresses } from './glue.ts'
import { affecting, asWarning, leavingUnknown, listed, summarise, unknown, visitorsFail } from './verdict.ts'
import { checkPages, hasLocalIssuer, sentText } from './visit-host.ts'
import type { NameServerAddress, Viewpoint } from './zone-path.ts'

export interface VisitorPathOptions extends HostCheckOptions {
  /** Addresses that are fit for new name servers. */
  readonly delegable: readonly string[]
  /** Replaces `compareDelegation` in an open network. */
  readonly compareOpen?:
    | ((parent: SuffixParent, registered: readonly RegisteredEdge[]) => Promise<DelegationCheck>)
    | undefined
  readonly viewpoint: Viewpoint
  readonly skipsSuffix?: boolean | undefined
  /** The host below `namedDomain` that the user asked about. */
  readonly namedHost?: string | undefined
}

export class VisitorPath {
  readonly #options: VisitorPathOptions
  readonly #results: CheckResult[] = []
  /** Results that count only if this machine can use port 53. */
  readonly #zones: CheckResult[] = []
  #reachesDns = false
  #lacksIpv6 = false
  readonly #hosts: HostCheck
  readonly #parents: DomainParent
  #registered: Promise<readonly RegisteredEdge[] | undefined> | undefined
  #delegation: DelegationCheck | undefined

  constructor(options: VisitorPathOptions) {
    this.#options = options
    this.#hosts = new HostCheck(options)
    this.#parents = new DomainParent(options)
  }

  /** `parent` is undefined for a suffix that no zone can delegate. */
  async check(
    { sites, domains, domainCount }: ChosenHosts,
    parent: SuffixParent | undefined,
  ): Promise<{ checks: CheckResult[]; delegation: DelegationCheck | undefined }> {
    const { suffix, edges, needsPage, path, namedHost } = this.#options
    await Promise.all([
      this.#checkSuffix(sites, parent),
      ...domains.map(domain =>
        isPublicNetwork(edges) ? this.#checkDomain(domain, parent) : this.#checkAtEdges(domain, 'domains'),
      ),
    ])
    const visits = this.#hosts.visits.toSorted((a, b) =>
      `${a.host} ${a.edge.address}`.localeCompare(`${b.host} ${b.edge.address}`),
    )
    const pages = checkPages(visits, host => needsPage && host.endsWith(`.${suffix}`))
    const isLocal = visits.some(hasLocalIssuer)
    const certificates = visits.flatMap(({ certificate, issuer }) => {
      if (certificate === undefined) return []
      return isLocal && issuer === undefined ? { ...certificate, hint: localHint } : certificate
    })
    const caa = isLocal
      ? []
      : [...this.#hosts.caa].map(([zone, set]) =>
          set || path.reachesRoots
            ? checkCaa(zone, set, zone === suffix, visits)
            : notChecked('CAA', 'this machine cannot reach the root servers'),
        )
    if ((needsPage || namedHost !== undefined) && visits.length === 0)
      pages.push(unknown('readers', 'page', 'not checked: DNS returns no address of a known edge', ''))
    const all = [
      ...this.#results,
      ...this.#hosts.results,
      ...this.#zoneResults(),
      ...caa,
      ...certificates,
      ...pages,
    ]
    const named = (name: string): CheckResult[] => all.filter(result => result.name === name)
    const subjects = (name: string): string => listed(named(name).map(({ what }) => what))
    const secured = listed(visits.flatMap(({ host, certificate }) => (certificate ? host : [])))
    const [expiry] = certificates.map(({ what }) => what).sort()
    const sample = domainCount > domains.length ? ` (a sample of ${domainCount} domains)` : ''
    const ofDomains = isPublicNetwork(edges) ? 'the parent zones list the edges' : 'the edges answer'
    const ofIpv6 = this.#lacksIpv6 ? ' (IPv6 not checked: this machine has none)' : ''
    const works = {
      delegation: named('delegation')[0]?.what ?? '',
      domains: `${ofDomains} for ${subjects('domains')}${sample}`,
      'added domains': `served, but not delegated to the edges: ${subjects('added domains')}`,
      'name servers': `all answer for ${subjects('name servers')}${ofIpv6}`,
      DNSSEC: `valid for ${subjects('DNSSEC')}`,
      CAA: `no record forbids the certificates of ${subjects('CAA')}`,
      certificate: `valid for ${secured} at each edge; the first expires at ${expiry}`,
      page: sentText(visits, edges),
    }
    const checks = Object.entries(works).flatMap(([name, text]) => summarise(name, named(name), text))
    return { checks, delegation: this.#delegation }
  }

  #zoneResults(): CheckResult[] {
    const { path, helper, viewpoint } = this.#options
    const isTrusted = path.reachesRoots || helper === undefined || viewpoint.ownAddress !== undefined
    if (this.#reachesDns || isTrusted || this.#zones.length === 0) return this.#zones
    const what = 'this machine cannot reach any name server, not even the root servers'
    const hint = 'Its network may block port 53. Run this command elsewhere.'
    return [unknown('readers', 'name servers', what, hint)]
  }

  async #checkSuffix(sites: readonly string[], parent: SuffixParent | undefined): Promise<void> {
    const { suffix, path, edges, needsPage, namedDomain, skipsSuffix } = this.#options
    const targets: Target[] = sites.map(site => ({ host: `${site}.${suffix}`, site }))
    if (!needsPage && namedDomain === undefined && !skipsSuffix && suffix.includes('.'))
      targets.push({ host: suffix })
    const [servers, registered] = await Promise.all([
      parent?.kind === 'delegated' ? path.serversOf(parent, edges) : this.#edgesAsServers(),
      parent && this.#registeredEdges(),
    ])
    const result = parent && registered && (await this.#checkDelegation(parent, registered))
    if (parent !== undefined)
      this.#results.push(
        result ?? unknown('readers', 'delegation', 'not checked: the list of edges is missing', ''),
      )
    // A handshake would make an edge order a certificate that no authority can validate.
    if (result?.state === 'failed') return
    await this.#checkZone(suffix, targets, servers, parent)
  }

  #registeredEdges(): Promise<readonly RegisteredEdge[] | undefined> {
    const { helper } = this.#options
    const ask = async () => {
      const found = helper && (await callEdge(helper, edgeApi.edges, { timeoutMs: 3000 }).catch(withoutFault))
      return found?.edges.length ? found.edges : undefined
    }
    return (this.#registered ??= ask())
  }

  async #checkDelegation(parent: SuffixParent, registered: readonly RegisteredEdge[]): Promise<CheckResult> {
    const { suffix, edges, delegable, compareOpen } = this.#options
    this.#delegation =
      (await compareOpen?.(parent, registered)) ?? compareDelegation(suffix, registered, parent, delegable)
    const result = delegationResult(suffix, this.#delegation)
    if (this.#delegation.unclear !== undefined)
      return unknown('readers', result.name, result.what, result.hint)
    if (result.state !== 'failed') return result
    const addresses = edges.map(({ address }) => address)
    if (!(await isResolvedInternally(suffix, parent, addresses))) return affecting('readers', result)
    return { ...asWarning(result), what: `${result.what}, but the resolver of this machine finds them` }
  }

  async #checkDomain({ domain, claims }: ChosenDomain, ofSuffix: SuffixParent | undefined): Promise<void> {
    const { path, helper, edges, suffix, namedDomain } = this.#options
    const name = 'domains'
    const parent = await path.parentOf(domain, Promise.resolve(helper))
    const hint = `\`inxt domain show ${domain}\` prints the records for its registrar.`
    if (parent.kind === 'unclear') {
      const what = `the parent zone of ${domain} could not be read: ${parent.why}`
      return void this.#results.push(unknown('readers', name, what, 'Run this command again later.'))
    }
    const delegated = parent.kind === 'delegated' ? parent.hosts : []
    const servers = delegated.map(host => ({ ...host, host: nameText(host.name).slice(0, -1) }))
    const claim = await this.#parents.confirmedClaim({ domain, claims }, servers)
    if (claim === undefined && domain === namedDomain) {
      const state = await this.#parents.stateOf({ domain, claims })
      if (servers.length === 0 && isInParent(state)) return this.#checkAtEdges({ domain, claims }, name)
      if (state?.isLost && !(await this.#parents.leadsHere(domain, parent)))
        return void this.#results.push(lostResult(domain, parent))
      return void this.#results.push(await this.#parents.checkElsewhere(domain, parent, servers, hint))
    }
    // Its visitors may still be with another provider.
    if (claim === undefined) {
      if (claims.some(({ isAdded }) => isAdded))
        return this.#checkAtEdges({ domain, claims }, 'added domains', () =>
          this.#parents.checkAdded({ domain, claims }, parent, hint),
        )
      const where = servers.length === 0 ? '' : `: ${parentText(parent)}`
      return void this.#results.push(warning(name, `${domain} is not delegated to the edges${where}`, hint))
    }
    const registered = (await this.#registeredEdges()) ?? []
    // The check of the delegation reports the glue of this zone.
    const above = ofSuffix && parentAtEdges(suffix, registered, ofSuffix)
    const glue = glueChanges({ name: domain, token: claim.token }, servers, registered, suffix)
      .filter(change => change.domain !== above?.domain)
      .filter(change => change.domain === domain || staleAddresses(change, registered).length > 0)
    this.#results.push(
      glue.length === 0
        ? ok(name, domain)
        : warning(
            name,
            `the name servers of ${domain} differ from the edges`,
            glue.map(glueAdvice).join('\n'),
          ),
    )
    const isOfSuffix = ({ host }: { readonly host: string }): boolean => isServerOfSuffix(host, suffix)
    const isEdge = (address: string): boolean => registered.some(edge => edge.addresses.includes(address))
    // Wrong glue of another domain is reported above, with the registrar that can correct it.
    const hosts = servers.map(server =>
      isOfSuffix(server) && (!needsGlue(domain, server) || above?.domain === domain)
        ? { ...server, addresses: server.addresses.filter(isEdge) }
        : server,
    )
    const [addresses] = await Promise.all([
      path.serversOf(parent.kind === 'delegated' ? { ...parent, hosts } : parent, edges),
      ...servers
        .filter(server => !isOfSuffix(server))
        .slice(0, nameServersMax)
        .map(async server => {
          if (!(await path.lacksAddress(server))) return
          const what = `no address of ${server.host}, a name server of ${domain}, is found`
          this.#zones.push(warning('name servers', what, 'Correct or remove it at the registrar.'))
        }),
    ])
    if (addresses.length === 0 && servers.every(isOfSuffix)) {
      const what = `resolvers find no address of the name servers below ${suffix}`
      return void this.#zones.push(
        visitorsFail('name servers', what, `Correct the delegation of ${suffix} first.`),
      )
    }
    const targets = targetsOf({ domain, claims: [claim] }, this.#options.namedHost)
    await this.#checkZone(domain, targets, addresses, parent, hint)
  }

  /** Asks the edges at their own ports for a domain that no delegation leads to. `name` is that of the check. */
  async #checkAtEdges(
    { domain, claims }: ChosenDomain,
    name: string,
    ifServed = async (): Promise<CheckResult> => ok(name, domain),
  ): Promise<void> {
    const { path, edges, needsPage, namedDomain } = this.#options
    const hint = `\`inxt domain show ${domain}\` says what is missing.`
    const servers = this.#edgesAsServers()
    const answers = await path.ask(domain, [], servers, [], edges)
    this.#reachesDns ||= answers.isServed
    if (answers.isSilent) {
      const result = notChecked(name, `no edge answers queries for ${domain}`)
      return void this.#zones.push(domain === namedDomain ? leavingUnknown('readers', result) : result)
    }
    if (!answers.isServed) {
      // Unless the user asks about the domain, its visitors may still be with another provider.
      const result = domain === namedDomain ? visitorsFail : warning
      return void this.#zones.push(result(name, `the edges refuse to answer for ${domain}`, hint))
    }
    this.#results.push(...answers.servers.filter(({ state }) => state !== 'ok'), ...answers.withoutTcp)
    if (isPublicNetwork(edges) || domain === namedDomain) this.#results.push(await ifServed())
    // A handshake would make an edge order a certificate that no authority can validate yet.
    if (name === 'added domains' || (!needsPage && domain !== namedDomain)) return
    const targets = targetsOf({ domain, claims }, this.#options.namedHost)
    await this.#checkZone(domain, targets, servers, undefined, hint)
  }

  async #checkZone(...what: Parameters<HostCheck['checkZone']>): Promise<void> {
    const { servers, dnssec, isServed, lacksIpv6 } = await this.#hosts.checkZone(...what)
    this.#zones.push(...servers, ...dnssec)
    this.#reachesDns ||= isServed
    this.#lacksIpv6 ||= lacksIpv6
  }

  #edgesAsServers(): NameServerAddress[] {
    const { edges, serving } = this.#options
    const named = edges.filter(({ address }) => serving.includes(address))
    return (named.length > 0 ? named : edges)
      .slice(0, edgesMax)
      .map(({ address, dnsPort }) => ({ address, port: dnsPort }))
  }
}
