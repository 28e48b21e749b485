// The separate site that an environment such as staging gets. It inherits no rule of the project's own site.

import { withoutFault } from '../../../base/fault.ts'
import type { LostProtection } from '../../../client/gate/lost-protection.ts'
import { listRules } from '../../../client/rules/site-rules.ts'
import type { SiteRule } from '../../../edge/rules/site-rule.ts'
import { requestFor } from '../../request-for.ts'
import type { PublishingOptions } from './publication-options.ts'

const admitsFew = ({ action, unless }: SiteRule): boolean =>
  action === 'password' || action === 'auth' || (action === 'block' && unless !== undefined)

/** Finds whether `site` would show to everybody what `main` protects. */
export async function findMissingRules(
  main: string,
  site: string,
  options: PublishingOptions,
): Promise<LostProtection[]> {
  const request = { ...(await requestFor(options)), onIncomplete() {} }
  // A name may be free, and an API token may lack the right to list rules.
  const isProtected = async (name: string): Promise<boolean | undefined> =>
    (await listRules({ ...request, site: name }).catch(withoutFault))?.rules.some(({ rule }) =>
      admitsFew(rule),
    )
  if (!(await isProtected(main)) || (await isProtected(site))) return []
  return [
    {
      name: site,
      what: `The rules that protect ${main} do not apply to the site of another environment`,
      advice: `Give it its own: \`inxt name register ${site}\`, then \`inxt rule add ${site} password\`.`,
    },
  ]
}
