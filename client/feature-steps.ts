// The steps that features add to functions of the client. Each may refuse the change with a Fault.

import type { EdgeEndpoint } from '../base/io/edge-client.ts'
import type { SiteRule } from '../edge/rules/site-rule.ts'
import * as features from '../features/client-steps.ts'
import type { Checks } from './checks/check-result.ts'
import type { EdgeFinding } from './edges/dwindling-edges.ts'
import type { SignedRequest } from './operations/signed-request.ts'
import type { SiteRequest } from './operations/site-request.ts'
import type { OpenChain } from './wallet/chain-access.ts'

interface ClientSteps {
  /** Runs before a promotion or a rollback. */
  beforeSwitch?(request: SiteRequest, name: string, root: string): Promise<void>
  beforeNewRule?(request: SiteRequest, name: string, rule: SiteRule): Promise<void>
  /** Returns the services that `signers` have admitted below each site, or undefined where they are unknown. */
  signedServices?(
    chain: OpenChain,
    signers: readonly string[],
    sites: readonly string[],
  ): Promise<(string[] | undefined)[]>
  /** Without a site, it checks those of this machine's wallet. */
  checkPayments?(chain: OpenChain, site: string | undefined): Promise<Checks>
  paidEdgeFindings?(chain: OpenChain, owner: string, asked: readonly EdgeEndpoint[]): Promise<EdgeFinding[]>
  /** Runs before the stake of an edge is withdrawn, and returns the collected INXT wei. */
  collectLastEarnings?(
    request: SignedRequest & { data: string; owner: string | undefined },
    hasPrices: boolean,
  ): Promise<bigint>
}

export const featureSteps = Object.values<ClientSteps>(features)

/** Returns a step that only one feature has. */
export const featureStep = <Name extends keyof ClientSteps>(name: Name): ClientSteps[Name] | undefined =>
  featureSteps.find(one => name in one)?.[name]
