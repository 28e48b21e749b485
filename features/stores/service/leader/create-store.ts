// Creates the store of a site, exactly once.
//
// Which edges are alive differs on the two sides of a partition, but the registry does not. So the creator needs a
// majority of the first registered edges of the site, its witnesses. Each grants one claim, and replaces it only by one
// whose creator has seen that it leads nowhere.

import { withoutFault } from '../../../../base/fault.ts'
import { integerBelow } from '../../../../base/random.ts'
import {
  type Entry,
  embeddedFormat,
  inPieces,
  jsonBytes,
  type StoreId,
} from '../../../../services/key-value/store-log.ts'
import { isInternalSpace } from '../../../../services/key-value/value-spaces.ts'
import { type StoreContext, witnessesMax } from './store-context.ts'
import { Survey } from './survey.ts'

/** Witnesses change when edges register, so this many edges are asked whether they know a store. */
export const askedMax = 100

export type Creation = 'founded' | 'refused'

export function nextId({ date, random }: StoreContext, former: StoreId | undefined): StoreId {
  const generation = (former?.generation ?? 0) + 1
  return { generation, foundedAt: Math.max(0, Math.round(date())), nonce: integerBelow(random, 2 ** 32) }
}

/**
 * `isForced` goes on although edges that may have a copy do not answer. `onClaim` is called before the claims are
 * sent. Faults: store/full, net/unreachable.
 */
export async function createStore(
  context: StoreContext,
  space: string,
  { isForced, onClaim }: { readonly isForced: boolean; readonly onClaim: () => void },
): Promise<Creation> {
  const { self, edgesOf, ask, readEarlierKeys } = context
  const { admitted, live } = edgesOf(space)
  const witnesses = admitted.slice(0, witnessesMax)
  const asked = [...new Set([self, ...witnesses, ...live.slice(0, askedMax)])]
  const survey = await Survey.take(context, space, asked)
  const { named, newest } = survey
  // An answer proves that a pointer leads nowhere only if the pointer was known before the question.
  const again = named.size === 0 ? survey : await Survey.take(context, space, named)
  const isEmpty = survey.isEmpty && again.isEmpty && again.named.isSubsetOf(named)
  if (survey.damagedEdges !== undefined) return 'refused'
  if (isForced ? survey.bestCopy !== undefined : !isEmpty) return 'refused'
  const answering = asked.filter(peer => survey.replies.has(peer))
  const isMajority = (peers: readonly string[]): boolean =>
    isForced || 2 * witnesses.filter(peer => peers.includes(peer)).length > witnesses.length
  if (!isMajority(answering) || (!isForced && survey.mayHideStore(witnesses))) return 'refused'
  const id = nextId(context, newest?.id ?? (isForced ? nextId(context, undefined) : undefined))
  const replaces = [...new Map(survey.pointers.map(({ id }) => [id.nonce, id])).values()]
  const pointer = { id, index: 0, members: [self], home: survey.newHome(space) }
  const claim = { kind: 'claim', pointer, replaces } as const
  onClaim()
  const replies = await Promise.all(answering.map(peer => ask(peer, space, claim).catch(withoutFault)))
  if (!isMajority(answering.filter((_, i) => replies[i]?.isGranted))) return 'refused'
  if (newest !== undefined)
    context.log.error({ site: space }, 'all copies of a store are lost: it starts empty')
  const parts = newest === undefined && !isInternalSpace(space) ? await readEarlierKeys(space) : []
  const log = context.logs.of(space)
  if (log.state?.isVoter) return 'refused'
  const bytes = parts.reduce((sum, { length }) => sum + length, 0)
  const entries: Entry[] = [
    ...parts.flatMap(inPieces).map((bytes): Entry => ({ epoch: 0, kind: 'part', bytes })),
    { epoch: 0, kind: 'members', bytes: jsonBytes([self]) },
    { epoch: 0, kind: 'snapshot', bytes: jsonBytes({ at: 0, from: 1, format: embeddedFormat, bytes }) },
  ]
  log.write(1, entries, true)
  log.setState({ id, vote: { epoch: 0 }, isVoter: true })
  return 'founded'
}
