// Gets the stores back that a damaged file has cost this edge. Their leaders send the logs, as to any member without a
// copy. This wakes them, and ends each mark of damage when its store is safe.

import { withoutFault } from '../../../../base/fault.ts'
import { salvagePart } from '../../../../base/io/damage-marks.ts'
import type { DamagedFiles } from '../../../../base/io/damaged-files.ts'
import { inSlice } from '../../../../base/io/yield.ts'
import { isComplete, storesFile } from '../../../../services/key-value/store-log.ts'
import { describeSpace } from '../../../../services/key-value/value-spaces.ts'
import type { SiteStores } from './site-stores.ts'
import { membersWanted, type StoreContext, witnessesMax } from './store-context.ts'

const wokenAtOnce = 10

/** `allSpaces` has every store that the registered names could have. */
export async function regainStores(
  context: StoreContext,
  stores: Pick<SiteStores, 'wake'>,
  damage: DamagedFiles,
  allSpaces: () => Iterable<string>,
): Promise<void> {
  const { self, logs, edgesOf } = context
  if (logs.isSalvaging()) return
  const isListLost = damage.list(storesFile).some(({ part, hadPeers }) => part === '' && hadPeers)
  if (isListLost && (await markKnownStores(context, damage, allSpaces()))) damage.resolve(storesFile, '')
  const regain = async (space: string): Promise<void> => {
    const log = logs.of(space)
    const hasCopy = (): boolean => log.state?.isVoter === true && isComplete(log)
    const isAsked = !hasCopy() && edgesOf(space).live.some(peer => peer !== self)
    const leader = isAsked ? await stores.wake(space).catch(withoutFault) : undefined
    const members = log.pointer?.members ?? []
    const isElsewhere = leader !== undefined && members.length >= membersWanted && !members.includes(self)
    if (hasCopy() || isElsewhere)
      await logs.flush().then(() => damage.resolve(storesFile, space), withoutFault)
  }
  const lost = damage
    .list(storesFile)
    .flatMap(({ part }) => (part === '' || part === salvagePart ? [] : part))
  while (lost.length > 0) await Promise.all(lost.splice(0, wokenAtOnce).map(regain))
}

/** Marks each store of which another witness knows. Returns whether the others certainly do not exist. */
async function markKnownStores(
  { self, edgesOf, ask }: StoreContext,
  damage: DamagedFiles,
  spaces: Iterable<string>,
): Promise<boolean> {
  let isCertain = true
  for (const space of spaces) {
    await inSlice()
    const { admitted, live } = edgesOf(space)
    const witnesses = admitted.slice(0, witnessesMax)
    if (!witnesses.includes(self)) continue
    const others = witnesses.filter(peer => peer !== self && live.includes(peer))
    const asking = others.map(peer => ask(peer, space, { kind: 'find', wakes: false }).catch(withoutFault))
    const replies = (await Promise.all(asking)).flatMap(reply => reply ?? [])
    if (replies.some(({ copy, pointer }) => copy?.isComplete || pointer?.index))
      damage.mark(storesFile, describeSpace(space), space)
    // Creating a store takes a majority of the witnesses, which overlaps with any half of them.
    else if (2 * replies.filter(({ hasLostCopy }) => !hasLostCopy).length < witnesses.length)
      isCertain = false
  }
  return isCertain
}
