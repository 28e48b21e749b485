// The records outside the network that must follow its edges: in the zone above the suffix, and at registrars.

import type { RegisteredEdge } from '../../../base/api/edge.ts'
import { isFault } from '../../../base/fault.ts'
import { listed } from '../../../base/text/counted.ts'
import { checkDelegation, type DelegationCheck } from '../../../client/checks/delegation.ts'
import { checkGlue, type GlueCheck } from '../../../client/checks/glue.ts'
import type { Settings } from '../../../config/all-settings.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import { readTeam } from '../../../registry-contract/io/read-team.ts'
import type { Rpc } from '../../../registry-contract/io/rpc-endpoint.ts'
import { printWarning, type Terminal } from '../../terminal.ts'
import { printGlueChanges } from '../domains/print-servers.ts'
import { printDelegation } from './delegation.ts'

export interface RecordChanges extends GlueCheck {
  readonly delegation: DelegationCheck
}

export async function findRecordChanges(
  { rpc, addresses }: { readonly rpc: Rpc; readonly addresses: Addresses },
  edges: readonly RegisteredEdge[],
  settings: Settings,
): Promise<RecordChanges> {
  const roots = settings['domains.roots'].split(',')
  // The report may contain invitations, which must not be lost with this error.
  const team = await readTeam(rpc, addresses).catch(error => {
    if (!isFault(error)) throw error
    printWarning(`the name servers of domains were not checked: ${error.message}`)
    return undefined
  })
  const [delegation, glue] = await Promise.all([
    checkDelegation(addresses.suffix, edges, roots),
    checkGlue(team?.claims() ?? [], edges, addresses.suffix, roots),
  ])
  return { delegation, ...glue }
}

export function printRecordChanges(terminal: Terminal, suffix: string, changes: RecordChanges): void {
  printDelegation(terminal, suffix, changes.delegation)
  const printed = changes.delegation.ownParent?.domain
  printGlueChanges(
    terminal,
    changes.glue.filter(({ domain }) => domain !== printed),
  )
  if (changes.uncheckedDomains.length > 0)
    terminal.line(`\n  The name servers of ${listed(changes.uncheckedDomains)} could not be read.`)
}
