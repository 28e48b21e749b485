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
  /** The description is one sentence. */
  readonly description: string
  /** It provides some of the figures for `--json`; other sections do not run then. */
  readonly isHeadline?: true
  simulate(seed: number, size: Size): { figures: readonly Figure[]; headline?: Partial<Headline> }
}
