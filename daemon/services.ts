// The list of the services of an edge. CONTRIBUTING.md explains how to add one.

import { applicationSource } from '../edge/sites/applications.ts'
import { features } from '../features/index.ts'
import { combineServices } from '../services/combine-services.ts'
import { openHandover } from '../services/handover/handover.ts'
import type { HealthChecks } from '../services/health/health-checks.ts'
import type { Host, Service } from '../services/host.ts'
import { openKeyValueService } from '../services/key-value/key-value.ts'
import type { ValueStore } from '../services/key-value/value-store.ts'
import { shareFullOrigins } from '../services/proxy/io/share-full-origins.ts'
import { openProxyService } from '../services/proxy/proxy.ts'
import { openRequestLog } from '../services/request-log/request-log.ts'
import { banRoutes } from '../services/rules/ban-routes.ts'
import { type AddRule, ruleRoutes } from '../services/rules/rule-routes.ts'
import type { RuleStore } from '../services/rules/rules.ts'
import { openSecrets } from '../services/secrets/secrets.ts'
import { secretsInStore } from '../services/secrets/site-secrets.ts'
import { openSmokeTest } from '../services/smoke-test/smoke-test-route.ts'
import type { SiteTrust } from '../services/trust/site-trust.ts'
import { trustRoutes } from '../services/trust/trust-routes.ts'

/** Services that take a `BaseHost`. daemon/edge.ts opens them before the zones, which depend on them. */
type EarlyServices = Readonly<{
  payments: Service
  discovery: Service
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
  let stores: Service['stores']
  const protect = (store: ValueStore): ValueStore => {
    rules.secretStore = store
    return secretsInStore(host)(store)
  }
  const keyValue = await openKeyValueService(host, protect, space => stores?.erase(space))
  const proxy = await openProxyService(host, label => stores?.homeOf(label))
  shareFullOrigins(host)
  const secrets = openSecrets(host, keyValue)
  const opened: Record<string, Service> = {
    payments,
    discovery,
    domains,
    trust: trust ? { routes: trustRoutes(host, trust) } : {},
    keyValue,
    secrets,
    handover: await openHandover(host),
    proxy,
    requestLog: openRequestLog(host),
    rules: { routes: ruleRoutes(host, rules, addRule) },
    bans: { routes: banRoutes(host, rules, [applicationSource]) },
  }
  for (const [name, { load }] of Object.entries(features))
    if (load) opened[name] = await (await load()).open(host, { opened, checks })
  const added = combineServices(opened)
  stores = added.stores
  opened['smokeTest'] = openSmokeTest(host, {
    functions: added.functions,
    decryptRuleFile: secrets.decryptRuleFile,
    targetOf: stores?.targetOf,
    rereadSecrets: secrets.store.reread,
  })
  return combineServices(opened)
}
