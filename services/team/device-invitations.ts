// Revokes in the contract the invitations that have ended with a device (docs/design/private-networks.md).
//
// Edges refuse them anyway, but they would count toward the contract's limit of open invitations.

import { isFault } from '../../base/fault.ts'
import { startInterval } from '../../base/io/interval.ts'
import type { ChainPart } from '../chain/chain-part.ts'
import type { EdgeContext } from '../edge-context.ts'

const checkMs = 1000
const retryMs = 30_000

export function closeInvitationsOfDevices(
  { log, stack }: Pick<EdgeContext, 'log' | 'stack'>,
  { builtIn, team, teamHeight }: Pick<ChainPart, 'builtIn' | 'team' | 'teamHeight'>,
): void {
  if (builtIn === undefined) return
  let checkedHeight: number | undefined
  let hasFailed = false
  const closeEnded = async (): Promise<void> => {
    // Any block may open a revoked invitation again.
    const height = teamHeight()
    if (!builtIn.isSequencer || height === checkedHeight) return
    const ended = team().people.endedInvitationsOfDevices()
    for (const key of await builtIn.openInvitationsAmong(ended)) await builtIn.revokeInvitation(key)
    checkedHeight = height
    hasFailed = false
  }
  const onError = (err: unknown): void => {
    if (!isFault(err)) log.error({ err }, 'closing an invitation failed because of a bug')
    else if (!hasFailed) log.warn({ what: err.message }, 'closing an invitation of a revoked device failed')
    hasFailed = true
  }
  stack.defer(startInterval(() => (hasFailed ? retryMs : checkMs), closeEnded, onError))
}
