// The last step of commands that take rights away. The transaction cannot be undone, so a late edge is no error.

import { withoutFault } from '../../base/fault.ts'
import { awaitAccessChange } from '../../client/await-access-change.ts'
import { edgesInRegistry } from '../../client/registry-from-edges.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { createTerminal, quiet } from '../terminal.ts'
import { listed } from './publication-options.ts'

/** Returns the addresses of the edges that did not confirm, and warns of them on standard error. */
export async function confirmAccessChange(
  chain: OpenChain,
  block: number,
  { json }: { readonly json: boolean },
): Promise<string[]> {
  const edges = (await edgesInRegistry(chain).catch(withoutFault)) ?? chain.edges
  if (edges.length === 0) return []
  const late = await (json ? quiet : createTerminal()).step('the edges apply the change', async rename => {
    const addresses = await awaitAccessChange(edges, block)
    rename(`${edges.length - addresses.length} of ${edges.length} edges have applied the change`)
    return addresses
  })
  if (late.length > 0)
    createTerminal(process.stderr).line(
      `\n  warning: ${listed(late)} did not confirm the change. The former rights may apply there until` +
        `\n  block ${block} has been read. \`inxt status\` shows the block of each edge.`,
    )
  return late
}
