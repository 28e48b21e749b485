// Revokes in the contract the invitations that have ended with a device (docs/decisions/0107).
//
// Edges refuse them anyway. Release 0.5.0 knows no devices, and would accept them after a downgrade.

import { isFault } from '../../base/fault.ts'
import { startInterval } from '../../base/io/interval.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { ChainPart } from './chain.ts'

const checkMs = 1000

export function closeInvitationsOfDevices(
  { log, stack }: Pick<EdgeContext, 'log' | 'stack'>,
  { builtIn, team }: Pick<ChainPart, 'builtIn' | 'team'>,
): void {
  if (builtIn === undefined) return
  const closed = new Set<string>()
  const closeEnded = async (): Promise<void> => {
    // Otherwise all edges would send the same change.
    if (!builtIn.isSequencer) return
    for (const key of team().people.endedInvitationsOfDevices()) {
      if (closed.has(key)) continue
      if (await builtIn.isOpenInvitation(key)) await builtIn.revokeInvitation(key)
      closed.add(key)
    }
  }
  const onError = (err: unknown): void => {
    // The problem `changes` reports why the chain accepts none.
    if (isFault(err)) log.debug({ what: err.message }, 'an invitation of a revoked device is not closed yet')
    else log.error({ err }, 'closing an invitation failed because of a bug')
  }
  stack.defer(startInterval(checkMs, closeEnded, onError))
}
