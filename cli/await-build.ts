// Waits for a command of a build. The earlier files of its output must not come back while it can still write.

import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import type { BuildOutput } from '../client/project/build-output.ts'
import { extendLock } from '../client/project/output-lock.ts'

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
const endingMs = 3000

/**
 * Returns the exit code and the signal. `child` must have a pipe as its fourth descriptor: the programs that a shell
 * starts inherit it, so it closes when they have ended too.
 */
export async function awaitBuild(child: ChildProcess, output: BuildOutput): Promise<unknown[]> {
  const closed = new Promise<true>(resolve => child.on('close', () => resolve(true)))
  let interrupted: Promise<void> | undefined
  const stopListening = (): void => {
    for (const signal of signals) process.off(signal, interrupt)
  }
  const interrupt = (signal: NodeJS.Signals): void => {
    stopListening()
    interrupted = Promise.race([closed, setTimeout(endingMs, false)]).then(hasEnded => {
      // Otherwise the next build puts the files back.
      if (hasEnded) output.undo()
      process.kill(process.pid, signal)
    })
  }
  for (const signal of signals) process.on(signal, interrupt)
  try {
    const [result, unlock] = await Promise.all([once(child, 'exit'), extendLock(output.folder, child.pid)])
    await unlock()
    await interrupted
    return result
  } finally {
    stopListening()
    // A daemon that the build has started must not keep this process alive.
    child.stdio[3]?.destroy()
  }
}
