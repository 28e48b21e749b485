// `inxt trust`: the edges that a site of an open network trusts.

import { siteLabel } from '../../../client/project/read-project.ts'
import { trustedEdges } from '../../../client/trust/site-trust.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { requestFor } from '../../request-for.ts'
import { createTerminal, printJson } from '../../terminal.ts'

export async function trust(
  typed: string | undefined,
  options: AccountOptions & { readonly json: boolean; readonly edges?: string },
): Promise<void> {
  const site = await siteLabel(typed)
  const result = await trustedEdges({ ...(await requestFor(options)), site, edges: options.edges })
  if (options.json) return printJson(result)
  const terminal = createTerminal()
  terminal.table(
    ['edge', 'trusted', 'operator', 'key'],
    result.edges.map(({ address = 'has left', isTrusted, operator = '', key }) => [
      address,
      isTrusted ? 'yes' : 'no',
      operator,
      key,
    ]),
  )
  if (result.hasList) terminal.line(`\nOnly the trusted edges serve ${result.name}.`)
  else if (!result.edges.some(({ isTrusted }) => isTrusted))
    terminal.line(`\n${result.name} has no list by its owner. A public static site needs none.`)
}
