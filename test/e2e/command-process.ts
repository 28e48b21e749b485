// Runs many commands of `inxt` in one process of its own. A process for each would take 0.4 s of a core, most of it to
// load the program.

import { type ChildProcess, fork } from 'node:child_process'
import { on, once } from 'node:events'
import { join } from 'node:path'
import type { Ran } from '../harness/processes.ts'

export interface CommandRequest {
  readonly words: readonly string[]
  /** The whole environment. */
  readonly env: NodeJS.ProcessEnv
  readonly cwd?: string
}

export interface CommandProcess {
  /** Run one command at a time. */
  run(words: readonly string[], env?: NodeJS.ProcessEnv): Promise<Ran>
  runAs(request: CommandRequest): Promise<Ran>
  stop(): void
  /** Rejects when the process has ended. */
  readonly ended: Promise<never>
}

/** Skips what `inxt edge` reports to its parent on the same channel. */
async function nextResult(child: ChildProcess): Promise<Ran> {
  for await (const [message] of on(child, 'message')) if ('stderr' in message) return message
  throw new Error('the process for commands sent no result')
}

/** `inside` is a command prefix, such as that of a machine of a test bed. */
export function startCommandProcess(inside: readonly string[] = []): CommandProcess {
  const [execPath, ...execArgv] = [...inside, process.execPath]
  // The standard input of a test process never ends, and some commands read theirs.
  const child = fork(join(import.meta.dirname, 'command-child.ts'), {
    execPath,
    execArgv,
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  })
  const ended = once(child, 'exit').then(([code]) => {
    throw new Error(`the process for commands ended with ${code}`)
  })
  ended.catch(() => {})
  function runAs(request: CommandRequest): Promise<Ran> {
    const answer = nextResult(child)
    child.send(request)
    return Promise.race([answer, ended])
  }
  return {
    run: (words, env) => runAs({ words, env: { ...process.env, ...env } }),
    runAs,
    ended,
    stop: () => void (child.connected && child.disconnect()),
  }
}
