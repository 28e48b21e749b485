// The HTTP request pipeline: every step in order. It knows no sockets; io/server.ts calls it.
//
//   countRequests ─ finishResponse ─ handleFaults ─ validateRequest ─ acmeChallenge ───────────────┐
//   ┌───────────────────────────────────────────────────────────────────────────────────────────────┘
//   ├─ pageProbes ─ edgeHost: the edge's own address ── gateway ─ edgeRoutes ─ edgeHomepage
//   ├─ routesForSites: public state of the network, for pages ─ startPage: the suffix itself
//   ├─ tunnelledService: a machine behind a router, after siteRules
//   └─ previewLinks ─ versionHosts/cidHosts/findSite ─ answerAsHome ─ siteRules ─ earlierFiles ──────────────┐
//   ┌────────────────────────────────────────────────────────────────────────────────────────────────────────┘
//   └─ rulesAndSecurityHeaders ─ httpsRedirect ─ accessRules ─ functions ─ originForOtherMethods ─ allowedMethods ─
//      fileOrRedirect (or origin-pull.ts) ─ protectedFiles ─ chooseCompression ─ preconditions ─ serveRange ─ sendFile
//
// Each step sees the responses of all steps below it, so `finishResponse` and `handleFaults` handle every response.
// The coding is chosen before its ETag is compared, and preconditions are evaluated before ranges (RFC 9110 §13.2.2).
// Every request takes these steps. What they compute from a version of a site is kept (sites/site-versions.ts).

import type { Meter } from '../base/meter.ts'
import { joinSteps } from '../base/pipeline.ts'
import type { Content, Privacy, Routes, SecretsOf, SiteFunctions, Sites } from './dependencies.ts'
import { cidHosts, labelIn } from './gateway/cid-subdomains.ts'
import type { GatewayOptions } from './gateway/dags.ts'
import { gateway } from './gateway/gateway.ts'
import { accessRules } from './pipeline/access-rules.ts'
import { type AcmeChallenges, acmeChallenge } from './pipeline/acme-challenge.ts'
import { allowedMethods } from './pipeline/allowed-methods.ts'
import { chooseCompression } from './pipeline/choose-compression.ts'
import { countRequests } from './pipeline/count-requests.ts'
import { edgeHomepage } from './pipeline/edge-homepage.ts'
import { edgeHost, type Hosts } from './pipeline/edge-host.ts'
import { edgeRoutes } from './pipeline/edge-routes.ts'
import { fileOrRedirect } from './pipeline/file-or-redirect.ts'
import { allowedFiles, findSite } from './pipeline/find-site.ts'
import { finishResponse } from './pipeline/finish-response.ts'
import { answerByFunction, functions } from './pipeline/functions.ts'
import { handleFaults } from './pipeline/handle-faults.ts'
import { type HttpsRedirect, httpsRedirect } from './pipeline/https-redirect.ts'
import { isolateAccess, isolateOrigins } from './pipeline/isolated-previews.ts'
import { originForOtherMethods } from './pipeline/origin-for-other-methods.ts'
import { currentAccessRules, earlierFiles, versionHosts } from './pipeline/other-versions.ts'
import { ownRequests } from './pipeline/own-requests.ts'
import { pageProbes } from './pipeline/page-probes.ts'
import { preconditions } from './pipeline/preconditions.ts'
import { previewLinks } from './pipeline/preview-links.ts'
import { protectedFiles } from './pipeline/protected-files.ts'
import { belowSites, routesForSites } from './pipeline/public-routes.ts'
import { rulesAndSecurityHeaders, securityFieldsWith } from './pipeline/rules-and-security-headers.ts'
import { readPart, sendFile } from './pipeline/send-file.ts'
import { serveRange } from './pipeline/serve-range.ts'
import { findRules, siteRules } from './pipeline/site-rules.ts'
import { startPage } from './pipeline/start-page.ts'
import { type FindTunnelledService, tunnelledService } from './pipeline/tunnelled-service.ts'
import { fitPathsOnly, validateRequest } from './pipeline/validate-request.ts'
import type { Welcome } from './pipeline/welcome-page.ts'
import { withFailurePage } from './proxy/failure-page.ts'
import { type OriginPull, pullByName } from './proxy/origin-pull.ts'
import { answerAsHome } from './proxy/placement.ts'
import { limitPreviews } from './proxy/preview-origins.ts'
import type { IngressStep, RequestContext } from './request-context.ts'
import { AccessGuard, type CountryOf, type HasCertificate } from './rules/access-guard.ts'
import type { LimitMemory } from './rules/client-limits.ts'
import { canonicalHost, isIpAddress } from './semantics/host-and-port.ts'
import type { Answer, Handler, IngressResponse } from './semantics/message.ts'
import type { Variants } from './sites/compressed-variants.ts'
import { createRuleCache, type ProtectedRootOf } from './sites/rule-files.ts'
import { SiteVersions } from './sites/site-versions.ts'

