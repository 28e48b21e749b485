// The warning of commands that take rights away, if an edge has not confirmed that.

import { listed } from '../../base/text/counted.ts'
import type { AppliedChange } from '../../client/access/await-access-change.ts'
import { createTerminal } from '../terminal.ts'

export function warnOfLateEdges({ block, unconfirmedEdges: late = [] }: Partial<AppliedChange>): void {
  if (late.length > 0)
    createTerminal(process.stderr).line(
      `\n  warning: ${listed(late)} did not confirm the change. The former rights may apply there until` +
        (block === undefined
          ? '\n  the change arrives from another edge.'
          : `\n  block ${block} has been read. \`inxt status\` shows the block of each edge.`),
    )
}
