// What the commands for many domains print alike: a line for each domain, and the details of those with a problem.

import { printableText } from '../../../base/text/printable-text.ts'
import type { DomainError } from '../../../client/domains/own-domains.ts'
import type { Terminal } from '../../terminal.ts'

export interface OutcomeLine {
  readonly subject: string
  readonly isGood: boolean
  readonly text: string
  readonly details: readonly string[]
}

const subjectColumnsMax = 40
const detailsMax = 10

export function failedLine(subject: string, { message, hint }: DomainError): OutcomeLine {
  const [text = '', ...rest] = message.split('\n')
  return { subject, isGood: false, text, details: [...rest.slice(0, detailsMax - 1), hint] }
}

export function printOutcomes({ line, paint }: Terminal, lines: readonly OutcomeLine[]): void {
  const columns = Math.min(subjectColumnsMax, Math.max(...lines.map(({ subject }) => subject.length)))
  line()
  for (const { subject, isGood, text, details } of lines) {
    line(
      `  ${isGood ? paint('green', '✔') : paint('red', '✖')} ${printableText(subject).padEnd(columns)}  ${text}`,
    )
    for (const detail of details.slice(0, detailsMax)) line(`      ${detail}`)
    if (details.length > detailsMax)
      line(`      … and ${details.length - detailsMax} more, which --json lists`)
  }
}
