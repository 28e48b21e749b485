// Shares one run of a task among concurrent callers with the same key.
//
// Each caller can leave (its signal aborts). The task is aborted when the last one has left, and is removed at once,
// so that the next caller starts a new run.

import { TransientMap } from '../transient-map.ts'

export type SingleFlight<Value> = {
  /** Runs `work` once for a key. `signal` rejects for this caller only, with its reason. */
  join(key: string, work: (signal: AbortSignal) => Promise<Value>, signal?: AbortSignal): Promise<Value>
  has(key: string): boolean
  size(): number
}

type Run<Value> = { answer: Promise<Value>; callers: number; abort: AbortController }

export function createSingleFlight<Value>(): SingleFlight<Value> {
  const runs = new TransientMap<string, Run<Value>>()

  const start = (key: string, work: (signal: AbortSignal) => Promise<Value>): Run<Value> => {
    const abort = new AbortController()
    const run: Run<Value> = { answer: work(abort.signal), callers: 0, abort }
    runs.set(key, run)
    const finish = (): void => {
      if (runs.get(key) === run) runs.delete(key)
    }
    run.answer.then(finish, finish)
    return run
  }

  return {
    async join(key, work, signal) {
      signal?.throwIfAborted()
      const run = runs.get(key) ?? start(key, work)
      run.callers++
      let leave = (): void => {}
      const left = new Promise<never>((_, reject) => {
        leave = () => reject(signal?.reason)
      })
      signal?.addEventListener('abort', leave)
      try {
        return await Promise.race([run.answer, left])
      } finally {
        signal?.removeEventListener('abort', leave)
        if (--run.callers === 0 && runs.get(key) === run) {
          runs.delete(key)
          run.abort.abort()
        }
      }
    },
    has: key => runs.get(key) !== undefined,
    size: () => runs.size,
  }
}
