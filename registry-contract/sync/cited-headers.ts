// The headers of blocks that the proofs of other peers cite.
//
// A proof can cite any block number, and looking up an unknown one costs a request to every endpoint. Blocks
// after the newest final one are therefore looked up at most once per slot for all proofs together. A block far
// after it does not exist yet, so its proof is false and its sender can be penalised.

import type { HeaderSource, TrustedHeader } from './header-sources.ts'

export interface CitedHeadersOptions {
  /** Minimum interval between lookups of the newest final block. */
  readonly slotMs: number
  /** How many blocks an honest peer's finality may be ahead of this edge's. */
  readonly aheadMax: number
}

export interface CitedHeaders {
  /**
   * Returns undefined if the block is not final yet, `future` if it cannot exist yet. Throws
   * `chain/unreachable` like the source.
   */
  at(number: number, now: number): Promise<TrustedHeader | 'future' | undefined>
}

export function createCitedHeaders(
  source: HeaderSource,
  { aheadMax, slotMs }: CitedHeadersOptions,
): CitedHeaders {
  let newest: Promise<TrustedHeader> | undefined
  let lookedUpAt = Number.NEGATIVE_INFINITY
  return {
    async at(number, now) {
      const before = await newest?.catch(() => undefined)
      if (before === undefined || number > before.number) {
        if (newest === undefined || now - lookedUpAt >= slotMs) {
          lookedUpAt = now
          newest = source.newest(now)
        }
        const { number: finalNumber } = await newest
        if (number > finalNumber) return number > finalNumber + aheadMax ? 'future' : undefined
      }
      return source.at(number, now)
    },
  }
}
