// Output for people: steps with their duration, tables, and errors of up to three lines.
//
// On a terminal, a running step has a spinner and its title may change. Elsewhere (a pipe, CI) each step is one line,
// printed when the step ends, so that logs stay readable. Colours follow NO_COLOR and the stream.

import { stripVTControlCharacters, styleText } from 'node:util'
import { Fault, withoutFillers } from '../base/fault.ts'
import { printableJson, printableLines, printableText } from '../base/text/printable-text.ts'
import { durationText } from '../client/operations/duration-text.ts'
import { createSteps, noteIn, type OnProgress, type Steps } from '../client/operations/progress.ts'
import { holdFailedStep, printFailedSteps } from './failed-steps.ts'
import { clearStatusLine, type Status, showStatus } from './status-line.ts'

type Style = Parameters<typeof styleText>[0]

export interface Terminal extends Steps {
  /** Prints the steps of a library function. */
  readonly onProgress: OnProgress
  line(text?: string): void
  table(head: readonly string[], rows: readonly (readonly string[])[]): void
  paint(style: Style, text: string): string
}

const titleColumns = 56

export function createTerminal(stream: NodeJS.WriteStream = process.stdout): Terminal {
  const paint = (style: Style, text: string): string => styleText(style, text, { stream })
  const hasStyles = paint('dim', '-') !== '-'
  const line = (text = ''): void => {
    clearStatusLine()
    stream.write(`${withStyles(text, hasStyles, printableLines)}\n`)
  }
  const onProgress = stepPrinter(stream, paint)
  return {
    ...createSteps(onProgress),
    onProgress,
    paint,
    line,
    table: (head, rows) => {
      const cells = rows.map(row => row.map(cell => withStyles(cell, hasStyles, printableText)))
      for (const text of tableLines(head, cells, head => paint('dim', head))) line(text)
    },
  }
}

interface RunningStep {
  readonly startedAt: number
  readonly status: Status
  readonly spinner: Disposable
}

function stepPrinter(stream: NodeJS.WriteStream, paint: Terminal['paint']): OnProgress {
  const running = new Map<number, RunningStep>()
  const start = (): RunningStep => {
    const status = { title: '' }
    return { startedAt: performance.now(), status, spinner: showStatus(stream, status) }
  }
  return ({ step: id, title, state, share }) => {
    const step = running.getOrInsertComputed(id, () => start())
    step.status.title = printableText(title)
    step.status.share = share
    if (state === 'running') return
    running.delete(id)
    step.spinner[Symbol.dispose]()
    const mark = state === 'done' ? paint('green', '✔') : paint('red', '✖')
    const duration = paint('dim', durationText(performance.now() - step.startedAt))
    const note = noteIn(step.status.title)
    const text = `  ${mark} ${pad(step.status.title, titleColumns)} ${duration}`
    clearStatusLine()
    if (state === 'done') {
      // The command has continued, and may run for days.
      printFailedSteps(false)
      return void stream.write(`${note === undefined ? text : noteLine(paint, note)}\n`)
    }
    const remark = noteLine(paint, `an attempt at this step failed: ${step.status.title}`)
    holdFailedStep(title, hasCommandFailed => stream.write(`${hasCommandFailed ? text : remark}\n`))
  }
}

/** The escape sequences of `paint`. Text from others may contain them, but they only change its colour. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: escape sequences begin with one
const styles = /(\x1b\[(?:[1-4]|2[2-4]|3[1-79]|9[0-7])m)/

/** Applies `visible` to everything but the escape sequences of `paint`. */
function withStyles(text: string, hasStyles: boolean, visible: (text: string) => string): string {
  if (!hasStyles) return visible(text)
  return text
    .split(styles)
    .map((part, i) => (i % 2 === 1 ? part : visible(part)))
    .join('')
}

/** Prints nothing: for `--json`. */
export const quiet: Terminal = {
  ...createSteps(),
  onProgress: () => {},
  paint: (_, text) => text,
  line: () => {},
  table: () => {},
}

export function printJson(value: object, stream: NodeJS.WriteStream = process.stdout): void {
  stream.write(`${printableJson(JSON.stringify(value, null, 2))}\n`)
}

function width(text: string): number {
  return stripVTControlCharacters(text).length
}

function pad(text: string, columns: number): string {
  return text + ' '.repeat(Math.max(0, columns - width(text)))
}

/** Each column is as wide as its widest cell. cli-table3 needs 1.5 s for 5,000 rows, and a zone may have far more. */
export function tableLines(
  head: readonly string[],
  rows: readonly (readonly string[])[],
  paintHead: (text: string) => string = text => text,
): string[] {
  const columns = head.map((title, i) =>
    rows.reduce((widest, row) => Math.max(widest, width(row[i] ?? '')), width(title)),
  )
  const layOut = (cells: readonly string[]): string =>
    `  ${cells.map((cell, i) => pad(cell, columns[i] ?? 0)).join('  ')}`.trimEnd()
  return [paintHead(layOut(head)), ...rows.map(layOut)]
}

/** The three lines of an error: what happened, what it means, what to try. */
export function faultLines(error: unknown): string[] {
  if (error instanceof Fault) return error.lines()
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
  return [text, 'This is a bug in inxt.', 'Please report it together with the lines above.']
}

export function printFault(error: unknown, stream: NodeJS.WriteStream = process.stderr): void {
  const [what, ...advice] = faultLines(error).map(printableLines)
  const [meaning, hint] = advice.map(withoutFillers)
  const paint = (style: Style, text: string): string => styleText(style, text, { stream })
  clearStatusLine()
  printFailedSteps(true)
  const lines = [`${paint('red', 'error')}: ${what}`, meaning, hint && paint('cyan', hint)]
  stream.write(`${lines.filter(Boolean).join('\n')}\n`)
}

/** Prints to standard error, so that the output of `--json` stays valid. */
export function printWarning(text: string): void {
  warnOn(createTerminal(process.stderr), text)
}

export function warnOn({ line, paint }: Terminal, text: string): void {
  line(`${paint(['bold', 'yellow'], 'warning')}: ${text}`)
}

const noteLine = (paint: Terminal['paint'], text: string): string => `  ${paint('yellow', 'note')} ${text}`

export function printNote(terminal: Terminal, text: string): void {
  terminal.line(noteLine(terminal.paint, text))
}

/** Returns the terminal for results and progress, which `--json` leaves out. */
export function resultTerminal({ json }: { readonly json: boolean }): Terminal {
  return json ? quiet : createTerminal()
}

/** Returns the terminal for what people must read even with `--json`, which keeps standard output for scripts. */
export function noticeTerminal({ json }: { readonly json: boolean }): Terminal {
  return createTerminal(json ? process.stderr : process.stdout)
}
