// Runs a task such as a flush for many callers: one run at a time, and the next one for all calls made during it.

/** Returns a function whose promise settles with a run of `task` that started after the call. */
export function batchRuns<T>(task: () => Promise<T>): () => Promise<T> {
  let running: Promise<unknown> = Promise.resolve()
  let queued: Promise<T> | undefined
  const start = (): Promise<T> => {
    queued = undefined
    return (running = task())
  }
  return () => (queued ??= running.then(start, start))
}
