// Holds back the failed steps of a command until it has failed too. Another attempt or another edge may still succeed.

import type { Terminal } from './terminal.ts'

const failed = new Map<string, Terminal>()

export function reportIfCommandFails(title: string, terminal: Terminal): void {
  failed.set(title, terminal)
}

export function printFailedSteps(): void {
  for (const [title, { line, paint }] of failed) line(`  ${paint('red', '✖')} ${title}`)
  failed.clear()
}
