// Begins a new term of the built-in chain with this edge as its sequencer (docs/design/private-networks.md).

import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { type ChainPeer, compareTerms, type Term } from '../blocks.ts'
import { addressList, sideAgainst } from '../split.ts'
import type { ChainCopy } from './chain-copy.ts'
import { failoverWaitMs } from './edge-rpc.ts'
import type { Exchange } from './exchange.ts'

interface Parts {
  readonly copy: ChainCopy
  readonly exchange: Exchange
  readonly self: string
  /** Addresses of edges whose unreplicated changes the operator agrees to lose. */
  readonly without: readonly string[]
  /** Called after all edges have answered, and before any has made a promise. */
  readonly isStillWanted?: (() => boolean) | undefined
}

/** Time for the edges to agree and to begin the term, with two requests that the sequencer leaves unanswered. */
const failoverMs = 30_000

/** Returns the key of the edge that would replace the sequencer, or undefined if that needs a person. */
function successorOf({ copy, exchange }: Pick<Parts, 'copy' | 'exchange'>): string | undefined {
  const keys = witnessKeys(copy)
  // One edge alone cannot tell a dead sequencer from a broken cable.
  return keys.length < 2 ? undefined : keys.filter(key => !exchange.resigns(key)).toSorted()[0]
}

/** Returns whether all edges but the sequencer miss it, and this is the one of them that takes over. */
export function isSuccessor({ copy, exchange, self }: Omit<Parts, 'without'>): boolean {
  const isChosen = successorOf({ copy, exchange }) === self
  return isChosen && !copy.isTakenOver && witnessKeys(copy).every(key => exchange.missesSequencer(key))
}

/** Returns whether the edges are about to have another sequencer without a person's help. */
export function isFailoverNear({ copy, exchange, self }: Omit<Parts, 'without'>): boolean {
  // Witnesses seldom talk while changes can be made, so only a failed request counts against one.
  const isUp = (key: string): boolean => key === self || !exchange.isSilent(key)
  const [{ sequencer }, witnesses] = [copy.term, witnessKeys(copy)]
  if (!witnesses.every(isUp) || exchange.splits().length > 0) return false
  if (copy.isTakenOver) return isUp(copy.promise.sequencer)
  const obstacleAt = (key: string) => (key === self ? exchange.witnessObstacle() : exchange.obstacleAt(key))
  if (successorOf({ copy, exchange }) === undefined || witnesses.some(obstacleAt)) return false
  if (exchange.resigns(sequencer)) return true
  const isSilent = sequencer !== self && exchange.isSilent(sequencer) && exchange.catchUp.hasHeard(sequencer)
  const leftMs = exchange.untilGoneMs()
  return isSilent && leftMs > -failoverMs && leftMs + failoverMs <= failoverWaitMs
}

const witnessKeys = ({ tip, term }: ChainCopy): string[] =>
  tip.edges.flatMap(({ peerKey }) => (peerKey === term.sequencer ? [] : peerKey))

/** Changes nothing if this edge is the sequencer and waits for no edge to compare with. Throws Faults. */
export async function beginTerm(parts: Parts): Promise<{ isChanged: boolean; unreachable: ChainPeer[] }> {
  const { copy, exchange, self } = parts
  // A promise stops all changes, so the first round only finds out whether the second one can succeed.
  const unreachable = await reachAll(parts, [])
  if (isSettled(parts) || parts.isStillWanted?.() === false) return { isChanged: false, unreachable }
  const term = { number: copy.promise.number + 1, sequencer: self }
  await copy.promiseTo(term)
  unreachable.push(...(await reachAll(parts, unreachable, term)))
  if (typeof (await copy.seal([])) !== 'number') throw contested()
  for (const { peerKey } of copy.peers()) exchange.setContact(peerKey, false)
  exchange.catchUp.noteFailover('self')
  return { isChanged: true, unreachable }
}

function isSettled(parts: Parts): boolean {
  const { copy, exchange } = parts
  return copy.isSequencer && exchange.catchUp.awaitedToSeal().length === 0 && rivals(parts).length === 0
}

