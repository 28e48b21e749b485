// An epoch is the number that a confirmed restore gives to an edge (docs/design/backups.md). The edge signs it with its
// identity, so those who keep it for the team cannot make up a higher one.

import { fromHex, toHex, utf8 } from '../../../base/bytes.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { serve } from '../../../edge/serve-route.ts'
import { createVerify, type Sign } from '../../../overlay/signature.ts'
import { type Epoch, partnerApi, partnerLimits } from '../api.ts'
import type { Partnerships } from '../partnerships.ts'

/** The header field in which an owner states the highest epoch of its team. */
export const epochField = 'inxt-epoch'
/** Stands in for the id of a partnership in the row with this team's own epochs. */
export const ownTeam = 'team'

const verify = createVerify()
const signedBytes = ({ number, address }: Omit<Epoch, 'signature'>): Uint8Array =>
  utf8(`INXT epoch\n${number}\n${address}`)

export function signEpoch(epoch: Omit<Epoch, 'signature'>, sign: Sign): Epoch {
  return { ...epoch, signature: `0x${toHex(sign(signedBytes(epoch)))}` }
}

/** Returns the highest genuine epoch of each edge, the highest first. */
export function newestEpochs(epochs: readonly Epoch[]): Epoch[] {
  return epochs
    .filter(epoch => verify(fromHex(epoch.peerKey)!, signedBytes(epoch), fromHex(epoch.signature)!))
    .sort((a, b) => b.number - a.number)
    .filter((epoch, i, all) => all.findIndex(({ peerKey }) => peerKey === epoch.peerKey) === i)
}

/** `id` is `ownTeam`, or that of a partnership in which this team is the host. The highest epoch comes first. */
export function storedEpochs(partnerships: Partnerships, id: string): Epoch[] {
  return JSON.parse(partnerships.sent(id, 'epochs')?.content ?? '[]')
}

export async function storeEpochs(
  partnerships: Partnerships,
  id: string,
  added: readonly Epoch[],
): Promise<void> {
  const stored = storedEpochs(partnerships, id)
  const content = JSON.stringify(newestEpochs([...stored, ...added]).slice(0, partnerLimits.edgesMax))
  if (content !== JSON.stringify(stored))
    await partnerships.put({ type: 'sent', id, item: 'epochs', content })
}

/** Tells anybody the epochs of this team, and of the teams that have copies here. */
export function epochRoute(partnerships: Partnerships): Routes {
  return serve(partnerApi.epochs, ({ body: { peerKeys } }) => {
    const teams = [ownTeam, ...partnerships.hosted().map(({ id }) => id)]
    const stored = teams.flatMap(id => storedEpochs(partnerships, id))
    return { epochs: newestEpochs(stored.filter(({ peerKey }) => peerKeys.includes(peerKey))) }
  })
}
