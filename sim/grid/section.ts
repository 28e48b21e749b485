// A section of the P-Grid simulation: one experiment with a seed and a size, compared with its paper.
//
// Sections differ from scenarios: they have sizes, and the figures of `--json` are selected from several of
// them.

import type { Figure } from '../scenario.ts'

/** `small` is used by the unit tests, `full` is the size of the paper. */
export type Size = 'small' | 'default' | 'full'

export type Headline = {
  exchangesPerPeer: number
  messagesPerSearch: number
  successPercent: number
  hopsMean: number
}

export type Section = {
  readonly name: string
  /** One sentence. */
  readonly description: string
  /** Whether the section provides figures for `--json`, which skips the others. */
  readonly isHeadline?: true
  simulate(seed: number, size: Size): { figures: readonly Figure[]; headline?: Partial<Headline> }
}
