// The last line of a terminal, which shows a spinner and what is running. A process has one, because its standard
// output and standard error share the screen.
//
// The libraries are not safe here: ora loops for ever on a terminal that reports no width, as `script` does, and
// yocto-spinner either exits on Ctrl-C before a command has cleaned up, or leaves the cursor hidden.

import { styleText } from 'node:util'

export interface Status {
  title: string
  /** Completed part, from 0 to 1. */
  share?: number | undefined
}

const frames = ['⠋', '⠙', '⠹', '⠸', '⠼', '⠴', '⠦', '⠧', '⠇', '⠏']
const frameMs = 80
const clearLine = '\r\x1b[2K'
/** A line that wraps cannot be redrawn, and wide characters take more columns than are counted here. */
const withoutWrapping = (text: string): string => `\x1b[?7l${text}\x1b[?7h`
/** The indent, the spinner, and room for the cursor. */
const marginColumns = 5

/** The newest entry is drawn. */
const shown = new Map<Status, NodeJS.WriteStream>()
let drawnOn: NodeJS.WriteStream | undefined
let timer: NodeJS.Timeout | undefined
let frame = 0
let pauses = 0

export function canRedraw(stream: NodeJS.WriteStream): boolean {
  return stream.isTTY === true && process.env['TERM'] !== 'dumb'
}

/** Shows `status`, which may change, until the result is disposed of. */
export function showStatus(stream: NodeJS.WriteStream, status: Status): Disposable {
  if (canRedraw(stream)) {
    shown.set(status, stream)
    timer ??= setInterval(draw, frameMs)
  }
  return {
    [Symbol.dispose]() {
      shown.delete(status)
      if (shown.size > 0) return
      clearStatusLine()
      clearInterval(timer)
      timer = undefined
    },
  }
}

/** Makes room for other output. The line returns below it. */
export function clearStatusLine(): void {
  drawnOn?.write(clearLine)
  drawnOn = undefined
}

/** Hides the line during a prompt. */
export function pauseStatusLine(): Disposable {
  clearStatusLine()
  pauses++
  return { [Symbol.dispose]: () => void pauses-- }
}

function draw(): void {
  if (pauses > 0) return
  const [status, stream] = [...shown].at(-1)!
  const spinner = styleText('cyan', frames[frame++ % frames.length]!, { stream })
  const text = statusText(status, (stream.columns || 80) - marginColumns)
  stream.write(clearLine + withoutWrapping(`  ${spinner} ${text}`))
  drawnOn = stream
}

/** Leaves out the bar, and then the end of the title, if they do not fit. */
export function statusText({ title, share }: Status, columns: number): string {
  const percent = share === undefined ? '' : ` ${String(Math.floor(100 * share)).padStart(3)} %`
  const bar = share === undefined ? '' : ` ${'█'.repeat(Math.round(20 * share)).padEnd(20, '░')}`
  const room = Math.max(1, columns - percent.length)
  if (title.length + bar.length <= room) return title + bar + percent
  return (title.length <= room ? title : `${title.slice(0, room - 1)}…`) + percent
}