export interface IngressOptions {
  /** Domain suffixes whose labels are sites, such as 'inxt'; at least one. */
  readonly suffixes: readonly [string, ...string[]]
  /** Names and addresses of the edge itself, without port; 'others' for every host that names no CID. */
  readonly ownHosts: readonly string[] | 'others'
  readonly sites: Sites
  /** Replaces the look-up of a host among `sites` and CIDs. */
  readonly findSite?: IngressStep
  readonly content: Content
  /** A caller that refuses content later passes its own, and clears it then. */
  readonly versions?: SiteVersions
  readonly routes: Routes
  /** Returns the dashboard of the suffix, if the network has one now. */
  readonly findDashboard?: (() => Handler | undefined) | undefined
  /** Returns the content of the start page. Only an open network has it. */
  readonly readWelcome?: (() => Promise<Welcome>) | undefined
  readonly gateway?: GatewayOptions
  readonly privacy?: Privacy
  /** Without it, a site with encrypted rule files is closed, or left to the edges. */
  readonly protectedRootOf?: ProtectedRootOf
  /** For sites whose rules name an HTTP origin; without it no origin is contacted. */
  readonly pull?: OriginPull | undefined
  readonly secretsOf?: SecretsOf | undefined
  /** Without it the files of functions are served as any other. */
  readonly functions?: SiteFunctions | undefined
  /**
   * `functions` passes requests on to an edge, which also answers whatever `_proxy.json` applies to. Only edges have
   * the secrets of a site, and learn of its purges.
   */
  readonly leavesProxyingToEdges?: boolean
  /** Without it, an access rule that names a country refuses everybody. */
  readonly countryOf?: CountryOf
  /** Budgets and bans of the access rules, shared with the pipelines of other threads. */
  readonly accessRates?: LimitMemory
  readonly findTunnelled?: FindTunnelledService | undefined
  readonly meter: Meter
  /** Responses to ACME HTTP-01 challenges. */
  readonly challenges?: AcmeChallenges
  /** Compressed files; without it files are sent uncompressed. */
  readonly variants?: Variants
  /** `max-age` of Strict-Transport-Security in responses over TLS; 0 (default) sends none. */
  readonly hstsS?: number
  /** Sites that want HTTPS only are redirected to this port. Without it, or with 0, they are served as they are. */
  readonly httpsPort?: number
  /** Without it, only sites that ask for HTTPS are redirected. */
  readonly httpsRedirect?: HttpsRedirect | undefined
  /** Whether domains outside the suffixes lack certificates, as with a local authority. */
  readonly hasPlainDomains?: boolean
  readonly hasCertificate?: HasCertificate
  /** Value of `X-Inxt-Edge`; printable ASCII. */
  readonly edgeName?: string
  /** Response for paths of the edge's own address that no route handles. */
  readonly homepage?: (context: RequestContext) => Promise<IngressResponse>
}

