// A lock between threads that survives the end of its holder, like a robust mutex of POSIX.
//
// A thread that is terminated or runs out of memory executes no `finally`. The thread that allocated the lock sees its
// workers exit, and marks the lock as abandoned. The next holder then repairs the guarded data.

import { existsSync, readlinkSync } from 'node:fs'
import { isMainThread, threadId } from 'node:worker_threads'

export type MutexMemory = Int32Array<SharedArrayBuffer>

/** States other than these are the holder's `threadId` plus one. */
const [free, abandoned] = [0, -1]
const spinsMax = 200
/** A thread that waits for ever could not notice that the holder has exited. */
const waitMsMax = 250

/** Without /proc, a holder is presumed dead after this many consecutive timeouts. */
const timeoutsMax = 40
/** The state is followed by the number of waiters, and by pairs of a holder and the kernel's id of its thread. */
const [waitersAt, tasksAt] = [1, 2]
const tasksMax = 128
const taskAt = (holder: number): number => tasksAt + 2 * (holder % tasksMax)
const ownTask = existsSync('/proc/thread-self') ? Number(readlinkSync('/proc/thread-self').split('/')[2]) : 0

const allocated = new Set<WeakRef<MutexMemory>>()

process.on('worker', worker => {
  const holder = worker.threadId + 1
  worker.prependOnceListener('exit', () => {
    for (const reference of allocated) {
      const state = reference.deref()
      if (state === undefined) allocated.delete(reference)
      else if (Atomics.compareExchange(state, 0, holder, abandoned) === holder) Atomics.notify(state, 0)
    }
  })
})

/** Call this in the thread that starts the others, and keep the result. */
export function allocateMutex(): MutexMemory {
  const state = new Int32Array(new SharedArrayBuffer(4 * (tasksAt + 2 * tasksMax)))
  allocated.add(new WeakRef(state))
  return state
}

export class SharedMutex {
  readonly #state: MutexMemory
  readonly #repair: () => void

  /** `repair` runs with the lock held, after a thread has died in the middle of a change. */
  constructor(memory: MutexMemory, repair: () => void) {
    this.#state = memory
    this.#repair = repair
    if (ownTask !== 0) memory.set([threadId + 1, ownTask], taskAt(threadId + 1))
  }

  /** Blocks the thread. Returns false after a timeout. Not reentrant. */
  lock(): boolean {
    const state = this.#state
    let dueAt: number | undefined
    for (let tries = 0; ; tries++) {
      const holder = Atomics.compareExchange(state, 0, free, threadId + 1)
      if (holder === free) return true
      if (holder === abandoned) {
        if (Atomics.compareExchange(state, 0, abandoned, threadId + 1) !== abandoned) continue
        this.#repair()
        return true
      }
      if (tries < spinsMax) continue
      dueAt ??= performance.now() + waitMsMax
      Atomics.add(state, waitersAt, 1)
      const outcome = Atomics.wait(state, 0, holder, dueAt - performance.now())
      Atomics.sub(state, waitersAt, 1)
      if (outcome === 'timed-out') return false
    }
  }

  /**
   * Asks the kernel whether the holder still exists. The main thread gets no `exit` event while it waits, be it for
   * this lock or for another one that the caller holds.
   */
  lockWithoutTimeout(): void {
    const state = this.#state
    for (let timeouts = 1; !this.lock(); timeouts++) {
      const holder = Atomics.load(state, 0)
      if (holder <= free) continue
      const [known, task] = state.subarray(taskAt(holder))
      const hasEnded =
        known === holder ? !existsSync(`/proc/self/task/${task}`) : isMainThread && timeouts >= timeoutsMax
      if (hasEnded) Atomics.compareExchange(state, 0, holder, abandoned)
    }
  }

  unlock(): void {
    Atomics.store(this.#state, 0, free)
    if (Atomics.load(this.#state, waitersAt) > 0) Atomics.notify(this.#state, 0)
  }
}
