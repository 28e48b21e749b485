// The steps that features add to functions of the client. Each may refuse the change with a Fault.

import type { SiteRule } from '../edge/rules/site-rule.ts'
import * as features from '../features/client-steps.ts'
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
}

export const featureSteps = Object.values<ClientSteps>(features)

/** Returns a step that only one feature has. */
export const featureStep = <Name extends keyof ClientSteps>(name: Name): ClientSteps[Name] | undefined =>
  featureSteps.find(one => name in one)?.[name]