function rivals({ copy, exchange }: Parts): ChainPeer[] {
  return exchange.splits().flatMap(other => (sideAgainst(copy.term, other) === 'winning' ? [] : other.peer))
}

/** Fetches the blocks of all edges, also of those that these blocks name. Returns the edges that failed. */
async function reachAll(parts: Parts, skipped: readonly ChainPeer[], term?: Term): Promise<ChainPeer[]> {
  const { copy, exchange, self, without } = parts
  const asked = new Set(skipped.map(({ peerKey }) => peerKey))
  const failed: ChainPeer[] = []
  const restarted: string[] = []
  exchange.unstored = undefined
  const ask = async (peer: ChainPeer): Promise<void> => {
    asked.add(peer.peerKey)
    const response = await exchange.fetch(peer, { isTakingOver: term !== undefined }).catch(withoutFault)
    if (response === undefined || (term !== undefined && compareTerms(response.promise, term) !== 0))
      failed.push(peer)
    else if (response.hasHeardSequencer === false && copy.isEdge(peer.peerKey)) restarted.push(peer.address)
  }
  for (let peers = copy.peers(); peers.some(({ peerKey }) => !asked.has(peerKey)); peers = copy.peers())
    await Promise.all(peers.filter(({ peerKey }) => !asked.has(peerKey)).map(ask))
  if (!copy.isEdge(self)) throw new Fault('access/denied', 'this edge is not a member of the network')
  if (term !== undefined && compareTerms(copy.promise, term) !== 0) throw contested()
  if (isFault(exchange.unstored)) throw exchange.unstored
  const { sequencer } = copy.term
  if (!exchange.catchUp.hasHeard(sequencer)) restarted.push(copy.addressOf(self))
  const isRival = (key: string): boolean => rivals(parts).some(({ peerKey }) => peerKey === key)
  const away = [...skipped, ...failed].filter(({ peerKey }) => copy.isEdge(peerKey))
  // The edge of a stale registration stopped before its successor registered, so the chain has every block that it
  // confirmed.
  const needed = away
    .filter(({ peerKey }) => peerKey !== sequencer || restarted.length > 0 || isRival(peerKey))
    .filter(peer => isRival(peer.peerKey) || !exchange.isStaleRegistration(peer))
  const missing = needed.filter(({ address }) => !without.includes(address))
  if (missing.length === 0 || isSettled(parts)) return failed.filter(({ peerKey }) => copy.isEdge(peerKey))
  const accept = `--without ${addressList(needed, ',')}`
  const split = missing.filter(({ peerKey }) => isRival(peerKey))
  if (split.length > 0)
    throw new Fault('chain/unreachable', `the chain of ${addressList(split)} has split from this one`, {
      meaning: 'Each side has changes that the other lacks, and only one side can stay.',
      hint: `Keep this side with ${accept}. Or take over there, and run \`inxt network repair\` here.`,
    })
  const own = copy.addressOf(self)
  // The edges may have replaced the lost sequencer already. A removal then risks nothing.
  const canChange = exchange.isInContact(sequencer) && exchange.obstacleAt(sequencer) === undefined
  const step = canChange
    ? `run \`inxt network remove ${missing[0]!.address}\` on ${copy.addressOf(sequencer)}, the working sequencer`
    : `accept that risk with \`inxt network take-over ${accept}\` on ${own}`
  const what = `the failover needs ${addressList(missing)}, and got no answer from there`
  throw new Fault('chain/unreachable', what, {
    meaning: missing.some(({ peerKey }) => peerKey === sequencer)
      ? `No contact with the sequencer followed the last start of ${restarted.join(', ')}. ` +
        `If that disk was restored or rolled back, only the sequencer has the last changes.`
      : 'An edge that does not answer may have confirmed changes that no other edge has.',
    hint: `Start it. If it is permanently lost, ${step}.`,
  })
}

export function contested(): Fault {
  return new Fault('state/locked', 'another edge is taking over at the same time', {
    meaning: 'Only one edge can be the sequencer.',
    hint: '`inxt network members` shows which edge is the sequencer now.',
  })
}
