// `inxt preview-link`: the links with which people outside a team see its previews.

import { Fault } from '../../base/fault.ts'
import { printableLines } from '../../base/text/printable-text.ts'
import { awaitAccessChange } from '../../client/await-access-change.ts'
import { linkPreviews, revokeLinksCall } from '../../client/publish/preview-links.ts'
import { sendConfirmed } from '../cost-confirmation.ts'
import { type AccountOptions, findEdges, openChainFor } from '../open-chain.ts'
import { siteLabel } from '../project.ts'
import { createTerminal, printJson, printWarning } from '../terminal.ts'
import { listed, timeText } from './publication-options.ts'

interface LinkOptions extends AccountOptions {
  readonly json: boolean
  readonly yes: boolean
  readonly revoke: boolean
}

export async function previewLink(typed: string | undefined, options: LinkOptions): Promise<void> {
  const name = await siteLabel(typed)
  if (options.revoke) return revoke(name, options)
  const { edges } = await findEdges(options)
  await using chain = await openChainFor(options)
  const previews = await linkPreviews(chain, await chain.openWallet(), edges, name)
  if (options.json) return printJson(previews)
  if (previews.length === 0)
    throw new Fault('input/invalid', `${name} has no previews`, {
      hint: `Make one: inxt publish --preview FOLDER ${name}`,
    })
  const { line, paint } = createTerminal()
  for (const { at, message = '', url, branch, branchUrl } of previews) {
    line(`\n  ${timeText(at)} ${printableLines(message)}`.trimEnd())
    line(`  ${paint('cyan', url!)}`)
    if (branchUrl !== null) line(`  ${paint('cyan', branchUrl)}  the newest of ${printableLines(branch!)}`)
  }
  line(`\n  Whoever has a link sees that preview. To end all links: inxt preview-link ${name} --revoke\n`)
}

async function revoke(name: string, options: LinkOptions): Promise<void> {
  const { edges } = await findEdges(options)
  await using chain = await openChainFor(options)
  const wallet = await chain.openWallet()
  const { generation, call } = await revokeLinksCall(chain, wallet.address, name)
  const { blockNumber } = await sendConfirmed(
    wallet,
    `revoke all links to previews of ${name}`,
    call,
    options,
  )
  const unconfirmed = await awaitAccessChange(edges, blockNumber)
  if (options.json) return printJson({ name, generation, unconfirmed })
  createTerminal().line(
    `\n  The links to previews of ${name} have ended. To get new ones: inxt preview-link ${name}\n`,
  )
  if (unconfirmed.length > 0) printWarning(`These edges have not confirmed it yet: ${listed(unconfirmed)}`)
}
