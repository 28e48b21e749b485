// Combines the verdicts of the observers of a target into the state that all edges show.

import type { Standing, Verdict } from './target.ts'

export interface Vote {
  /** Address of the observer. */
  readonly edge: string
  /** `awaited`: it will report soon. */
  readonly verdict: Verdict | 'awaited'
}

export interface Agreement extends Verdict {
  readonly standing: Standing
  /** Address of the one edge at which a healthy target fails. */
  readonly failingEdge?: string
}

/** Returns undefined while the votes decide nothing, so that the last state stays. */
export function agree(
  votes: readonly Vote[],
  wasFailing: boolean,
  isReplicated = false,
): Agreement | undefined {
  const having = (state: Verdict['state']) =>
    votes.flatMap(({ edge, verdict }) =>
      typeof verdict === 'object' && verdict.state === state ? { edge, ...verdict } : [],
    )
  const failed = having('failing')
  const passed = having('healthy')
  const [unchecked] = having('not-checked')
  const awaited = votes.filter(({ verdict }) => verdict === 'awaited').length
  const voters = failed.length + passed.length + awaited
  const needed = isReplicated ? voters : Math.min(2, voters)
  const [first] = failed
  if (first !== undefined && failed.length >= needed) {
    const isServing = failed.some(one => one.isServing)
    return { state: 'failing', standing: 'failing', reason: first.reason, isServing }
  }
  const mayFail = failed.length + awaited >= needed
  if (awaited > 0 && mayFail && (wasFailing || passed.length === 0)) return undefined
  if (passed.length === 0 && (awaited > 0 || (wasFailing && first !== undefined))) return undefined
  if (first !== undefined) {
    const reason = `it fails only at the edge ${first.edge}, where ${first.reason}`
    return { state: 'healthy', standing: 'doubted', reason, failingEdge: first.edge }
  }
  if (passed[0] !== undefined) return { state: 'healthy', standing: 'good', reason: passed[0].reason }
  return unchecked && { state: 'not-checked', standing: 'good', reason: unchecked.reason }
}
