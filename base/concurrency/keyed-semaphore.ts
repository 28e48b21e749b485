// Limits the number of concurrent tasks for each key, with a bounded queue.
//
// A task of `p-limit` or `async-mutex` cannot leave the queue when its request is aborted.

export interface KeyedSemaphore {
  /**
   * Resolves to the function that releases the slot; to undefined if the queue is full. Rejects with the reason of the
   * signal, and holds no slot then.
   */
  take(key: string, signal: AbortSignal): Promise<(() => void) | undefined>
}

type KeyState = { taken: number; readonly queue: (() => void)[] }

export function createKeyedSemaphore(options: { takenMax: number; waitingMax: number }): KeyedSemaphore {
  const states = new Map<string, KeyState>()
  const release = (key: string, state: KeyState): void => {
    const next = state.queue.shift()
    if (next !== undefined) next()
    else if (--state.taken === 0) states.delete(key)
  }
  const once = (key: string, state: KeyState): (() => void) => {
    let isReleased = false
    return () => {
      if (!isReleased) release(key, state)
      isReleased = true
    }
  }
  return {
    async take(key, signal) {
      signal.throwIfAborted()
      const state = states.getOrInsert(key, { taken: 0, queue: [] })
      if (state.taken < options.takenMax) {
        state.taken++
        return once(key, state)
      }
      if (state.queue.length >= options.waitingMax) return undefined
      const { queue } = state
      await new Promise<void>((resolve, reject) => {
        const admit = (): void => {
          signal.removeEventListener('abort', abort)
          resolve()
        }
        const abort = (): void => {
          queue.splice(queue.indexOf(admit), 1)
          reject(signal.reason)
        }
        signal.addEventListener('abort', abort, { once: true })
        queue.push(admit)
      })
      return once(key, state)
    },
  }
}
