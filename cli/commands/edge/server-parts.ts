// The parts that features add to the set-up and care of a server.

import * as features from '../../../features/server.ts'
import type { ServerPart } from './server-part.ts'

/** Calls one part after the other, and returns the results of those that have the function. */
export async function eachPart<Result>(
  call: (part: ServerPart) => Promise<Result> | undefined,
): Promise<Result[]> {
  const results: Result[] = []
  for (const part of Object.values<ServerPart>(features)) {
    const result = await call(part)
    if (result !== undefined) results.push(result)
  }
  return results
}
