// Merges the changes of rules that several edges report, and lists them as a history.

import { printableText } from '../../base/text/printable-text.ts'
import type { RuleChange } from '../../services/rules/api.ts'

export interface RuleEvent {
  /** Time on the signer's clock, in ms since the epoch. */
  readonly at: number
  readonly account: string
  /** Name of the member; the subject of the sentence that `what` completes. */
  readonly by: string
  readonly what: string
}

/**
 * Returns the last change of each rule, the oldest first. A change that `isAuthentic` cannot vouch for, such as that of
 * an earlier owner, counts if most edges report it.
 */
export function mergeChanges(
  answers: readonly (readonly RuleChange[])[],
  isAuthentic: (change: RuleChange) => boolean,
): RuleChange[] {
  const reported = answers.flatMap(changes => [...new Map(changes.map(one => [one.id, one])).values()])
  const last = new Map<string, RuleChange>()
  for (const copies of Map.groupBy(reported, change => JSON.stringify(change)).values()) {
    const change = copies[0]!
    const counts = 2 * copies.length > answers.length || isAuthentic(change)
    if (counts && (change.rule === undefined || !last.has(change.id))) last.set(change.id, change)
  }
  return [...last.values()].sort((a, b) => a.at - b.at)
}

/** Returns the newest entry first. */
export function ruleHistory(
  site: string,
  changes: readonly RuleChange[],
  nameOf: (account: string) => string,
): RuleEvent[] {
  const entries = changes.flatMap(change => {
    const { id, summary, rule, added } = change
    const end = rule?.expiresAt === undefined ? '' : `, until ${new Date(rule.expiresAt).toISOString()}`
    const entry = (verb: string, { at, by }: Pick<RuleChange, 'at' | 'by'>): RuleEvent => ({
      at,
      account: by,
      by: nameOf(by),
      what: printableText(`${verb} rule ${id} of ${site} (${summary}${end})`),
    })
    return [entry(rule ? 'added' : 'removed', change), ...(added ? [entry('added', added)] : [])]
  })
  return entries.sort((a, b) => b.at - a.at)
}
