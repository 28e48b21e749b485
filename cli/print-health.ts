// Prints the health of origins, records and services.

import { printableText } from '../base/text/printable-text.ts'
import type { HealthChange, TargetHealth } from '../services/health/api/health.ts'
import { changeTimeText, stateWords } from '../services/health/api/target-text.ts'
import type { Terminal } from './terminal.ts'

const colours = { healthy: 'green', failing: 'red', 'not-checked': 'yellow' } as const
const earlierMax = 3

const reasonText = ({ reason }: Pick<HealthChange, 'reason'>): string =>
  reason && `: ${printableText(reason)}`

/** Whether there is more to say than that a target has always been healthy. */
export const isEventful = ({ reason, changes }: TargetHealth): boolean => reason !== '' || changes.length > 1

export function printHealth({ line, paint }: Terminal, targets: readonly TargetHealth[]): void {
  for (const health of targets) {
    const { kind, name, target, state, since, changes, isPending } = health
    const subject = printableText(kind === 'origin' ? target : `${name} at ${target}`)
    const time = isPending ? '' : ` since ${changeTimeText(since)}`
    line(`  ${subject} is ${paint(colours[state], stateWords[state])}${time}${reasonText(health)}`)
    for (const change of changes.slice(1, 1 + earlierMax))
      line(paint('dim', `    ${changeTimeText(change.at)}  ${stateWords[change.state]}${reasonText(change)}`))
  }
}
