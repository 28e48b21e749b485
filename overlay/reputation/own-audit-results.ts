// The results of an edge's own audits: published as a hash first, and openly when nobody can copy them any more
// (`audit-rounds.ts`).

import { integerBelow, type Random } from '../../base/random.ts'
import type { PeerId } from '../peer-id.ts'
import { type AuditResult, auditBytes, type PeerReport } from '../records/value-formats.ts'
import { type AuditRounds, commitmentOf, roundMs } from './audit-rounds.ts'

interface Result {
  readonly isWrong: boolean
  readonly nonce: Uint8Array
  readonly committedAt: number
  isRevealed: boolean
}

/** The audit fields of a report. Wrong answers are withheld until the result is published. */
type PublishedResult = Pick<PeerReport, 'audit' | 'wrong'>

export interface OwnResults {
  add(about: PeerId, isWrong: boolean, now: number): void
  /** Returns whether this edge takes part in the present round about the peer. */
  has(about: PeerId): boolean
  peers(): PeerId[]
  /** Returns whether results wait for those of other edges. */
  isPending(): boolean
  /** `wrong` is the present number of wrong answers; a result is withdrawn with the last one. */
  published(about: PeerId, wrong: number, edges: readonly PeerId[], now: number): PublishedResult
}

export function createOwnResults(
  self: PeerId,
  rounds: Pick<AuditRounds, 'mayReveal' | 'counts'>,
  random: Random,
): OwnResults {
  const results = new Map<PeerId, Result>()
  const add = (about: PeerId, isWrong: boolean, now: number): Result => {
    const nonce = Uint8Array.from({ length: auditBytes }, () => integerBelow(random, 256))
    const result = { isWrong, nonce, committedAt: now, isRevealed: false }
    results.set(about, result)
    return result
  }
  const stateOf = (about: PeerId, { isWrong, nonce, isRevealed }: Result): AuditResult =>
    isRevealed
      ? { kind: isWrong ? 'wrong' : 'right', bytes: nonce }
      : commitmentOf({ publisher: self, about }, isWrong, nonce)
  return {
    add: (about, isWrong, now) => void add(about, isWrong, now),
    has: about => results.has(about),
    peers: () => [...results.keys()],
    isPending: () => [...results.values()].some(({ isRevealed }) => !isRevealed),
    published(about, wrong, edges, now) {
      let result = results.get(about)
      if (result === undefined) return { wrong, audit: undefined }
      const isOver = now - result.committedAt > 2 * roundMs
      if (result.isWrong ? wrong === 0 : isOver) {
        results.delete(about)
        return { wrong, audit: undefined }
      }
      // The hash was too late for the last round.
      if (result.isWrong && isOver && !rounds.counts(self, about)) result = add(about, true, now)
      else result.isRevealed ||= rounds.mayReveal(about, edges, now)
      return { wrong: result.isRevealed ? wrong : 0, audit: stateOf(about, result) }
    },
  }
}
