// Guards applications against changes of their sites.

import { Fault, withoutFault } from '../../base/fault.ts'
import type { SiteRequest } from '../../client/operations/site-request.ts'
import { withRuleEdges } from '../../client/rules/rule-edges.ts'
import { protectsWholeSite } from '../../edge/rules/protection-level.ts'
import type { SiteRule } from '../../edge/rules/site-rule.ts'
import { isInForce } from '../../services/rules/api.ts'

export async function beforeSwitch(request: SiteRequest, name: string, root: string): Promise<void> {
  const { refuseVolumeMove } = await import('./client/read-application.ts')
  await refuseVolumeMove(request.network, name, root, request.openWallet)
}

/**
 * Asks before a rule closes further ingresses (service/callers.ts). Edges close them also if the application cannot be
 * read here. Fault input/declined.
 */
export async function beforeNewRule(request: SiteRequest, name: string, rule: SiteRule): Promise<void> {
  if (!protectsWholeSite(rule)) return
  const { readBefore } = await import('./client/read-application.ts')
  const application = await readBefore(request.network, name, request.openWallet).catch(withoutFault)
  for (const ingress of application?.furtherEntrances ?? []) {
    const site = `${name}-${ingress.name}`
    if (application!.callers?.includes(site)) continue
    const own = await withRuleEdges({ ...request, site }, 'logs', edges => edges.read()).catch(withoutFault)
    if (own?.changes.some(one => isInForce(one, Date.now()) && protectsWholeSite(one.rule!))) continue
    const what = `The rule closes the ingress ${site}, unless that has a rule that protects all of it.`
    const hint = `Add such a rule to ${site}. To keep it open, list it in x-inxt.callers and deploy.`
    if (!(await request.ask?.({ kind: 'consent', details: [what, hint], text: `Close ${site}?` })))
      throw new Fault('input/declined', `${what} Nothing was changed.`, { hint })
  }
}
