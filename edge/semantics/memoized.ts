// Remembers what a pure function returns for texts that arrive with every request, such as field names and hosts.
// A look-up takes less time than a pattern or a change of case.

import { detachedString } from './detached-string.ts'

const textsMax = 4096
const charactersMax = 256

/** Callers share the results and must not change them. Errors are not remembered. */
export function memoized<Result extends NonNullable<unknown>>(
  compute: (text: string) => Result,
): (text: string) => Result {
  const known = new Map<string, Result>()
  return text => {
    if (text.length > charactersMax) return compute(text)
    let result = known.get(text)
    if (result === undefined) {
      // Clients choose the texts, so a full table starts again instead of keeping their junk.
      if (known.size >= textsMax) known.clear()
      const copy = detachedString(text)
      known.set(copy, (result = compute(copy)))
    }
    return result
  }
}
