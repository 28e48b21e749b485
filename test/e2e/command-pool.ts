// Runs commands in processes that stay. A publication then takes 0.1 s of a core in place of 0.8 s, but each process
// takes 1 s to start.

import { inxtPath, type Ran, ran } from '../harness/processes.ts'
import { type CommandProcess, startCommandProcess } from './command-process.ts'

export interface Caller {
  readonly cwd: string
  /** The whole environment. */
  readonly env: NodeJS.ProcessEnv
}

/** Returns the arguments of `inxt` if a shell would only split the line at its spaces. */
export function plainWords(line: string): string[] | undefined {
  return /^inxt ([\w ./:=,@-]+)$/.exec(line)?.[1]?.trim().split(/ +/)
}

/** A process serves one environment, so no person gets the keys or connections of another. */
export class CommandPool implements AsyncDisposable {
  readonly #all: CommandProcess[] = []
  readonly #idle = new Map<string, CommandProcess[]>()
  readonly #inside: readonly string[]

  /** `inside` is a command prefix, for a namespace or for variables that Node.js reads only at its start. */
  constructor(inside: readonly string[] = []) {
    this.#inside = inside
  }

  /** Commands that run at the same time get separate processes. */
  async run(words: readonly string[], { cwd, env }: Caller): Promise<Ran> {
    const idle = this.#idle.getOrInsert(JSON.stringify(env), [])
    const commands = idle.pop() ?? this.#start()
    const result = await commands.runAs({ words, cwd, env })
    idle.push(commands)
    return result
  }

  /** Runs a line of a shell that has the command `inxt`. Only a plain command runs in the pool. */
  runLine(line: string, { cwd, env }: Caller): Promise<Ran> {
    const words = plainWords(line)
    if (words !== undefined) return this.run(words, { cwd, env })
    const variables = Object.entries(env).map(entry => entry.join('='))
    const script = `inxt() { '${process.execPath}' '${inxtPath}' "$@"; }; ${line}`
    return ran('env', [...this.#inside, 'env', '-i', ...variables, 'sh', '-c', script], { cwd })
  }

  #start(): CommandProcess {
    const commands = startCommandProcess(this.#inside)
    this.#all.push(commands)
    return commands
  }

  /** Waits for the processes, so that their CPU time counts for the test file. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const commands of this.#all) commands.stop()
    await Promise.allSettled(this.#all.map(({ ended }) => ended))
  }
}
