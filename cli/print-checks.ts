// Prints the verdict and the checks of `inxt doctor`.

import type { CheckResult } from '../client/checks/check-result.ts'
import type { Verdict } from '../client/checks/verdict.ts'
import type { Terminal } from './terminal.ts'

const marks = {
  ok: ['green', '✔'],
  warning: ['yellow', '!'],
  unchecked: ['yellow', '?'],
  failed: ['red', '✖'],
} as const

export function printVerdict({ line, paint }: Terminal, verdict: Verdict): void {
  line()
  for (const [part, { state, what }] of [
    ['Visitors', verdict.readers],
    ['Changes', verdict.changes],
  ] as const) {
    if (state === 'ok') line(`  ${paint('green', `${part} ${what}.`)}`)
    else if (state === 'failed') line(`  ${paint('red', `${part} fail:`)} ${what}`)
    else line(`  ${paint('yellow', `${part} could not be checked in full:`)} ${what}`)
  }
}

export function printChecks(terminal: Terminal, results: readonly CheckResult[]): void {
  terminal.line()
  for (const { name, state, what, hint, isUnchecked } of results) {
    const [colour, mark] = marks[isUnchecked ? 'unchecked' : state]
    terminal.line(`  ${terminal.paint(colour, mark)} ${name.padEnd(13)} ${what}`)
    for (const line of hint === '' ? [] : hint.split('\n'))
      terminal.line(`    ${' '.repeat(13)} ${terminal.paint('dim', line)}`)
  }
  terminal.line()
}
