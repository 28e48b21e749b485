// Shows the steps of a command on one line that disappears. Only notes stay on the screen, and the failed steps of a
// command that fails.

import { printableText } from '../base/text/printable-text.ts'
import { createSteps, noteIn, type OnProgress } from '../client/operations/progress.ts'
import { holdFailedStep } from './failed-steps.ts'
import { canRedraw, type Status, showStatus, statusText } from './status-line.ts'
import { createTerminal, printNote, quiet, type Terminal } from './terminal.ts'

/** Disposal ends the progress. Lines can still be printed. */
export interface ProgressTerminal extends Terminal, Disposable {}

/** A log gets a line this often, because build servers end jobs that stay silent. */
const logIntervalMs = 30_000
const logColumns = 120

/** `heading` is like "Publishing mysite". */
export function startProgress(
  heading: string,
  { json, verbose }: { readonly json: boolean; readonly verbose?: boolean | undefined },
  stream: NodeJS.WriteStream = process.stdout,
): ProgressTerminal {
  const terminal = json ? quiet : createTerminal(stream)
  if (json || verbose) return { ...terminal, [Symbol.dispose]() {} }
  const status: Status = { title: heading }
  const stack = new DisposableStack()
  if (canRedraw(stream)) stack.use(showStatus(stream, status))
  else stack.use(setInterval(() => terminal.line(`  ${statusText(status, logColumns)}`), logIntervalMs))
  const running = new Map<number, Status>()
  const onProgress: OnProgress = ({ step, state, share, activity, ...event }) => {
    const title = printableText(event.title)
    const note = noteIn(title)
    if (state === 'running' && activity !== undefined) running.set(step, { title: activity, share })
    else running.delete(step)
    if (state === 'done' && note !== undefined) printNote(terminal, note)
    if (state === 'failed')
      holdFailedStep(title, hasCommandFailed => {
        if (hasCommandFailed) terminal.line(`  ${terminal.paint('red', '✖')} ${title}`)
      })
    const newest = [...running.values()].at(-1)
    status.title = newest === undefined ? heading : `${heading}: ${newest.title}`
    status.share = newest?.share
  }
  return { ...terminal, ...createSteps(onProgress), onProgress, [Symbol.dispose]: () => stack.dispose() }
}
