// The changes and the problems of a network in one list, for commands and the dashboard.

import { printableText } from '../../base/text/printable-text.ts'
import type { PastProblem } from '../../services/monitoring/api.ts'
import { periodText } from '../operations/duration-text.ts'

export interface HistoryEntry {
  /** In ms since the epoch. For records and secrets, by the author's clock. */
  readonly at: number
  readonly account: string | undefined
  /** `by` is the name of the member or key, and `what` continues the sentence. */
  readonly by: string
  readonly what: string
  /** Set if the member acted on a linked device. */
  readonly device?: { readonly id: string; readonly name: string }
  /** Id of the invitation with which a member joined. */
  readonly invitation?: string
  /** Set for on-chain changes. */
  readonly block?: number
  /** Diff of a record change; lines begin with + or -. */
  readonly difference?: readonly string[]
}

type Lists = { readonly changes: readonly HistoryEntry[]; readonly problems: readonly PastProblem[] }

/** Newest first. A problem stands at its beginning. */
export function timelineOf({ changes, problems }: Lists, timeText: (at: number) => string): HistoryEntry[] {
  const entries = problems.map(({ kind, what, edge, seenBy, beganAt, lastAt, state, times }) => {
    const edges = seenBy.filter(address => kind !== 'edge' || address !== edge).join(', ')
    const where = edges && `; ${kind === 'edge' ? 'left out of DNS by' : 'at'} ${edges}`
    const period = `${times > 1 ? `${times} times in ` : ''}${periodText(lastAt - beganAt, 2)}`
    const end = state === 'open' ? 'so far' : `until ${timeText(lastAt)}`
    const when = `${period} ${end}${state === 'lost' ? ' or later' : ''}`
    const text = printableText(`${what} (${when}${kind === 'edge' ? '; all its sites' : ''}${where})`)
    return { at: beganAt, account: undefined, by: '(problem)', what: text }
  })
  return merge(changes, entries)
}

/** Blocks keep their order, even if the sequencer's clock was set back. Their time is in whole seconds. */
export function merge(onChain: readonly HistoryEntry[], others: readonly HistoryEntry[]): HistoryEntry[] {
  const waiting = [...others]
  const merged = onChain.flatMap(entry => {
    const older = waiting.findIndex(({ at }) => at < entry.at)
    return [...waiting.splice(0, older < 0 ? waiting.length : older), entry]
  })
  return [...merged, ...waiting]
}
