// How a host refuses the changes of a server that its owner has replaced.

import { Fault } from '../../../base/fault.ts'
import { type Field, fieldValue } from '../../../edge/semantics/message.ts'
import type { Partnerships } from '../partnerships.ts'
import { epochField, storedEpochs } from './epochs.ts'

/** Fault input/invalid, because an owner takes a denial as the end of its copies. */
export function requireEpoch(partnerships: Partnerships, id: string, fields: readonly Field[]): void {
  const [newest] = storedEpochs(partnerships, id)
  if (newest === undefined || Number(fieldValue(fields, epochField)) >= newest.number) return
  throw new Fault(
    'input/invalid',
    `a restore at ${newest.address} has replaced this server, so its changes are refused. If that is wrong, ` +
      'run `sudo inxt edge restore --original-is-gone` on it',
    { meaning: 'Only one server can act for the team.', hint: 'Otherwise, stop this edge.' },
  )
}
