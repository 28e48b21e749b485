// Runs short commands in a shell that stays. Node.js forks itself for each program, which stops a server for 30 ms.

import { type ChildProcessByStdio, spawn } from 'node:child_process'
import type { Readable, Writable } from 'node:stream'
import { join } from 'shlex'
import { createKeyedMutex } from '../concurrency/keyed-mutex.ts'

/** The shell exits when its input closes, and so with this process. */
const loop = `while read -r line; do eval "$line" < /dev/null 2>&1; printf '\\0%s\\0' $?; done`

/** Quotes the arguments that need it for a shell. */
export const typedLine = (args: readonly string[]): string => join(args)

type Failure = (output: string, program: string) => Error

export class Shell {
  readonly #failure: Failure
  readonly #inTurn = createKeyedMutex()
  #child: ChildProcessByStdio<Writable, Readable, null> | undefined
  #output: AsyncIterator<string> | undefined

  constructor(failure: Failure) {
    this.#failure = failure
  }

  /** Without this call, the first command starts the shell. */
  start(): void {
    if (this.#child !== undefined) return
    const child = spawn('sh', ['-c', loop], { stdio: ['pipe', 'pipe', 'ignore'] }).on('error', () => {})
    child.stdin.on('error', () => {})
    this.#output = child.stdout.setEncoding('utf8')[Symbol.asyncIterator]()
    this.#child = child
  }

  /** Runs one program at a time, and returns its output. */
  run(...args: readonly string[]): Promise<string> {
    return this.#inTurn('', async () => {
      if (args.some(arg => arg.includes('\n'))) throw this.#failure('an argument has a line break', args[0]!)
      if (this.#child?.stdin.destroyed) this.#child = undefined
      this.start()
      this.#child!.stdin.write(`${join(args)}\n`)
      for (let text = ''; ;) {
        const { done, value = '' } = await this.#output!.next()
        text += value
        // Splitting the whole text for each chunk would take quadratic time.
        if (!done && !value.includes('\0')) continue
        const [output, code, rest] = text.split('\0')
        if (done) this.#child = undefined
        if (rest !== undefined && code === '0') return output!
        if (rest !== undefined || done) throw this.#failure(output!, args[0]!)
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
