// The report of `inxt resolver import`, for people. What is lost comes last, so that it stays on the screen.

import { typedLine } from '../../../base/io/shell.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import type { Replacement } from '../../../local-resolver/import/merge-import.ts'
import type { Omission } from '../../../local-resolver/import/omissions.ts'
import type { Terminal } from '../../terminal.ts'

export interface RunningResolver {
  readonly state: 'applied' | 'refused' | 'elsewhere' | 'absent' | 'unknown'
  /** With `elsewhere`, the file that the resolver reads. */
  readonly reason?: string
}

export interface ImportReport {
  readonly program: string
  readonly file: string
  readonly isSaved: boolean
  /** Copy of the previous file. */
  readonly copy: string | null
  /** Files with rules or records that the configuration names. */
  readonly files: readonly string[]
  /** `entries` counts the new and changed entries of a list. */
  readonly changes: readonly { setting: string; entries?: number; value?: string | number | boolean }[]
  readonly replaced: readonly Replacement[]
  readonly omissions: readonly Omission[]
  readonly servesOthers: boolean
  readonly resolver: RunningResolver | null
}

const placesShown = 10
const entryLengthMax = 120

export function printImport(terminal: Terminal, report: ImportReport): void {
  const { line, paint } = terminal
  const { program, file, changes, isSaved, copy, resolver } = report
  line()
  if (changes.length === 0) line(`  ${file} already has the settings of ${program}. Nothing is changed.`)
  else {
    line(`  The settings of ${program} ${isSaved ? 'are' : 'would be'} imported into ${file}:`)
    line()
    const rows = changes.map(({ setting, entries, value }) => [
      setting,
      entries === undefined ? String(value) : `${entries} new`,
    ])
    terminal.table(['setting', 'change'], rows)
    if (report.replaced.length + report.files.length > 0) line()
    for (const { setting, before, after } of report.replaced)
      line(`  ${paint('yellow', 'replaced')} ${setting}: was ${before}, is now ${after}`)
    for (const path of report.files) line(`  More rules or records are in ${path}.`)
  }
  printOmissions(terminal, report.omissions)
  line()
  if (resolver !== null) line(`  ${resolverText(terminal, resolver)}`)
  if (isSaved && !report.servesOthers && process.platform === 'linux')
    line('  To answer the devices of your network, run `sudo inxt resolver install --household`.')
  const sudo = process.env['SUDO_USER'] === undefined ? [] : ['sudo']
  if (isSaved && copy === null) line(`  To go back, delete ${file}, and restart the resolver.`)
  else if (isSaved) line(`  To go back: ${typedLine([...sudo, 'cp', copy!, file])}`)
  else if (changes.length > 0) line('  This was a dry run. Nothing is changed.')
}

function printOmissions({ line, paint }: Terminal, omissions: readonly Omission[]): void {
  line()
  if (omissions.length === 0) line('  Every setting that affects answers is carried over.')
  else line(paint('bold', '  Not carried over, or different:'))
  const ordered = omissions.toSorted(
    (a, b) => Number(b.isImportant === true) - Number(a.isImportant === true),
  )
  for (const alike of Map.groupBy(ordered, ({ what, hint }) => what + hint).values()) {
    const { what, hint, isImportant } = alike[0]!
    line()
    line(isImportant ? `  ${paint(['bold', 'yellow'], '!')} ${paint('bold', what)}` : `  - ${what}`)
    for (const { place, entry } of alike.slice(0, placesShown)) {
      const shown =
        entry !== undefined && entry.length > entryLengthMax ? `${entry.slice(0, entryLengthMax)}…` : entry
      line(`      ${paint('dim', printableText(place))}${shown ? `: ${printableText(shown)}` : ''}`)
    }
    if (alike.length > placesShown) line(`      and ${alike.length - placesShown} more, which --json lists`)
    line(`    ${paint('cyan', hint)}`)
  }
}

function resolverText({ paint }: Terminal, { state, reason }: RunningResolver): string {
  return {
    applied:
      'The running resolver has applied the file. `inxt resolver status` shows when the lists have arrived.',
    refused: `${paint('red', 'The running resolver refuses the file, and keeps its settings:')} ${reason}`,
    elsewhere: `${paint('yellow', 'The running resolver reads another file:')} ${reason}. Name that with --config.`,
    absent: 'No running resolver was found. The settings apply when one starts with this file.',
    unknown: `It is not known whether a running resolver has applied the file, because ${reason}.`,
  }[state]
}
