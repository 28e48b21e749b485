// Starts a read before its result is needed, so that its round trip overlaps with other work.

/** Longer than the steps of a quick operation. After a slow one, another round trip does not matter. */
const usualAgeMsMax = 2000

/** Returns a function that gives the result, or reads again if the first read began too long ago. */
export function readAhead<T>(read: () => Promise<T>, ageMsMax = usualAgeMsMax): () => Promise<T> {
  const startedAt = Date.now()
  const early = read()
  // The error is thrown if the result is needed.
  early.catch(() => {})
  return () => (Math.abs(Date.now() - startedAt) < ageMsMax ? early : read())
}
