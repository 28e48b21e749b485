// `inxt network repair`: lets the running edge of this server leave the losing side of a split chain.

import { chainApi } from '../../../base/api/chain.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import type { OwnEdgeOptions } from '../../../client/server/own-settings.ts'
import { requireConsent } from '../../cost-confirmation.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { askOwnEdge } from './ask-own-edge.ts'

export async function networkRepair(options: OwnEdgeOptions & { yes: boolean }): Promise<void> {
  const ask = (discard?: string) =>
    askOwnEdge(options, 'repair', { discard }, (own, request) => callEdge(own, chainApi.repair, request))
  const { split } = await ask()
  if (split === undefined) {
    if (options.json) return printJson({ isChanged: false })
    return createTerminal().line('\n  No reachable edge has a different chain. Nothing was changed.\n')
  }
  // Prompt on standard error, so that the question also appears with --json.
  const { line } = createTerminal(process.stderr)
  line(
    `\n  This edge will discard block ${split.from} and all later ones, and copy the chain from ${split.edge}.`,
  )
  line(
    split.changes.length === 0
      ? '  These blocks contain no changes to names, domains or members.'
      : `  These changes will be lost:\n\n${split.changes.map(change => `    ${change}`).join('\n')}`,
  )
  line()
  await requireConsent(options.yes)
  const { file } = await ask(split.hash)
  if (options.json) return printJson({ isChanged: file !== undefined, ...split, file })
  createTerminal().line(
    file === undefined
      ? '  The split has already been resolved. Nothing was changed.\n'
      : `  This edge is now in sync with ${split.edge}. Make the lost changes again.\n` +
          `  The discarded blocks are in ${file}\n`,
  )
}
