// How a host refuses the changes of a server that its owner has replaced.

import { Fault } from '../../../base/fault.ts'
import { type Field, fieldValue } from '../../../edge/semantics/message.ts'
import type { Offer } from '../api.ts'
import type { Partnerships } from '../partnerships.ts'
import { epochField, storedEpochs, storeEpochs } from './epochs.ts'

/**
 * An edge of release 0.7.0 states no epoch. Its offer passes unless it has the restored edge at another address, and
 * its other calls pass while such offers do. Fault input/invalid: an owner takes a denial as the end of its copies.
 */
export function requireEpoch(
  partnerships: Partnerships,
  id: string,
  fields: readonly Field[],
  offer?: Offer,
): void {
  const [newest] = storedEpochs(partnerships, id)
  if (newest === undefined) return
  const stated = fieldValue(fields, epochField)
  const isAccepted =
    stated === undefined
      ? (offer?.edges.every(edge => edge.peerKey !== newest.peerKey || edge.address === newest.address) ??
        partnerships.list(id, 'offers without epoch').length > 0)
      : Number(stated) >= newest.number
  if (isAccepted) return
  throw new Fault(
    'input/invalid',
    `a restore at ${newest.address} has replaced this server, so its changes are refused. If that is wrong, ` +
      `${stated === undefined ? 'upgrade it, and ' : ''}run \`sudo inxt edge restore --original-is-gone\` on it`,
    { meaning: 'Only one server can act for the team.', hint: 'Otherwise, stop this edge.' },
  )
}

export async function noteEpochs(partnerships: Partnerships, id: string, { epochs }: Offer): Promise<void> {
  await storeEpochs(partnerships, id, epochs ?? [])
  if (storedEpochs(partnerships, id).length > 0)
    await partnerships.setList(id, 'offers without epoch', epochs === undefined ? ['yes'] : [])
}
