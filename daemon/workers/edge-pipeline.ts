// The request pipeline of an edge in a worker. share-edge.ts is the main thread's side.

import { publicPorts } from '../../config/public-ports.ts'
import { createIngress } from '../../edge/ingress.ts'
import type { Pipeline } from '../../edge/io/workers/http-thread.ts'
import type { OtherEdges } from '../../edge/proxy/other-edges.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { resolveHost } from '../../edge/sites/host-names.ts'
import { SiteVersions } from '../../edge/sites/site-versions.ts'
import { openWorkerLog } from '../../services/request-log/io/worker-log.ts'
import { protectedRootOf } from '../../services/secrets/guarded-files.ts'
import { openWorkerSecrets } from '../../services/secrets/io/worker-secrets.ts'
import { openThreadCountries } from '../../services/usage/io/country-database.ts'
import { httpsRedirectOf } from '../http/https-redirect.ts'
import { accessRates } from './access-rates.ts'
import { HostTable } from './host-table.ts'
import { tenuresOfHosts } from './host-tenures.ts'
import { openWorkerOrigins } from './origins.ts'
import { watchAnswers } from './real-answers.ts'
import { refuseFunctions } from './refuse-functions.ts'
import { isForMainThread } from './route-requests.ts'
import { pathBytesPerWorker, workerCount } from './thread-count.ts'
import { openTraffic } from './traffic.ts'
import { openDecisions } from './version-decisions.ts'
import { openWorkerContent } from './worker-content.ts'
import type { WorkerContext } from './worker-context.ts'
import { parts } from './worker-parts.ts'
import { edgeSetup } from './worker-setup.ts'

export async function openEdgePipeline(context: WorkerContext, askMain: Handler): Promise<Pipeline> {
  const { link, settings, meter } = context
  const suffix = settings['edge.suffix']
  const { ownHosts, hasApplications } = await link.call(edgeSetup, undefined)
  const [hosts, countryOf, stored, openApplication] = await Promise.all([
    HostTable.open(link),
    openThreadCountries(link),
    openWorkerContent(context),
    hasApplications ? parts.openWorkerApplications?.(context) : undefined,
  ])
  const shieldOf: OtherEdges['shieldOf'] = async (...question) => origins.otherEdges?.shieldOf(...question)
  const [decisions, { secretsOf, withGuardedFiles }, functions] = await Promise.all([
    openDecisions(link, hosts),
    openWorkerSecrets(link),
    parts.openWorkerFunctions?.(context, { countryOf, shieldOf }),
  ])
  const { findVersion, mayRun, keepsFiles, accessTo, isServed, challenges, hasCertificate } = decisions
  const { find, pending, earlierCode, earlierRoots, labelOfDomain, tenureOf } = hosts
  const origins = await openWorkerOrigins(context, {
    isOurs: address => hosts.edgeAddresses.has(address),
    secretsOf,
    tenureOf,
    openApplication,
  })
  const content = withGuardedFiles(stored.content)
  const versions = new SiteVersions(content, pathBytesPerWorker(workerCount(settings)))
  stored.onDenyListChange(() => versions.clear())
  const hasGateway = settings['gateway.domain'] !== ''
  const isForMain = isForMainThread({
    suffix,
    ownHosts,
    isElsewhere: host =>
      hosts.tunnelHosts.has(host) ||
      (hasGateway && resolveHost(host, [suffix], labelOfDomain).kind === 'foreign'),
  })
  const route: Handler = request => (isForMain(request) ? askMain(request) : own(request))
  const ingress: Handler = request => hosts.catchUp()?.then(() => route(request)) ?? route(request)
  // A smoke test asks for the files of a version before any visitor has asked for the site.
  const forFunctions: Handler = request => {
    const label = request.filesOf?.label
    const loading = label !== undefined && hosts.recordOf(label) === undefined ? pending(label) : undefined
    return loading?.then(() => own(request)) ?? own(request)
  }
  const { onFailure, watchPull } = watchAnswers(context, suffix, hosts)
  const own = createIngress({
    pull: origins.pull && watchPull(origins.pull),
    suffixes: [suffix],
    ownHosts: [],
    routes: {},
    sites: {
      find,
      pending,
      earlierCode,
      earlierRoots,
      labelOfDomain,
      findVersion,
      mayRun,
      keepsFiles,
      isIsolated: decisions.isIsolated,
      rulesOf: hosts.rulesOf,
      unpaidCause: hosts.unpaidCause,
      isStale: () => hosts.facts.isStale,
      refusesPath: stored.refusesPath,
      refusesHost: stored.refusesHost,
    },
    privacy: { isTeam: () => hosts.facts.isTeam, accessTo },
    gateway: {
      denied: (cid, path) => (stored.denied(cid, path) ? 'legal' : undefined),
      ...(settings['gateway.subdomains'] === 'on' && { isServed }),
    },
    functions: functions
      ? { ...functions, connect: () => functions.connect(forFunctions) }
      : refuseFunctions(stored.content),
    secretsOf,
    content,
    protectedRootOf: (label, root) => protectedRootOf(tenureOf(label), root),
    versions,
    variants: stored.variants,
    accessRates: await link.call(accessRates, undefined),
    countryOf: countryOf.awaited,
    challenges,
    meter,
    httpsPort: publicPorts(settings).httpsPort,
    httpsRedirect: httpsRedirectOf(settings, decisions.hasTrustedCertificate),
    hasPlainDomains: settings['certificates.authority'] === 'local',
    hasCertificate,
    hstsS: settings['site.hstsS'],
    edgeName: settings['edge.address'],
  })
  const requestLog = openWorkerLog(context, tenuresOfHosts(suffix, hosts))
  return {
    ingress,
    requestLog,
    ...openTraffic(context, suffix, hosts),
    onFailure,
  }
}
