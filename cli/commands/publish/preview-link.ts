// `inxt preview-link`: the links with which people outside a team see its previews.

import { Fault } from '../../../base/fault.ts'
import { listed } from '../../../base/text/counted.ts'
import { printableLines } from '../../../base/text/printable-text.ts'
import { siteLabel } from '../../../client/project/read-project.ts'
import { listPreviewLinks, revokePreviewLinks } from '../../../client/publish/preview-link-requests.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { requestFor } from '../../request-for.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { timeText } from './publication-options.ts'

interface LinkOptions extends AccountOptions {
  readonly json: boolean
  readonly yes: boolean
  readonly revoke: boolean
}

export async function previewLink(typed: string | undefined, options: LinkOptions): Promise<void> {
  const name = await siteLabel(typed)
  if (options.revoke) return revoke(name, options)
  const previews = await listPreviewLinks({ ...(await requestFor(options)), site: name })
  if (options.json) return printJson(previews)
  if (previews.length === 0)
    throw new Fault('input/invalid', `${name} has no previews`, {
      hint: `Create one: inxt publish --preview FOLDER ${name}`,
    })
  const { line, paint } = createTerminal()
  for (const { at, message = '', url, branch, branchUrl } of previews) {
    line(`\n  ${timeText(at)} ${printableLines(message)}`.trimEnd())
    line(`  ${paint('cyan', url!)}`)
    if (branchUrl !== null) line(`  ${paint('cyan', branchUrl)}  the newest of ${printableLines(branch!)}`)
  }
  line(
    `\n  Anyone with a link can see that preview. To revoke all links: inxt preview-link ${name} --revoke\n`,
  )
}

async function revoke(name: string, options: LinkOptions): Promise<void> {
  const { generation, unconfirmed } = await revokePreviewLinks({ ...(await requestFor(options)), site: name })
  if (options.json) return printJson({ name, generation, unconfirmed })
  createTerminal().line(
    `\n  The links to previews and earlier versions of ${name} were revoked. ` +
      `To get new ones: inxt preview-link ${name}, or inxt history ${name}\n`,
  )
  if (unconfirmed.length > 0) printWarning(`These edges have not confirmed it yet: ${listed(unconfirmed)}`)
}
