// Finds out from the other edges what a copy may have forgotten, as in the recovery of Viewstamped Replication (Liskov
// and Cowling, "Viewstamped Replication Revisited", §4.3).
//
// A disk that was restored or rolled back shows no sign of it. So after each start, a copy neither votes nor confirms
// anything until it has a proof. That needs the answer of the leader, or of an edge from every majority that this one
// may have belonged to. Edges that have left the registry are not waited for.

import { compareIds, type StoreId } from '../../../../services/key-value/store-log.ts'
import { isAtLeast, type Position } from '../../../../services/lease.ts'
import { membersWanted, type StoreContext, witnessesMax } from './store-context.ts'
import type { StoreReply } from './store-messages.ts'
import { Survey } from './survey.ts'

/** Upper bounds on the epochs in which this edge voted, and on the committed entries that it acknowledged. */
export interface Proof {
  readonly epoch: number
  readonly position: Position
}

/** Without a proof, `waitsFor` holds the edges whose answer is missing. */
export type Outcome = { readonly proof?: Proof; readonly waitsFor: readonly string[] }

type Copy = NonNullable<StoreReply['copy']> & { readonly peer: string }

export async function proveCopy(context: StoreContext, space: string, id: StoreId): Promise<Outcome> {
  const { self, edgesOf, isRegistered } = context
  const witnesses = edgesOf(space).admitted.slice(0, witnessesMax)
  // The registry or the zone of the site is not known yet.
  if (witnesses.length === 0 || !isRegistered(self)) return { waitsFor: [] }
  const outcomeOf = (survey: Survey): Outcome => judge(context, survey, id, witnesses)
  const isEnough = (survey: Survey): boolean => outcomeOf(survey).proof !== undefined
  return outcomeOf(await Survey.take(context, space, [self, ...witnesses], isEnough))
}

function judge(
  { self, isRegistered }: StoreContext,
  { replies, announced }: Survey,
  id: StoreId,
  witnesses: readonly string[],
): Outcome {
  const all = [...replies].flatMap(([peer, { copy }]): Copy[] => (copy ? [{ ...copy, peer }] : []))
  const isReplaced = all.some(({ pointer, isComplete }) => isComplete && compareIds(pointer.id, id) > 0)
  const copies = all.filter(({ pointer }) => compareIds(pointer.id, id) === 0).sort(newestFirst)
  const own = copies.find(({ peer }) => peer === self)
  if (isReplaced || own === undefined) return { waitsFor: [] }
  const leader = copies.find(copy => copy.holdsLease || replies.get(copy.peer)!.leads !== undefined)
  if (leader !== undefined) return { proof: proofFrom([leader]), waitsFor: [] }
  const { pointer } = copies[0]!
  const isLater = announced && (compareIds(announced.id, id) || announced.index - pointer.index) > 0
  const { members } = isLater ? announced : pointer
  const heard = copies.filter(({ peer }) => peer !== self && members.includes(peer))
  // A store with a free seat may have grown, and then committed without the members that this copy knows.
  const mayHaveGrown = members.length < membersWanted
  const waitsFor = [...new Set([...members, ...(mayHaveGrown ? witnesses : [])])].filter(
    peer => !replies.has(peer) && isRegistered(peer),
  )
  const meetsAllMajorities = !mayHaveGrown && heard.length >= Math.ceil(members.length / 2)
  if (waitsFor.length > 0 && !meetsAllMajorities) return { waitsFor }
  return { proof: proofFrom([own, ...heard].sort(newestFirst)), waitsFor: [] }
}

const newestFirst = (a: Copy, b: Copy): number =>
  Number(isAtLeast(b.position, a.position)) - Number(isAtLeast(a.position, b.position))

const proofFrom = (copies: readonly Copy[]): Proof => ({
  epoch: Math.max(...copies.map(({ epoch, position }) => epoch ?? position.epoch)),
  position: copies[0]!.position,
})
