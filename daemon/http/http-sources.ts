// The parts of an edge that its HTTP side uses.

import type { EdgeStatus } from '../../base/api/edge.ts'
import type { Routes } from '../../edge/dependencies.ts'
import type { GatewayOptions } from '../../edge/gateway/dags.ts'
import type { OriginRules } from '../../edge/io/origin/origin-rules.ts'
import type { StreamHandler } from '../../edge/io/serve-stream.ts'
import type { HttpWorkers } from '../../edge/io/workers/http-workers.ts'
import type { Welcome } from '../../edge/pipeline/welcome-page.ts'
import type { OriginState } from '../../edge/proxy/origin-state.ts'
import type { RuleCache } from '../../edge/sites/rule-files.ts'
import type { ChangeBlocks } from '../../registry-contract/io/change-blocks.ts'
import type { SiteAccess } from '../../services/access/site-access.ts'
import type { CertificatePart } from '../../services/certificates/io/certificates.ts'
import type { ContentPart } from '../../services/content/content-part.ts'
import type { Domains } from '../../services/domains/domains.ts'
import type { PaymentPart } from '../../services/early-parts.ts'
import type { Service } from '../../services/host.ts'
import type { Network } from '../../services/live-network.ts'
import type { Health } from '../../services/monitoring/io/health.ts'
import type { Watch } from '../../services/monitoring/io/watch.ts'
import type { SeesDetails } from '../../services/monitoring/status-secret.ts'
import type { Standby } from '../../services/partners/standby.ts'
import type { TeamPrivacy } from '../../services/privacy/team-privacy.ts'
import type { CidSubdomains } from '../../services/publish/roots-with-subdomain.ts'
import type { UploadsOptions } from '../../services/publish/upload-routes.ts'
import type { RuleStore } from '../../services/rules/rules.ts'
import type { SiteLogs } from '../../services/site-logs.ts'
import type { Tenures } from '../../services/tenures.ts'
import type { Countries } from '../../services/usage/io/country-database.ts'
import type { HashVisitor } from '../../services/usage/io/visitor-key.ts'
import type { EdgeGeography } from '../../services/usage/usage-route.ts'
import type { VersionsPart } from '../content/open-kept-versions.ts'
import type { EdgeGateway } from '../gateway/edge-gateway.ts'
import type { Allowance } from '../io/watch-allowance.ts'
import type { Reachability } from '../reachability/io/check-other-edges.ts'

export interface HttpSources {
  readonly edge: EdgeSources
  readonly sites: SiteSources
  readonly api: ApiSources
  readonly traffic: TrafficSources
}

/** The parts that sites and the API both use. */
interface EdgeSources {
  readonly network: Network
  readonly content: ContentPart
  readonly services: Service
  readonly workers: HttpWorkers
  readonly health: Pick<Health, 'guard' | 'setHttp3'>
  readonly privacy: TeamPrivacy
  readonly tenures: Tenures
  /** Undefined turns HTTPS off. */
  readonly certificates: CertificatePart | undefined
  /** The gateway for ENS and IPFS sites, at hosts outside the network. */
  readonly gateway: EdgeGateway | undefined
}

/** The parts that decide what a host serves. */
interface SiteSources {
  readonly domains: Pick<Domains, 'labelOf' | 'sitesByDomain' | 'onLabelsChange'>
  /** The copies that this edge serves for partners. An open network has none. */
  readonly mirrors: Standby['hosting'] | undefined
  /** Content that is served under a host for each CID. Undefined turns that off. */
  readonly subdomains: CidSubdomains | undefined
  readonly otherVersions: VersionsPart
  readonly payments: PaymentPart
  readonly siteRules: RuleStore
  readonly origins: OriginRules
  /** Starts the health checks of origins, whose results the workers share through `state`. */
  readonly checkOrigins: (rules: RuleCache, state: OriginState) => void
}

/** The parts behind the edge's own API. */
interface ApiSources {
  readonly isPrivateNetwork: boolean
  readonly access: SiteAccess
  readonly status: () => EdgeStatus
  readonly hasLocalSecret: SeesDetails
  readonly changeBlocks: ChangeBlocks
  readonly preview: UploadsOptions['preview']
  readonly logs: SiteLogs
  readonly geography: EdgeGeography
  readonly allowance: Allowance
  /** Further routes of the edge's own interface, by the name of their part. */
  readonly routes: Readonly<Record<string, Routes | undefined>>
  /** Signs blocks for other edges. */
  readonly sign: GatewayOptions['sign'] & {}
  /** The dashboard for https://SUFFIX/. */
  readonly dashboard?: StreamHandler | undefined
  /** Undefined in a private network. */
  readonly readWelcome?: (() => Promise<Welcome>) | undefined
}

/** The parts that count and measure requests. */
interface TrafficSources {
  readonly countryOfClient: Countries
  readonly hashVisitor: HashVisitor
  readonly siteOfHost: (host: string) => string | undefined
  readonly watch: Pick<Watch, 'onAnswers' | 'onDetails'>
  readonly reachability: Pick<Reachability, 'connect'>
  /** Called with each measured round trip to a client. */
  readonly onRoundTrip: (client: string, rttMs: number) => void
}
