// The services that need no zones. They open first because names get records from discovery, which refuses unpaid
// sites.

import { features } from '../../features/index.ts'
import { ContractOwners } from '../../registry-contract/signed/contract-owners.ts'
import { agreedViews } from '../../services/access/agreed-calls.ts'
import { operatorKey } from '../../services/chain/operator-key.ts'
import type { PaymentPart } from '../../services/early-parts.ts'
import { type DiscoveryPart, noDiscovery, noPayments } from '../../services/early-parts.ts'
import type { ServiceContext } from '../../services/edge-context.ts'
import type { EarlyOpeners } from '../../services/feature.ts'
import { HealthChecks } from '../../services/health/health-checks.ts'
import type { BaseHost } from '../../services/host.ts'
import { isPass } from '../../services/rules/api.ts'
import { RuleStore } from '../../services/rules/rules.ts'
import { type Admission, openAdmission } from '../../services/selection/admitted-edges.ts'
import { SiteTrust } from '../../services/trust/site-trust.ts'
import { type BaseParts, createBaseHost } from '../create-host.ts'
import type { CoreParts } from './join-network.ts'

export interface EarlyServices {
  readonly host: BaseHost
  readonly payments: PaymentPart
  readonly siteRules: RuleStore
  /** Undefined in a private network. */
  readonly trust: SiteTrust | undefined
  readonly admission: Admission
  /** Whether the visitors of a site are refused because its owner has not paid. */
  readonly isUnpaid: (label: string) => boolean
  readonly checks: HealthChecks
  readonly discovery: DiscoveryPart
}

type Needs = BaseParts & Pick<CoreParts, 'events' | 'targets'>

export async function openEarlyServices(context: ServiceContext, core: Needs): Promise<EarlyServices> {
  const { addresses, endpoints } = core.chain
  const host = createBaseHost(context, core)
  const early: EarlyOpeners = {}
  for (const feature of Object.values(features)) Object.assign(early, await feature.early?.())
  const chain = {
    addresses,
    endpoints,
    readKey: () => operatorKey(context, addresses),
    contractOwners: new ContractOwners(agreedViews(endpoints), host.clock.now),
  }
  const payments = (await early.openPayments?.(host, chain)) ?? noPayments
  const isUnpaid = (label: string): boolean => {
    const name = core.network.name(label)
    return name !== undefined && payments.refusesVisitors(name)
  }
  const withCause = (label: string): [string, string][] => {
    const name = core.network.name(label)
    const cause = name && payments.causeOfRefusal(name)
    return cause ? [[label, cause]] : []
  }
  const withdraw = (): void => core.health.setUnpaidSites(payments.refusedSites().flatMap(withCause))
  payments.onChange(withdraw)
  core.events.on('chain', withdraw)
  withdraw()
  const trust = host.isPrivateNetwork ? undefined : await SiteTrust.open(host)
  // The zones and name servers of domains follow.
  trust?.onChange(core.network.changed)
  const admission = openAdmission(context, core, payments.prices, trust)
  const siteRules = await RuleStore.open(host, trust)
  const hasSecret = (label: string): boolean =>
    siteRules.inForce(label).some(one => one.rule.action === 'password' || isPass(one))
  const secretsChanged = admission.trusted?.addNeed(hasSecret)
  siteRules.onChange((labels = []) => secretsChanged?.(() => labels))
  const checks = await HealthChecks.open(host)
  core.targets.readFrom(() => checks.list())
  const discovery = (await early.openDiscovery?.(host, isUnpaid, checks)) ?? noDiscovery
  return { host, payments, siteRules, trust, admission, isUnpaid, checks, discovery }
}
