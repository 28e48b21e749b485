// Raises the epoch of a restored edge, and finds out whether a later restore has replaced this edge.

import { withoutFault } from '../../../base/fault.ts'
import type { BaseHost } from '../../host.ts'
import type { Epoch } from '../api.ts'
import type { Partnerships } from '../partnerships.ts'
import { readEpochState, replacedBy, writeEpochState } from './epoch-file.ts'
import { newestEpochs, ownTeam, signEpoch, storedEpochs, storeEpochs } from './epochs.ts'

export interface Server {
  readonly folder: string
  readonly address: string
  readonly peerKey: string
}

/** `heard` may come from anybody. Fault state/replaced, also at every later call. */
export async function requireNoSuccessor(
  { folder, address, peerKey }: Server,
  heard: readonly Epoch[],
): Promise<void> {
  const state = await readEpochState(folder)
  if (state.isDue) return
  if (state.successor !== undefined) throw replacedBy(state.successor, folder)
  const [successor] = newestEpochs(heard.filter(epoch => epoch.peerKey === peerKey))
  // An epoch with this address may be its own, which a disk snapshot or a deleted file has made it forget.
  if (!successor || successor.number <= (state.own?.number ?? 0) || successor.address === address) return
  await writeEpochState(folder, { ...state, successor }).catch(withoutFault)
  throw replacedBy(successor, folder)
}

/** Returns the address of the latest restore that followed the data in `folder`. `heard` may come from anybody. */
export async function findSuccessor(
  folder: string,
  peerKey: string,
  heard: readonly Epoch[],
): Promise<string | undefined> {
  const { own, successor } = await readEpochState(folder)
  const [newest] = newestEpochs([...heard, successor ?? []].flat().filter(epoch => epoch.peerKey === peerKey))
  return newest && newest.number > (own?.number ?? 0) ? newest.address : undefined
}

/** Call it only in an edge that is no test restore. Faults: state/replaced, and those of the disk. */
export async function reviewEpoch(
  server: Server,
  { peers, date }: Pick<BaseHost, 'peers' | 'date'>,
  partnerships: Partnerships,
  heard: readonly Epoch[],
): Promise<void> {
  const { folder, address, peerKey } = server
  // A partner could sign any number with a key of its own.
  const keys = [peerKey, ...peers.registered().map(edge => edge.peerKey)]
  const known = [...storedEpochs(partnerships, ownTeam), ...heard.filter(one => keys.includes(one.peerKey))]
  await requireNoSuccessor(server, known)
  let state = await readEpochState(folder)
  if (state.isDue) {
    const passed = [state.own, state.successor, ...newestEpochs(known)].map(one => (one?.number ?? 0) + 1)
    // The date orders two restores that know nothing of each other.
    const number = Math.max(Math.floor(date()), ...passed)
    const own = signEpoch({ peerKey, address, number }, peers.sign)
    state = { own, team: number, predecessors: state.predecessors }
    await writeEpochState(folder, state)
  }
  // What a partner says of other edges is not stored: a server that the team has left behind must stay refused.
  if (state.own !== undefined) await storeEpochs(partnerships, ownTeam, [state.own])
  const team = storedEpochs(partnerships, ownTeam)[0]?.number
  if (team !== state.team) await writeEpochState(folder, { ...(await readEpochState(folder)), team })
}
