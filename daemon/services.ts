// The list of the services of an edge. CONTRIBUTING.md explains how to add one.

import { join } from 'node:path'
import { openOnce } from '../base/concurrency/open-once.ts'
import { Fault, isFault } from '../base/fault.ts'
import { openIpfs } from '../features/ipfs/edge.ts'
import type { ResolveEns } from '../features/ipfs/service/io/ipfs-sources.ts'
import type { Ens } from '../registry-contract/ens/io/ens.ts'
import { combineServices } from '../services/combine-services.ts'
import type { DiscoveryService } from '../services/discovery/discovery.ts'
import { openTunnelOrigins } from '../services/discovery/io/tunnel-origins.ts'
import { openFunctions } from '../services/functions/functions.ts'
import { secretsInStore } from '../services/functions/site-secrets.ts'
import { openHandover } from '../services/handover/handover.ts'
import type { HealthChecks } from '../services/health/health-checks.ts'
import type { Host, Service } from '../services/host.ts'
import { openHosting } from '../services/hosting/hosting.ts'
import { applicationSource } from '../services/hosting/pod-addresses.ts'
import { openKeyValueService } from '../services/key-value/key-value.ts'
import { shareFullOrigins } from '../services/proxy/io/share-full-origins.ts'
import { openProxyService } from '../services/proxy/proxy.ts'
import { openRequestLog } from '../services/request-log/request-log.ts'
import { banRoutes } from '../services/rules/ban-routes.ts'
import { type AddRule, ruleRoutes } from '../services/rules/rule-routes.ts'
import type { RuleStore } from '../services/rules/rules.ts'
import type { SiteTrust } from '../services/trust/site-trust.ts'
import { trustRoutes } from '../services/trust/trust-routes.ts'

/** Services that take a `BaseHost`. daemon/edge.ts opens them before the zones, which depend on them. */
type EarlyServices = Readonly<{
  payments: Service
  discovery: DiscoveryService
  domains: Service
  trust: SiteTrust | undefined
}>

/** Opens the other services, and combines what all add to the edge. */
export async function openServices(
  host: Host,
  { payments, discovery, domains, trust }: EarlyServices,
  rules: RuleStore,
  checks: HealthChecks,
  addRule: AddRule | undefined,
): Promise<Service> {
  const keyValue = await openKeyValueService(host, store => {
    rules.secretStore = store
    return secretsInStore(host)(store)
  })
  const proxy = openProxyService(host, keyValue.homeOf)
  shareFullOrigins(host)
  const tunnelOrigins = openTunnelOrigins(host, discovery.carriers)
  const functions = await openFunctions(host, keyValue, proxy.proxy?.shieldOf)
  return combineServices({
    payments,
    discovery,
    domains,
    trust: trust ? { routes: trustRoutes(host, trust) } : {},
    keyValue,
    tunnelOrigins,
    functions,
    hosting: await openHosting(host, keyValue.acceptClient, checks, (site, ...file) =>
      functions.privateVersions.ruleFileOf(host.tenures.keyOf(site), ...file),
    ),
    handover: await openHandover(host),
    proxy,
    requestLog: openRequestLog(host),
    rules: { routes: ruleRoutes(host, rules, addRule) },
    bans: { routes: banRoutes(host, rules, [applicationSource]) },
    ipfs: await openIpfs(host, ensResolver(host)),
  })
}

/** ENS needs an EVM, which is loaded when the first site follows an ENS name. */
function ensResolver(host: Host): ResolveEns {
  const open = openOnce(async (): Promise<Ens> => {
    const { openEns } = await import('../services/gateway/io/open-ens.ts')
    return openEns({ ...host, folder: join(host.folder, 'following') })
  }, host.clock.now)
  return async name => {
    const { contentOf } = await import('../services/gateway/io/open-ens.ts')
    const record = await (await open()).lookUp(name).catch(cause => {
      // Publishers read this message, and cannot know which endpoints are meant.
      if (!isFault(cause, 'chain/unreachable')) throw cause
      throw new Fault(cause.code, `The edge cannot read ENS through its ens.rpc. ${cause.message}`, { cause })
    })
    return contentOf(record)
  }
}
