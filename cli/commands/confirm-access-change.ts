// The last step of commands that take rights away.

import { listed } from '../../base/text/counted.ts'
import { type AppliedChange, confirmAtEdges } from '../../client/await-access-change.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { createTerminal, quiet } from '../terminal.ts'

/** Returns the addresses of the edges that did not confirm, and warns of them on standard error. */
export async function confirmAccessChange(
  chain: OpenChain,
  block: number,
  { json }: { readonly json: boolean },
): Promise<string[]> {
  const applied = await confirmAtEdges(chain, block, json ? quiet : createTerminal())
  warnOfLateEdges(applied)
  return [...applied.unconfirmedEdges]
}

export function warnOfLateEdges({ block, unconfirmedEdges: late = [] }: Partial<AppliedChange>): void {
  if (late.length > 0)
    createTerminal(process.stderr).line(
      `\n  warning: ${listed(late)} did not confirm the change. The former rights may apply there until` +
        (block === undefined
          ? '\n  the change arrives from another edge.'
          : `\n  block ${block} has been read. \`inxt status\` shows the block of each edge.`),
    )
}
