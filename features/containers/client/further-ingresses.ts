// Asks before a rule of an application's site closes its further ingresses (features/containers/service/callers.ts).

import { Fault, withoutFault } from '../../../base/fault.ts'
import type { SiteRequest } from '../../../client/operations/site-request.ts'
import { withRuleEdges } from '../../../client/rules/rule-edges.ts'
import { protectsWholeSite } from '../../../edge/rules/protection-level.ts'
import type { SiteRule } from '../../../edge/rules/site-rule.ts'
import { isInForce } from '../../../services/rules/api.ts'

/** Fault input/declined. Edges close them also if the application cannot be read here. */
export async function confirmClosedIngresses(
  request: SiteRequest,
  name: string,
  rule: SiteRule,
): Promise<void> {
  if (!protectsWholeSite(rule)) return
  const { readBefore } = await import('./read-application.ts')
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
