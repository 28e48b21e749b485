// Waiting for a condition in tests.

import { poll } from './poll.ts'

/** Long enough for a busy machine. */
const deadlineMs = 60_000
/** Polling competes for CPU time with the awaited work. */
const pauseMsMax = 100

/** Rejects with `what` if the condition does not become true. */
export async function eventually(what: string, isSo: () => unknown): Promise<void> {
  if (await poll({ withinMs: deadlineMs, pauseMs: 5, pauseMsMax }, async () => Boolean(await isSo()))) return
  throw new Error(`${what}: not the case within ${deadlineMs} ms`)
}
