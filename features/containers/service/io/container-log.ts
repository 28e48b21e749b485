// Turns the log of a container into lines: `TIME STREAM F TEXT` (the format of Kubernetes). A line that the program
// wrote in pieces has `P` for all but its last one.

import type { containerOperations, LogCursor } from '../privileged/container-operations.ts'
import type { ResultOf } from '../privileged/operation.ts'

const lineCharactersMax = 8000

/** An edge keeps logs in memory. So a new process begins with the last lines of the file, which have their times. */
export class ContainerLog {
  cursor: LogCursor | undefined
  readonly #begun = new Map<string, string>()
  readonly #onLine: (stream: string, text: string, at?: number) => void

  constructor(onLine: (stream: string, text: string, at?: number) => void) {
    this.#onLine = onLine
  }

  add({ text, cursor, skippedBytes }: ResultOf<typeof containerOperations.readLog>): void {
    if (skippedBytes > 0) this.end()
    this.cursor = cursor
    for (const [, time, stream, tag, piece] of text.matchAll(/^(\S+) (stdout|stderr) ([FP]) ([^\n]*)$/gm)) {
      const line = (this.#begun.get(stream!) ?? '') + piece
      this.#begun.delete(stream!)
      if (tag === 'P' && line.length < lineCharactersMax) this.#begun.set(stream!, line)
      else this.#onLine(stream!, line, Date.parse(time!) || undefined)
    }
  }

  /** Flushes unterminated lines. */
  end(): void {
    for (const [stream, text] of this.#begun) this.#onLine(stream, text)
    this.#begun.clear()
  }
}
