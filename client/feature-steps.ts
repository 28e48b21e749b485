// The steps that features add to functions of the client. Each may refuse the change with a Fault.

import type { SiteRule } from '../edge/rules/site-rule.ts'
import * as features from '../features/client-steps.ts'
import type { SiteRequest } from './operations/site-request.ts'

interface ClientSteps {
  /** Runs before a promotion or a rollback. */
  beforeSwitch?(request: SiteRequest, name: string, root: string): Promise<void>
  beforeNewRule?(request: SiteRequest, name: string, rule: SiteRule): Promise<void>
}

export const featureSteps = Object.values<ClientSteps>(features)
