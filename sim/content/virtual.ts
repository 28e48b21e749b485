// Virtual time for promise-based code: a timer fires when no promise can continue without it.
//
// The fetching of blocks consists of many promises, and only their inactivity shows that they wait. Before each
// timer all promises therefore get a number of turns, more than any promise chain in this folder needs. A
// longer chain would see its timers slightly too early, which would show in the results.

import { Heap } from '../../base/heap.ts'

export class VirtualClock {
  #now = 0
  readonly #heap = new Heap<() => void>()

  readonly now = (): number => this.#now

  readonly after = (delayMs: number, action: () => void): (() => void) => {
    let isCancelled = false
    this.#heap.push(this.#now + Math.max(0, delayMs), () => {
      if (!isCancelled) action()
    })
    return () => {
      isCancelled = true
    }
  }

  /** Resolves after `delayMs`. Rejects with the signal's reason if it aborts earlier. */
  readonly wait = (delayMs: number, signal?: AbortSignal): Promise<void> =>
    new Promise((resolve, reject) => {
      if (signal?.aborted) return reject(signal.reason)
      const leave = (): void => {
        cancel()
        reject(signal!.reason)
      }
      const cancel = this.after(delayMs, () => {
        signal?.removeEventListener('abort', leave)
        resolve()
      })
      signal?.addEventListener('abort', leave, { once: true })
    })

  /**
   * Resolves to the result of `task`. Throws if the task waits for something that cannot happen, or for longer
   * than `limitMs`. `settle` replaces the fixed number of turns, for promise chains of any length.
   */
  async run<T>(task: Promise<T>, limitMs = 3_600_000, settle?: () => Promise<void>): Promise<T> {
    let isOver = false
    const end = (): void => {
      isOver = true
    }
    task.then(end, end)
    for (;;) {
      if (settle !== undefined) await settle()
      else for (let turn = 0; turn < turnsPerInstant && !isOver; turn++) await Promise.resolve()
      if (isOver) return task
      const event = this.#heap.pop()
      if (event === undefined) throw new Error(`the task waits at ${this.#now} ms, but no event is left`)
      if (event.order > limitMs) throw new Error(`the task did not end within ${limitMs} ms`)
      this.#now = event.order
      event.item()
    }
  }
}

const turnsPerInstant = 200