/** Throws Fault 'bytes/malformed' for an invalid suffix or own host. The result rejects only on bugs. */
export function createIngress(options: IngressOptions): Handler {
  const { sites, content, meter } = options
  const suffixes = options.suffixes.map(canonicalHost)
  const hosts = ownHosts(options, suffixes)
  // Load balancers and monitors use an address that the edge may not know. Names could be rebound, addresses cannot.
  const hasAddresses = options.ownHosts.length > 0
  const read = readPart(content)
  const securityFields = securityFieldsWith(options.hstsS ?? 0)
  const ruleCache = createRuleCache(content, () => meter.count('http.rulesIgnored'), options.protectedRootOf)
  const isByHash = (host: string): boolean => labelIn(host, suffixes)?.label.includes('--') === false
  const byFunction = options.leavesProxyingToEdges
    ? answerByFunction(options.functions!, suffixes)
    : undefined
  const atEdge = byFunction && ((context: RequestContext) => byFunction(context, ''))
  const versions = options.versions ?? new SiteVersions(content)
  const byName = pullByName(options.pull, { isByHash, suffixes, atEdge })
  const pull = withFailurePage(
    isolateOrigins(limitPreviews(byName, sites, ruleCache), sites),
    allowedFiles(sites, versions),
    content,
  )
  const { countryOf, httpsPort = 0, hasPlainDomains, hasCertificate, privacy } = options
  const httpsPortOf = (host: string): number =>
    hasPlainDomains && !suffixes.some(suffix => host.endsWith(`.${suffix}`)) ? 0 : httpsPort
  const isTeam = (): boolean => privacy?.isTeam() === true
  const guard = new AccessGuard(
    {
      secretsOf: options.secretsOf,
      countryOf,
      isByHash,
      isTeam,
      httpsPortOf,
      hasCertificate,
      pull: byName,
    },
    options.accessRates,
  )
  const access = accessRules(guard, httpsPort, atEdge)
  const rulesOf = findRules(sites, isByHash)
  const ownRules = siteRules(rulesOf, guard)
  const upgrade = httpsRedirect(options.httpsRedirect, guard.limits)
  const tunnelRules: IngressStep = (context, next) => upgrade(context, secure => ownRules(secure, next))
  const otherHosts = options.findSite ?? cidHosts(options.gateway ?? {}, suffixes, findSite(sites, suffixes))
  const ownChain = joinSteps<RequestContext, Answer>(
    [fitPathsOnly(), gateway(content, suffixes[0]!, options.gateway), edgeRoutes(options.routes, hosts)],
    options.homepage ?? edgeHomepage(suffixes[0]!),
  )
  const run = joinSteps<RequestContext, Answer>(
    [
      countRequests(meter),
      finishResponse(options.edgeName),
      handleFaults(),
      validateRequest(),
      ownRequests(),
      acmeChallenge(options.challenges ?? (async () => undefined)),
      pageProbes(),
      edgeHost({ has: host => hosts.has(host) || (hasAddresses && isIpAddress(host)) }, ownChain),
      belowSites(edgeRoutes(routesForSites(options.routes), { has: () => false })),
      startPage(suffixes, options.routes, options.findDashboard, options.readWelcome),
      tunnelledService(options.findTunnelled, suffixes[0]!, tunnelRules),
      previewLinks(options.privacy, sites, suffixes, guard),
      versionHosts(sites, suffixes, currentAccessRules(sites, ruleCache, access), otherHosts),
      answerAsHome(options.functions),
      ownRules,
      earlierFiles({ sites, content, ruleCache, functions: options.functions }),
      rulesAndSecurityHeaders(content, ruleCache, securityFields, isByHash),
      upgrade,
      isolateAccess(access, sites),
      functions(options.functions, isByHash, suffixes, rulesOf),
      originForOtherMethods(pull),
      allowedMethods(),
      fileOrRedirect(sites, versions, allowedFiles(sites, versions), securityFields, pull),
      protectedFiles(rulesOf, guard, options.functions),
      chooseCompression(content, options.variants),
      preconditions(),
      serveRange(read),
    ],
    sendFile(read),
  )
  const ingress: Handler = request => run({ request })
  options.functions?.connect(ingress)
  return ingress
}

function ownHosts({ ownHosts: hosts }: IngressOptions, suffixes: readonly string[]): Hosts {
  if (hosts === 'others') return { has: host => labelIn(host, suffixes) === undefined }
  return new Set(hosts.map(canonicalHost))
}
