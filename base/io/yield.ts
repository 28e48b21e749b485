// Lets the event loop run during long work on one thread, so that timers, sockets and signals are served.

import { setImmediate } from 'node:timers/promises'
import type { Work } from '../work-in-steps.ts'

const workMs = 15
/** Reading the clock takes as long as a small unit. */
const unitsPerLook = 16
/** Gossip, and calls from workers, take several turns of the main thread's event loop. */
const sliceMs = 1

/** Returns a function to call between units of work, which returns a promise to await when it is time to yield. */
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

/** Runs one slice of `work` per event loop turn. Resolves with its result, or rejects with its error. */
export async function runInSlices<T>(work: Work<T>): Promise<T> {
  const pause = createYield(sliceMs, 1)
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
    const turn = pause()
    if (turn !== undefined) await turn
  }
}

const waiting: (() => void)[] = []
let nextWaiting = 0
/** Undefined until sliced work has run in this event loop turn. */
let sliceEndsAt: number | undefined
let isReleasing = false

/**
 * Await it before each unit of bulk work that consists of many concurrent tasks, such as the blocks of a site. All
 * tasks share one slice in each turn. They continue in order and one at a time, so the promise callbacks that follow
 * from a unit count as its time.
 */
export function inSlice(): Promise<void> {
  return new Promise(resolve => {
    waiting.push(resolve)
    if (sliceEndsAt === undefined) beginSlice()
    else if (!isReleasing) releaseSoon()
  })
}

function beginSlice(): void {
  sliceEndsAt = performance.now() + sliceMs
  globalThis.setImmediate(() => {
    sliceEndsAt = undefined
    if (waiting.length > 0) beginSlice()
  })
  if (!isReleasing) releaseSoon()
}

/** A tick scheduled from a microtask runs after all other microtasks. */
function releaseSoon(): void {
  isReleasing = true
  queueMicrotask(() => process.nextTick(release))
}

function release(): void {
  if (nextWaiting < waiting.length && performance.now() < sliceEndsAt!) {
    waiting[nextWaiting++]!()
    releaseSoon()
    return
  }
  waiting.splice(0, nextWaiting)
  nextWaiting = 0
  isReleasing = false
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
