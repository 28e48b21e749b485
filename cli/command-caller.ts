// Who runs a command. Usually that is a terminal, and nothing here applies. The dashboard runs several commands at a
// time in its own process, and each has a caller in place of the standard streams.

import { AsyncLocalStorage } from 'node:async_hooks'
import type { Command } from 'commander'
import { assert } from '../base/fault.ts'
import { fileLimits, readStandardInput } from '../base/io/file.ts'
import type { OnProgress } from '../client/progress.ts'
import type { Question } from '../client/question.ts'

export interface CommandCaller {
  /** These replace the options of the command line. */
  readonly options: object
  /** It takes the place of standard input, and of a prompt for a secret. */
  readonly input: string
  /** It aborts when the caller has left. */
  readonly signal: AbortSignal
  readonly onProgress: OnProgress
  /** Receives the JSON that the command prints as its result. */
  onResult(result: object): void
  onOutput(line: string): void
  /** Receives a line of standard error. */
  onNote(line: string): void
  /** Resolves with the answer to a question for consent. */
  ask(question: Question): Promise<boolean>
}

const callers = new AsyncLocalStorage<CommandCaller>()

let program: Command | undefined

/** The program passes itself in, because the dashboard is one of its commands and cannot import it. */
export function acceptCallers(root: Command): void {
  program = root.hook('preAction', (_, command) => {
    for (const [name, value] of Object.entries(currentCaller()?.options ?? {}))
      command.setOptionValue(name, value)
  })
}

/** `words` follow `inxt` on a command line. Throws the Faults of the command. */
export async function runFor(caller: CommandCaller, words: readonly string[]): Promise<void> {
  assert(program !== undefined, 'the program is loaded before it runs a command')
  await callers.run(caller, () => program!.parseAsync(words, { from: 'user' }))
}

export function currentCaller(): CommandCaller | undefined {
  return callers.getStore()
}

/** A script cannot answer a question. */
export function canAsk(): boolean {
  return currentCaller() !== undefined || process.stdin.isTTY === true
}

/** Faults: bytes/too-large. */
export async function readInput(): Promise<string> {
  return currentCaller()?.input ?? readStandardInput(fileLimits.text)
}

/** A command that has a result and has found a problem ends with the exit code 1. */
export function markFailed(): void {
  if (currentCaller() === undefined) process.exitCode = 1
}
