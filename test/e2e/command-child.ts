// Runs the commands of command-process.ts one after the other, as cli/main.ts runs one.

import { withdrawKeys } from '../../base/io/key-proofs.ts'
import { replaceEnvironment } from '../../base/io/testing-environment.ts'
import { program } from '../../cli/program.ts'
import { reportError } from '../../cli/report-error.ts'
import type { Ran } from '../harness/processes.ts'
import type { CommandRequest } from './command-process.ts'

/** Thrown in place of the end of the process. */
class Exit {
  readonly code: number
  constructor(code: number) {
    this.code = code
  }
}

const printed = { stdout: '', stderr: '' }
for (const name of ['stdout', 'stderr'] as const)
  process[name].write = ((chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
    printed[name] += typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString()
    const done = rest.at(-1)
    if (typeof done === 'function') done()
    return true
  }) as typeof process.stdout.write
const endProcess = process.exit
process.exit = (code => {
  throw new Exit(Number(code ?? 0))
}) as typeof process.exit

async function run(words: readonly string[]): Promise<number> {
  try {
    await program.parseAsync(words, { from: 'user' })
    return Number(process.exitCode ?? 0)
  } catch (error) {
    return error instanceof Exit ? error.code : reportError(error, words)
  }
}

process.on('disconnect', () => endProcess())
process.on('message', async ({ words, env, cwd }: CommandRequest) => {
  Object.assign(printed, { stdout: '', stderr: '' })
  withdrawKeys()
  replaceEnvironment(env)
  if (cwd !== undefined) process.chdir(cwd)
  process.exitCode = undefined
  const code = await run(words)
  process.exitCode = undefined
  process.send!({ code, ...printed } satisfies Ran)
})
