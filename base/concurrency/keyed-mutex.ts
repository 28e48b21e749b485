// Runs tasks with the same key one after the other; tasks with different keys run concurrently.
//
// `p-limit` and `async-mutex` have no keys, and a map of them would need as much code to forget idle ones.

/** Runs `task` after all earlier tasks of `key` have ended, successfully or not, and returns its result. */
export type KeyedMutex = <T>(key: string, task: () => Promise<T>) => Promise<T>

export function createKeyedMutex(): KeyedMutex {
  const tails = new Map<string, Promise<unknown>>()
  return (key, task) => {
    const run = (tails.get(key) ?? Promise.resolve()).then(task, task)
    tails.set(key, run)
    const clear = (): void => {
      if (tails.get(key) === run) tails.delete(key)
    }
    run.then(clear, clear)
    return run
  }
}
