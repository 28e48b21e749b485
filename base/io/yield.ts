// Lets the event loop run during long work on one thread, so that timers, sockets and signals are served.

import { setImmediate } from 'node:timers/promises'
import type { Work } from '../work-in-steps.ts'

const workMs = 15
/** Reading the clock takes as long as a small unit. */
const unitsPerLook = 16
/**
 * This suits a thread that answers queries. libuv reads at most 32 datagrams from a socket in one turn. With slices of
 * 2 ms the server still answers 16,000 queries a second.
 */
const sliceMs = 2

/** The returned function is called between units of work; it gives a promise to await if it is time for a break. */
export function createYield(betweenMs = workMs, unitsEach = unitsPerLook): () => Promise<void> | undefined {
  let breakAt = performance.now() + betweenMs
  let units = 0
  return () => {
    if (++units % unitsEach !== 0 || performance.now() < breakAt) return undefined
    return setImmediate().then(() => {
      breakAt = performance.now() + betweenMs
    })
  }
}

/** The result of `work`, which is one slice in each turn of the event loop; rejects with what `work` throws. */
export async function runInSlices<T>(work: Work<T>): Promise<T> {
  const pause = createYield(sliceMs, 1)
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
    const turn = pause()
    if (turn !== undefined) await turn
  }
}

let deferred: (() => void)[] = []

/** Like `setImmediate`, with one timer for all work of a turn of the event loop. */
export function afterThisTurn(work: () => void): void {
  if (deferred.push(work) > 1) return
  globalThis.setImmediate(() => {
    const all = deferred
    deferred = []
    for (const one of all) one()
  })
}
