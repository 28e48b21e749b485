// Lazy initialisation that remembers a success for good, and a failure only briefly.

/** Keeps a lasting failure from being repeated for every request. */
const pauseMs = 5000

/** Returns a function whose calls share one attempt. A call after a failure and a pause starts the next one. */
export function openOnce<T>(open: () => Promise<T>, now: () => number): () => Promise<T> {
  let attempt: Promise<T> | undefined
  let retryAt: number | undefined
  return () => {
    if (attempt === undefined || (retryAt !== undefined && now() >= retryAt)) {
      retryAt = undefined
      attempt = open()
      attempt.catch(() => (retryAt = now() + pauseMs))
    }
    return attempt
  }
}
