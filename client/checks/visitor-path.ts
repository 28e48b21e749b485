// Takes the visitor's path to the suffix and to domains: DNS (zone-path.ts), then each edge that DNS names
// (visit-host.ts).

import { edgeApi, type RegisteredEdge } from '../../base/api/edge.ts'
import { atBrowserPorts } from '../../base/browser-ports.ts'
import { withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { isBehindNat } from '../../base/io/own-edge.ts'
import { isPublicName, isServerOfSuffix, pairHosts } from '../../base/name-server-pair.ts'
import { needsGlue } from '../../registry-contract/names/name-servers.ts'
import type { LookupResult } from '../../resolver/delegation/iterative-lookup.ts'
import { rcodes } from '../../resolver/wire/codes.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { caaObstacle, usualAuthority } from '../../resolver/zone/caa.ts'
import { askParent } from '../domains/ask-parent.ts'
import { type DomainState, readDomainStates } from '../domains/domain-states.ts'
import { readAdmittedLists } from '../edges/dwindling-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { type CheckResult, notChecked, ok, warning } from './check-result.ts'
import { type ChosenDomain, type ChosenHosts, onlySiteOf } from './choose-hosts.ts'
import {
  compareDelegation,
  type DelegationCheck,
  delegationResult,
  isResolvedInternally,
  parentAtEdges,
  type SuffixParent,
} from './delegation.ts'
import { doctorHint } from './edges.ts'
import { findFrontFault } from './front-fault.ts'
import { glueAdvice, glueChanges, staleAddresses } from './glue.ts'
import { affecting, asWarning, leavingUnknown, summarise, unknown, visitorsFail } from './verdict.ts'
import { checkPages, hasLocalIssuer, usesLocalAuthority, type Visit, visitHost } from './visit-host.ts'
import type { NameServerAddress, Viewpoint, ZoneAnswers, ZonePath } from './zone-path.ts'

export interface VisitorPathOptions {
  readonly suffix: string
  readonly edges: readonly NetworkEdge[]
  /** Addresses of the edges that are in DNS. */
  readonly serving: readonly string[]
  /** Addresses that are fit for new name servers. */
  readonly delegable: readonly string[]
  /** Replaces `compareDelegation` in an open network. */
  readonly compareOpen?:
    | ((parent: SuffixParent, registered: readonly RegisteredEdge[]) => Promise<DelegationCheck>)
    | undefined
  /** An edge that has answered. */
  readonly helper: EdgeEndpoint | undefined
  readonly viewpoint: Viewpoint
  readonly path: ZonePath
  /** One site is checked, which should have a start page. */
  readonly needsPage: boolean
  /** The domain that the user asked about. The verdict is then about its visitors. */
  readonly namedDomain?: string | undefined
}

/** A host, and the name of the site that it shows. */
type Target = { readonly host: string; readonly site?: string | undefined }

type CaaSet = { readonly owner: string; readonly records: readonly string[] }

const localHint =
  'The local authority issues only for the suffix. Set certificates.authority to an ACME directory on the servers.'

const edgesMax = 8
const hostsMax = 8
/** Reasons that still let DNS return an edge to other clients or at other times. */
const namedElsewhere = ['farther', 'takes turns', 'overloaded']

export class VisitorPath {
  readonly #options: VisitorPathOptions
  readonly #results: CheckResult[] = []
  /** Results that count only if this machine can use port 53. */
  readonly #zones: CheckResult[] = []
  #reachesDns = false
  #lacksIpv6 = false
  readonly #visits: Visit[] = []
  readonly #caa = new Map<string, CaaSet | undefined>()
  #registered: Promise<readonly RegisteredEdge[] | undefined> | undefined
  #delegation: DelegationCheck | undefined

  constructor(options: VisitorPathOptions) {
    this.#options = options
  }

  /** `parent` is undefined for a suffix that no zone can delegate. */
  async check(
    { sites, domains, domainCount }: ChosenHosts,
    parent: SuffixParent | undefined,
  ): Promise<{ checks: CheckResult[]; delegation: DelegationCheck | undefined }> {
    const { suffix, edges, needsPage, path } = this.#options
    await Promise.all([
      this.#checkSuffix(sites, parent),
      ...domains.map(domain =>
        this.#isPublic ? this.#checkDomain(domain, parent) : this.#checkAtEdges(domain, 'domains'),
      ),
    ])
    const visits = this.#visits.toSorted((a, b) =>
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
      : [...this.#caa].map(([zone, set]) =>
          set || path.reachesRoots
            ? checkCaa(set, zone === suffix, visits)
            : notChecked('CAA', 'this machine cannot reach the root servers'),
        )
    if (needsPage && visits.length === 0)
      pages.push(unknown('readers', 'page', 'not checked: DNS leads to no edge that this machine knows', ''))
    const all = [...this.#results, ...this.#zoneResults(), ...caa, ...certificates, ...pages]
    const named = (name: string): CheckResult[] => all.filter(result => result.name === name)
    const subjects = (name: string): string => listed(named(name).map(({ what }) => what))
    const edgeCount = new Set(visits.map(({ edge }) => edge.address)).size
    const hostCount = new Set(visits.map(({ host }) => host)).size
    const ofHosts = hostCount > 1 ? ` of ${subjects('page')}` : ''
    const sample = domainCount > domains.length ? ` (a sample of ${domainCount} domains)` : ''
    const ofDomains = this.#isPublic ? 'the parent zones list the edges' : 'the edges answer'
    const ofIpv6 = this.#lacksIpv6 ? ' (IPv6 not checked: this machine has none)' : ''
    const works = {
      delegation: named('delegation')[0]?.what ?? '',
      domains: `${ofDomains} for ${subjects('domains')}${sample}`,
      'added domains': `served, but not delegated to the edges: ${subjects('added domains')}`,
      'name servers': `all answer for ${subjects('name servers')}${ofIpv6}`,
      DNSSEC: `valid for ${subjects('DNSSEC')}`,
      CAA: 'no record forbids the certificates',
      certificate: `valid at each edge; the first expires at ${certificates.map(({ what }) => what).sort()[0]}`,
      page: `${edgeCount} of ${edges.length} edges send the start page${ofHosts}`,
    }
    const checks = Object.entries(works).flatMap(([name, text]) => summarise(name, named(name), text))
    return { checks, delegation: this.#delegation }
  }

  /** A parent zone can delegate only to port 53. */
  get #isPublic(): boolean {
    return this.#options.edges.some(({ dnsPort }) => dnsPort === 53)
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
    const { suffix, path, edges, needsPage } = this.#options
    const targets: Target[] = sites.map(site => ({ host: `${site}.${suffix}`, site }))
    if (!needsPage && suffix.includes('.')) targets.push({ host: suffix })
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
    const claim = await this.#confirmedClaim({ domain, claims }, servers)
    if (claim === undefined && domain === namedDomain) {
      const state = await this.#stateOf({ domain, claims })
      if (servers.length === 0 && isInParent(state)) return this.#checkAtEdges({ domain, claims }, name)
      if (state?.isLost && !(await this.#leadsHere(domain, parent)))
        return void this.#results.push(lostResult(domain, parent))
      return void this.#results.push(await this.#checkElsewhere(domain, parent, servers, hint))
    }
    // Its visitors may still be with another provider.
    if (claim === undefined) {
      if (claims.some(({ isAdded }) => isAdded))
        return this.#checkAtEdges({ domain, claims }, 'added domains', () =>
          this.#checkAdded({ domain, claims }, parent, hint),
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
        .slice(0, hostsMax)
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
    const targets = claim.site === undefined ? [] : [{ host: domain, site: claim.site }]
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
    this.#results.push(...answers.servers.filter(({ state }) => state !== 'ok'))
    if (this.#isPublic || domain === namedDomain) this.#results.push(await ifServed())
    // A handshake would make an edge order a certificate that no authority can validate yet.
    if (name === 'added domains' || (!needsPage && domain !== namedDomain)) return
    const site = onlySiteOf({ domain, claims })
    const targets = claims.some(one => one.site !== undefined) ? [{ host: domain, site }] : []
    await this.#checkZone(domain, targets, servers, undefined, hint)
  }

  /** Judges an added domain that the edges serve, although its parent does not list them. */
  async #checkAdded(chosen: ChosenDomain, parent: LookupResult, hint: string): Promise<CheckResult> {
    const { domain } = chosen
    const [state, leadsHere] = await Promise.all([this.#stateOf(chosen), this.#leadsHere(domain, parent)])
    const name = 'added domains'
    const isUndelegated = parent.kind !== 'delegated'
    if (isUndelegated && isInParent(state)) return ok('domains', domain)
    if (leadsHere) return ok(name, domain)
    if (state?.isLost) return lostResult(domain, parent)
    // No public zone can delegate an internal name.
    if (isUndelegated && !isPublicName(domain)) return ok(name, domain)
    return warning(name, `${domain} is not delegated to the edges: ${parentText(parent)}`, hint)
  }

  /** Whether the name servers of another provider, or the resolvers of a company, send its visitors to an edge. */
  async #leadsHere(domain: string, parent: LookupResult): Promise<boolean> {
    const { path, edges } = this.#options
    const own = edges.map(({ address }) => address)
    if (parent.kind !== 'delegated') return isResolvedInternally(domain, parent, own)
    const { hosts } = await path.ask(domain, [domain], await path.serversOf(parent, edges), [], edges)
    return hosts.get(domain)!.some(({ addresses }) => addresses.some(address => own.includes(address)))
  }

  async #stateOf({ domain, claims }: ChosenDomain): Promise<DomainState | undefined> {
    const { helper } = this.#options
    const owned = claims.map(({ owner }) => ({ name: domain, owner }))
    return (helper && (await readDomainStates([helper], owned).catch(withoutFault)))?.get(domain)
  }

  /** Another provider may serve the visitors, so they are known to fail only if none of its name servers answers. */
  async #checkElsewhere(
    domain: string,
    parent: LookupResult,
    servers: readonly { readonly host: string }[],
    hint: string,
  ): Promise<CheckResult> {
    const what = `${domain} is not delegated to the edges`
    if (servers.length === 0) return unknown('readers', 'domains', what, hint)
    const where = parentText(parent)
    return (await this.#isDead(domain, parent))
      ? visitorsFail('domains', `${what}, and no name server answers for it: ${where}`, hint)
      : unknown('readers', 'domains', `${what}: ${where}`, hint)
  }

  /** False if this machine may be unable to ask the name servers, such as those with only IPv6. */
  async #isDead(domain: string, parent: LookupResult): Promise<boolean> {
    const { path, edges } = this.#options
    if (!path.reachesRoots || parent.kind !== 'delegated') return false
    const servers = await path.serversOf(parent, edges)
    if (servers.some(({ address }) => !address.includes(':')))
      return !(await path.ask(domain, [], servers, [], edges)).isServed
    const lacking = await Promise.all(parent.hosts.slice(0, hostsMax).map(host => path.lacksAddress(host)))
    return lacking.every(Boolean)
  }

  /** Without a token among the name servers, only an edge knows whether they confirm a claim. */
  async #confirmedClaim({ domain, claims }: ChosenDomain, servers: readonly { readonly host: string }[]) {
    const { helper, suffix } = this.#options
    const labels = servers.flatMap(({ host }) => host.split('.'))
    const hasPair = servers.some(({ host }) => pairHosts(suffix).includes(host))
    const known = claims.find(({ token, isAdded }) => labels.includes(token) || (isAdded && hasPair))
    if (known !== undefined || helper === undefined || servers.length === 0) return known
    for (const claim of claims.filter(({ isAdded }) => isAdded || hasPair))
      if ((await askParent([helper], { domain, owner: claim.owner })).isDelegated) return claim
    return undefined
  }

  /** `recordsHint` says where the owner of a domain finds its records. */
  async #checkZone(
    zone: string,
    targets: readonly Target[],
    servers: readonly NameServerAddress[],
    parent: LookupResult | undefined,
    recordsHint?: string,
  ): Promise<void> {
    const { path, edges } = this.#options
    const ds = (parent?.kind === 'delegated' && parent.ds) || []
    const hosts = targets.map(({ host }) => host)
    const [answers, above] = await Promise.all([
      path.ask(zone, hosts, servers, ds, edges, recordsHint),
      parent && path.caaAbove(zone),
    ])
    this.#zones.push(...answers.servers, ...answers.dnssec)
    this.#reachesDns ||= answers.isServed
    this.#lacksIpv6 ||= answers.lacksIpv6
    const visits = (await Promise.all(targets.map(target => this.#visit(target, answers)))).flat()
    this.#visits.push(...visits)
    const caa = answers.caa.length > 0 ? { owner: zone, records: answers.caa } : above
    if (parent !== undefined && visits.some(({ edge }) => edge.httpsPort !== 0)) this.#caa.set(zone, caa)
  }

  async #visit({ host, site }: Target, zone: ZoneAnswers): Promise<Visit[]> {
    const { edges, serving, helper, needsPage, suffix } = this.#options
    const call = { query: { name: site ? `${site}.${suffix}` : host }, timeoutMs: 2000 }
    const { candidates = [] } =
      (helper && (await callEdge(helper, edgeApi.why, call).catch(withoutFault))) ?? {}
    const willing = candidates.filter(
      ({ isChosen, reason, share = 1 }) =>
        isChosen || namedElsewhere.includes(reason) || (share > 0 && share < 1),
    )
    const isRefused =
      willing.length === 0 && candidates.some(({ reason }) => reason === 'refused by its operator')
    if (isRefused && !needsPage) return []
    const answers = zone.hosts.get(host)!
    const named = answers.flatMap(({ addresses }) => addresses)
    const denier = answers.find(({ rcode }) => rcode === rcodes.NXDOMAIN)
    const name = 'name servers'
    if (denier !== undefined) {
      const what = `the name server ${denier.server} says that ${host} does not exist`
      this.#results.push(visitorsFail(name, what, doctorHint(denier.server)))
    } else if (zone.isServed && !answers.some(({ rcode }) => rcode === rcodes.NOERROR)) {
      const hint = site ? `\`inxt why ${site}\` gives the reason for each edge.` : doctorHint('the servers')
      this.#results.push(visitorsFail(name, `DNS lists no edge for ${host}`, hint))
    }
    const at = (addresses: readonly string[]) => edges.filter(({ address }) => addresses.includes(address))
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
        !this.#isPublic &&
        !`.${host}`.endsWith(`.${suffix}`) &&
        (await usesLocalAuthority(front.address, front.httpsPort))
      if (isPlain && host === this.#options.namedDomain)
        this.#results.push(notChecked('certificate', `${host} was visited over HTTP`, localHint))
      const visit = await visitHost(host, isPlain ? { ...front, httpsPort: 0 } : front)
      if (site === undefined || isPlain || !visit.page?.status) return visit
      const fault = await findFrontFault(edge, front, site, suffix, host)
      return { ...visit, isStale: fault === 'stale' }
    })
    return Promise.all(visits)
  }

  #edgesAsServers(): NameServerAddress[] {
    const { edges, serving } = this.#options
    const named = edges.filter(({ address }) => serving.includes(address))
    return (named.length > 0 ? named : edges)
      .slice(0, edgesMax)
      .map(({ address, dnsPort }) => ({ address, port: dnsPort }))
  }
}

/** A look-up sees no delegation of a subdomain whose parent is at the same edges. */
const isInParent = (state: DomainState | undefined): boolean =>
  state?.parent !== undefined && state.delegation === 'edges'

function parentText(parent: LookupResult): string {
  const hosts = parent.kind === 'delegated' ? parent.hosts.map(({ name }) => nameText(name).slice(0, -1)) : []
  return `its parent lists ${listed(hosts) || 'no name servers'}`
}

function lostResult(domain: string, parent: LookupResult): CheckResult {
  const what = `${domain} is no longer delegated to the edges: ${parentText(parent)}`
  const hint = `\`inxt domain show ${domain}\` prints the records for its registrar. If you moved it out, release it.`
  return visitorsFail('domains', what, hint)
}

/** Only warns, because visitors notice such a record only when a certificate expires. */
function checkCaa(caa: CaaSet | undefined, hasWildcards: boolean, visits: readonly Visit[]): CheckResult {
  const issuers = visits.flatMap(({ issuer }) => issuer ?? [])
  const isUsual = issuers.length === 0 || issuers.some(issuer => issuer.includes("Let's Encrypt"))
  const authority = isUsual ? usualAuthority : undefined
  for (const tag of hasWildcards ? (['issue', 'issuewild'] as const) : (['issue'] as const)) {
    const obstacle = caa && caaObstacle(caa.records, tag, authority)
    if (obstacle === undefined) continue
    const hint =
      authority === undefined
        ? `Add a record \`${tag}\` without parameters for the authority of the edges.`
        : `If the edges use that authority, add ${caa!.owner}. IN CAA 0 ${tag} "${authority}"`
    return warning('CAA', `the CAA records of ${caa!.owner} ${obstacle}`, hint)
  }
  return ok('CAA', '')
}

function listed(texts: readonly string[]): string {
  const all = [...new Set(texts)].sort()
  return all.length <= 2 ? all.join(' and ') : `${all[0]} and ${all.length - 1} more`
}
