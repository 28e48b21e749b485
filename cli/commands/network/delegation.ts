// Prints the records that the zone above the suffix must gain and lose.

import type { DelegationCheck } from '../../../client/checks/delegation.ts'
import type { Terminal } from '../../terminal.ts'
import { printGlueChanges } from '../domains/print-servers.ts'

export function printDelegation(terminal: Terminal, suffix: string, check: DelegationCheck): void {
  const { line, paint } = terminal
  const { missing, outdated, unclear, workingCount = 2, ownParent } = check
  if (ownParent !== undefined) {
    const { domain, glue, fault } = ownParent
    line(`\n  The edges keep the records of ${suffix} in ${domain} themselves.`)
    if (fault !== undefined)
      line(`  Its glue ${fault}, and all domains with name servers below ${suffix} depend on it.`)
    printGlueChanges(terminal, glue)
    return
  }
  const print = (title: string, records: readonly string[]): void => {
    if (records.length === 0) return
    line(`\n  ${title}\n`)
    for (const record of records) line(`    ${paint('cyan', record)}`)
  }
  if (unclear !== undefined) line(`\n  The parent zone of ${suffix} could not be read: ${unclear}.`)
  else if (missing.length + outdated.length === 0)
    line(
      workingCount < 2
        ? `\n  The network needs more edges. Until then, the parent zone of ${suffix} needs no change.`
        : `\n  The parent zone of ${suffix} has all required records.`,
    )
  const condition = unclear === undefined ? '' : ', unless it has them'
  print(`Add these records to the parent zone of ${suffix}${condition}:`, missing)
  print(`Remove these records from the parent zone of ${suffix}:`, outdated)
}
