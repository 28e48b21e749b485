// The blocks of the built-in chain, and the order of two copies of it.
//
// One edge, the sequencer, writes all blocks of a term. Each failover begins a term with a higher number. Two copies
// that have the same term therefore agree on it, unless the sequencer was rolled back: only hashes show that.

import * as v from 'valibot'
import { hex, type Infer, wholeNumber } from '../../base/schema.ts'

export const termSchema = v.object({ number: wholeNumber, sequencer: hex(32) })
/** A sequencer's term of office. `sequencer` is the edge's peer key. */
export type Term = Infer<typeof termSchema>

export const termEndSchema = v.object({ ...termSchema.entries, lastBlock: wholeNumber })
export type TermEnd = Infer<typeof termEndSchema>

export const blockSchema = v.object({
  number: wholeNumber,
  term: termSchema,
  /** Seconds since the epoch, by the sequencer's clock. May be earlier than the parent's time. */
  time: wholeNumber,
  transactions: v.pipe(v.array(v.pipe(v.string(), v.regex(/^0x[0-9a-f]+$/))), v.maxLength(32)),
  /** Account on whose behalf the block's only transaction is executed (admit-call.ts). */
  actor: v.optional(hex(20)),
  /** The hash covers the resulting state, so a copy must execute the block to check it. */
  hash: hex(32),
  signature: hex(64),
})
export type SealedBlock = Infer<typeof blockSchema>

export const noHash = `0x${'00'.repeat(32)}`

/** An edge that keeps a copy of the chain. */
export interface ChainPeer {
  readonly peerKey: string
  readonly address: string
  readonly httpPort: number
}

export interface ChainEdge extends ChainPeer {
  readonly account: string
}

/** The end of a copy. */
export interface Tip {
  readonly number: number
  readonly hash: string
  /** All terms, oldest first. */
  readonly terms: readonly TermEnd[]
  readonly edges: readonly ChainEdge[]
}

/** Breaks ties by key, for two edges that take over at the same time. */
export function compareTerms(a: Term, b: Term): number {
  return a.number - b.number || Number(a.sequencer > b.sequencer) - Number(a.sequencer < b.sequencer)
}

/** Returns whether the copy with the terms `a` replaces or continues the one with `b`. */
export function isAhead(a: readonly TermEnd[], b: readonly TermEnd[]): boolean {
  const [mine, other] = [a.at(-1), b.at(-1)]
  if (mine === undefined || other === undefined) return mine !== undefined
  return (compareTerms(mine, other) || mine.lastBlock - other.lastBlock) > 0
}

/** Returns the terms of the copy if it ended with this block. */
export function termsUpTo(terms: readonly TermEnd[], lastBlock: number): TermEnd[] {
  const begun = terms.filter((_, i) => (terms[i - 1]?.lastBlock ?? -1) < lastBlock)
  return begun.map(term => ({ ...term, lastBlock: Math.min(term.lastBlock, lastBlock) }))
}

/** Returns the last block that both copies have by their terms, or -1. */
export function commonHeight(a: readonly TermEnd[], b: readonly TermEnd[]): number {
  const shared = a.findLastIndex((term, i) => b[i] !== undefined && compareTerms(term, b[i]) === 0)
  return shared < 0 ? -1 : Math.min(a[shared]!.lastBlock, b[shared]!.lastBlock)
}
