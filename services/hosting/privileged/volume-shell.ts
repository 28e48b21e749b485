// Runs the short commands of a copy in a shell that stays. A small shell starts programs much faster than Node.js does.

import { type ChildProcessByStdio, spawn } from 'node:child_process'
import type { Readable, Writable } from 'node:stream'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { Fault } from '../../../base/fault.ts'
import { lastWords, shellLine } from '../io/run-tool.ts'

/** The shell ends with its input, and so with this process. */
const loop = `while read -r line; do eval "$line" < /dev/null 2>&1; printf '\\0%s\\0' $?; done`

export class Shell {
  readonly #inTurn = createKeyedMutex()
  #child: ChildProcessByStdio<Writable, Readable, null> | undefined
  #output: AsyncIterator<string> | undefined

  /** Works like `runTool`, one program at a time. No word may have a line break. */
  run(...words: readonly string[]): Promise<string> {
    return this.#inTurn('', async () => {
      if (this.#child === undefined) {
        this.#child = spawn('sh', ['-c', loop], { stdio: ['pipe', 'pipe', 'ignore'] }).on('error', () => {})
        this.#child.stdin.on('error', () => {})
        this.#output = this.#child.stdout.setEncoding('utf8')[Symbol.asyncIterator]()
      }
      this.#child.stdin.write(`${shellLine(words)}\n`)
      for (let text = ''; ; ) {
        const { done, value = '' } = await this.#output!.next()
        text += value
        const [output, code, rest] = text.split('\0')
        if (done) this.#child = undefined
        if (rest !== undefined && code === '0') return output!
        if (rest !== undefined || done)
          throw new Fault('app/failed', `${words[0]}: ${lastWords(output!) || 'it failed'}`)
      }
    })
  }

  /** The next command starts another shell. */
  close(): Promise<void> {
    return this.#inTurn('', async () => {
      this.#child?.stdin.end()
      this.#child = undefined
    })
  }
}
