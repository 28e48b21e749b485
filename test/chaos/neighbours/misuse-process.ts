// Starts the process of the clients that misuse the edges (misuse.ts).
//
// On the Internet, these clients would not use the processors of the edges. So they can leave them to everybody else.
// Linux compares sessions first (sched(7), autogroup), so the process has one of its own.

import { fork } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, writeFileSync } from 'node:fs'
import { constants, setPriority } from 'node:os'
import { join } from 'node:path'
import type { MisuseTarget } from './network.ts'

export interface MisuseProcess {
  readonly pid: number
  /** From now on the clients get only the CPU time that is left. On a busy machine, that is hardly any. */
  yieldCpus(): void
  /** The returned function stops the misuse and resolves to the number of attempts by kind. */
  start(target: MisuseTarget): () => Promise<Record<string, number>>
}

/** Resolves when its modules are loaded, which takes seconds of a core. The process ends with the stack. */
export async function openMisuse(stack: AsyncDisposableStack): Promise<MisuseProcess> {
  const child = fork(join(import.meta.dirname, 'misuse.ts'), { detached: true })
  const ended = once(child, 'exit')
  stack.defer(async () => {
    if (child.connected) child.disconnect()
    await ended
  })
  const next = async (): Promise<unknown> => {
    const early = ended.then(([code]) => {
      throw new Error(`the misuse ended early, with code ${code}`)
    })
    const [message] = await Promise.race([once(child, 'message'), early])
    return message
  }
  await next()
  return {
    pid: child.pid!,
    yieldCpus() {
      const priority = constants.priority.PRIORITY_LOW
      setPriority(child.pid!, priority)
      const file = `/proc/${child.pid}/autogroup`
      if (existsSync(file)) writeFileSync(file, `${priority}`)
    },
    start(target) {
      const counts = next()
      child.send(target)
      return async () => {
        child.send('stop')
        return (await counts) as Record<string, number>
      }
    },
  }
}
